// Signing out leads to the Teach page, which then makes this browser's other windows reload. Otherwise a speaker window
// that was left open would go on showing the notes, and the link that takes over the class.

const channel = new BroadcastChannel("signed out");
const isSignedOut = document.querySelector("#key, #link-help") !== null;

function reload() {
  // The page of a refused save stays open, because it may have told its author to sign in on the Teach page and save
  // again. It has no links to classes.
  const isRefusedSave = document.querySelector("#save-problem") !== null;
  if (!isRefusedSave) location.reload();
}

if (isSignedOut) channel.postMessage("");
else channel.addEventListener("message", reload);
