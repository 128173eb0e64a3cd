// Shows a run that exists only in the Python worker. With no stream to follow, playback advances on a timer.

import { go, StageError } from "../stage/navigation.js";
import { renderStep } from "./client.js";
import { sanitize } from "./sanitize.js";

let renders = Promise.resolve(); // The worker renders one step at a time.
let timer;

/** Return the stage's HTML for the step of the last run that a URL selects. */
export async function renderStage(url) {
  stopPlayback();
  renders = renders.then(() => renderStep(url.searchParams.toString()));
  const html = await renders;
  if (typeof html !== "string") throw new StageError("Couldn't show that step. Run your code again.");
  return sanitize(html);
}

/** From now on, move to the next step whenever the stage shows a run that is playing. */
export function followPlayback() {
  document.addEventListener("stage:change", () => {
    const next = document.getElementById("stream-timer");
    stopPlayback();
    if (next) timer = setTimeout(() => go(next.href), Number(next.dataset.pace));
  });
}

export function stopPlayback() {
  clearTimeout(timer);
}
