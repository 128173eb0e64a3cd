// Signing out leads to the Teach page, which then makes this browser's other windows reload. Otherwise a speaker window
// that was left open would go on showing the notes, and the link that takes over the class.

const channel = new BroadcastChannel("signed out");
const isSignedOut = document.querySelector("#key, #link-help") !== null;
if (isSignedOut) channel.postMessage("");
else channel.addEventListener("message", () => location.reload());
