// Plays the crash in the start page's demo, instead of loading a page with its result.

import { go, showPressed } from "../stage/navigation.js";

document.getElementById("crash").addEventListener("click", (event) => {
  if (event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  document.getElementById("demo").scrollIntoView({ block: "nearest" });
  showPressed(event.currentTarget, go(event.currentTarget.dataset.plays));
});
