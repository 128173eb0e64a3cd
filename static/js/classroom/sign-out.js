// @ts-check
// Signing out makes this browser's other windows reload. Otherwise a speaker window that was left open would go on
// showing the notes, and the link that takes over the class.

const channel = new BroadcastChannel("signed out");
/** @type {(reason: "own computer" | "shared computer" | "cache") => void} */
let prepareToReload = () => {};

/** Call a function before this module reloads the page. @param {typeof prepareToReload} callback */
export function beforeReload(callback) {
  prepareToReload = callback;
}

/** Tell the other windows about a sign-out. @param {boolean} isShared Whether other people use this computer. */
export function announceSignOut(isShared) {
  channel.postMessage({ isShared });
}

channel.addEventListener("message", ({ data }) => {
  prepareToReload(data.isShared ? "shared computer" : "own computer");
  location.reload();
});

// WebKit's Back button brings a page out of its cache despite no-store, and that page has missed any sign-out since.
addEventListener("pageshow", ({ persisted }) => {
  if (!persisted) return;
  prepareToReload("cache");
  document.body.hidden = true;
  location.reload();
});
