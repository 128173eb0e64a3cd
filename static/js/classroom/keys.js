// Keyboard shortcuts and clickers. A key presses the control that names its shortcut in `data-shortcut`.

import { readShortcut } from "../lib/shortcuts.js";

export function listenForKeys() {
  document.addEventListener("keydown", (event) => {
    const shortcut = readShortcut(event);
    if (!shortcut) return;
    const control = document.querySelector(`[data-shortcut="${shortcut}"]`);
    if (!control) return;
    event.preventDefault();
    if (!event.repeat) control.click();
  });
}
