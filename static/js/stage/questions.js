// A scene's question. An answer plays the run, and the verdict appears once that run has stopped.

import { announce } from "../lib/announcer.js";
import { currentScene, slot, textOf, wantedScene } from "./current-scene.js";
import { holdTouched, scrollToRun } from "./hold-still.js";
import { go, isInView, isPlaying, LAST_FRAME_MS, sideBySide, withPace } from "./navigation.js";
import { lastControl } from "./presses.js";
import { repeatIfOffScreen, reportFromScene } from "./results.js";
import { resumeContinue } from "./scrolling.js";

/** The element that stands in for a question's verdict while the run that answers it is playing, if any. */
let waiting = null;

/** Bring the current scene's question into view, scrolling as little as possible so that the next scene stays out. */
export function revealQuestion() {
  const question = currentScene().querySelector(".question");
  question.scrollIntoView({ block: "nearest" });
  return question;
}

document.addEventListener("click", (event) => {
  if (!event.target.closest("a[data-question]")) return;
  event.preventDefault();
  revealQuestion().focus({ preventScroll: true });
});

// Opening the explanation skips the question on the stage too.
document.addEventListener("click", ({ target }) => {
  const summary = target.closest("details:not([open]) > [data-skips-to]");
  if (summary) go(withPace(summary.dataset.skipsTo), { source: summary });
});

/** Return whether the learner has done nothing else since they answered a question, or skipped to its answer. */
const hasJustAnswered = () => Boolean(lastControl()?.closest(".options, .waiting"));

document.addEventListener("htmx:after:swap", async () => {
  const answer = document.querySelector(".question [data-plays]");
  if (!answer) return;
  const url = withPace(answer.dataset.plays);
  delete answer.dataset.plays;
  markAnswer();
  answer.focus({ preventScroll: true });
  // On a slow network, the reader may have moved on since they answered.
  if (wantedScene.contains(answer)) await go(url, { source: answer });
  if (!sideBySide.matches && hasJustAnswered() && currentScene().contains(answer)) scrollToRun();
  waiting = answer;
  markAnswerUnlessPlaying();
});

/** Show the verdict that is waiting, unless its own run is still playing. */
export function markAnswerUnlessPlaying() {
  if (!isPlaying() || !currentScene().contains(waiting)) markAnswer();
}

function markAnswer() {
  if (!waiting) return;
  const question = waiting.closest(".question");
  const hadFocus = waiting.contains(document.activeElement);
  const restoreTouched = holdTouched();
  waiting.remove();
  waiting = null;
  const verdict = question.querySelector(".verdict");
  verdict.hidden = false;
  restoreTouched();
  const feedback = question.querySelector(".feedback");
  if (!wantedScene.contains(question)) {
    resumeContinue();
    reportFromScene(question.closest(".scene"), feedback);
    return;
  }

  // Focus the whole verdict, because the Orca screen reader would read only one line of a focused paragraph.
  if (hadFocus) verdict.focus({ preventScroll: true });
  announce(feedback.textContent);
  if (sideBySide.matches) {
    if (isInView(textOf(wantedScene))) verdict.scrollIntoView({ block: "nearest" });
    repeatIfOffScreen(feedback);
  } else {
    setTimeout(() => {
      if (hasJustAnswered() && isInView(slot)) feedback.scrollIntoView({ block: "center" });
      else repeatIfOffScreen(feedback);
    }, LAST_FRAME_MS);
  }
}
