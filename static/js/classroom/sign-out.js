// @ts-check
// Signing out makes this browser's other windows reload. Otherwise a speaker window that was left open would go on
// showing the notes, and the link that takes over the class.

const channel = new BroadcastChannel("signed out");
/** @type {(isShared: boolean) => void} */
let prepareToReload = () => {};

/** Call a function before a sign-out in another window reloads this one. @param {typeof prepareToReload} callback */
export function onSignOut(callback) {
  prepareToReload = callback;
}

/** Tell the other windows about a sign-out. @param {boolean} isShared Whether other people use this computer. */
export function announceSignOut(isShared) {
  channel.postMessage({ isShared });
}

channel.addEventListener("message", ({ data }) => {
  prepareToReload(data.isShared === true);
  location.reload();
});
