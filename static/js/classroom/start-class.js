// Starting a class opens the projector in a new window, and turns this one into the speaker window.

import { openProjector } from "./projector-window.js";

/**
 * Start a class. `request` resolves to the new room, or to null if it failed. Send the request first, because this
 * function disables `button`, and a form leaves out a disabled button's value.
 */
export async function startClass(button, request) {
  button.disabled = true;
  // Browsers allow a pop-up only straight after a click, so it opens before its URL is known.
  const projector = openProjector("about:blank");
  const room = await request;
  button.disabled = false;
  if (!room) return projector?.close();
  projector?.location.replace(new URL(room.urls.projector, location.href));
  location.assign(room.urls.speaker);
}
