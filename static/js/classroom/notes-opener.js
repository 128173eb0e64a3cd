// @ts-check
// A presentation's side of its Notes window. See notes-window.js for the other side.

/** @type {?Window} */
let notes = null;

export const isNotesOpen = () => notes?.closed === false;

/**
 * Return a screen's address, without the notes panel if the Notes window is open.
 * @param {string} address
 */
export function withoutPrivateNotes(address) {
  const url = new URL(address);
  if (isNotesOpen() && url.searchParams.get("panel") === "notes") url.searchParams.delete("panel");
  return url.href;
}

/**
 * Answer a click by opening the Notes window, or by bringing it to the front.
 * @param {MouseEvent} click
 */
export function showNotesWindow(click) {
  const { href } = /** @type {HTMLAnchorElement} */ (document.getElementById("open-notes"));
  // An open window may have been used for another page, so it's loaded again.
  if (isNotesOpen()) notes.location.replace(href);
  else notes = window.open(href, "_blank", "popup,width=900,height=720");
  if (!notes) return; // The pop-up was blocked, so the link opens a tab.
  click.preventDefault();
  notes.focus();
}

/**
 * Call `whileOpen` whenever the Notes window reports that it's open, and `onShortcut` for each key that it forwards.
 * @param {() => void} whileOpen
 * @param {(shortcut: string) => void} onShortcut
 */
export function watchNotesWindow(whileOpen, onShortcut) {
  addEventListener("message", ({ origin, source, data }) => {
    const sender = /** @type {?Window} */ (source);
    if (origin !== location.origin || sender?.opener !== window) return;
    notes = sender;
    whileOpen();
    if (data.shortcut) onShortcut(data.shortcut);
  });
  // After a reload, the Notes window must report at once, but its timer is slow if it's a hidden tab.
  new BroadcastChannel("presentation loaded").postMessage(null);
}
