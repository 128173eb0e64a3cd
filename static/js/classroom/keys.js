// Keyboard shortcuts and clickers. A key presses the control that names its shortcut in `data-shortcut`.

import { readShortcut } from "../lib/shortcuts.js";
import { scrollSlide } from "./slide-scrolling.js";

/** Listen on a document. `intercept` gets each shortcut first, and returns true if it has handled it. */
export function listenForKeys(page = document, intercept = (_shortcut) => false) {
  let wasHandled = false;
  page.addEventListener("keydown", (event) => {
    const shortcut = readShortcut(event);
    if (!shortcut) return;
    // A key that is held down counts once.
    if (!event.repeat) wasHandled = runShortcut(shortcut, intercept);
    if (wasHandled) event.preventDefault();
  });
}

/** Do what a shortcut's key does in this window, and return whether that is anything. */
export function runShortcut(shortcut, intercept) {
  return intercept(shortcut) || scrollSlide(shortcut) || pressControl(shortcut);
}

function pressControl(shortcut) {
  const control = document.querySelector(`[data-shortcut="${shortcut}"]`);
  control?.click();
  return control !== null;
}
