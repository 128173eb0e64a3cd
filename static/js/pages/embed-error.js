// @ts-check
// An error has no steps, so a clicker that enters its frame goes straight on.

import { leaveFrame } from "../lib/leave-frame.js";
import { readShortcut } from "../lib/shortcuts.js";

addEventListener("keydown", (event) => {
  const shortcut = readShortcut(event);
  if (!event.repeat && (shortcut === "next" || shortcut === "back")) leaveFrame(shortcut);
});
