// A scene's question. An answer plays the run, and the verdict appears once that run has stopped.

import { announce } from "../lib/announcer.js";
import { revealNewestLogRows } from "../lib/step-log.js";
import { currentScene, slot, textOf, wantedScene } from "./current-scene.js";
import { holdPlace, scrollToRun } from "./hold-still.js";
import { go, isInView, isPlaying, LAST_FRAME_MS, sideBySide, withPace } from "./navigation.js";
import { lastControl } from "./presses.js";
import { repeatIfOffScreen, reportFromScene } from "./results.js";
import { resumeContinue } from "./scrolling.js";

/** The elements that stand in for questions' verdicts while the runs that answer them are playing. */
const waiting = new Set();

/** Bring the current scene's question into view, scrolling as little as possible so that the next scene stays out. */
export function revealQuestion() {
  const question = currentScene().querySelector(".question");
  question.scrollIntoView({ block: "nearest" });
  return question;
}

document.addEventListener("click", (event) => {
  if (!event.target.closest("a[data-question]")) return;
  event.preventDefault();
  revealNewestLogRows();
  revealQuestion().focus({ preventScroll: true });
});

// Opening the explanation skips the question on the stage too.
document.addEventListener("click", ({ target }) => {
  const summary = target.closest("details:not([open]) > [data-skips-to]");
  if (summary) go(withPace(summary.dataset.skipsTo), { source: summary });
});

/** Return whether the learner has done nothing else since they answered a scene's question, or skipped to its answer. */
const hasJustAnswered = (scene) => scene === wantedScene && Boolean(lastControl()?.closest(".options, .waiting"));

let restoreAfterAnswer = () => {};

// The server's response replaces the question, which a reader on a slow network may have left by then.
document.addEventListener("htmx:before:swap", ({ target }) => {
  const scene = target.closest(".question")?.closest(".scene");
  if (scene) restoreAfterAnswer = hasJustAnswered(scene) ? () => {} : holdPlace();
});

document.addEventListener("htmx:after:swap", async () => {
  const answer = document.querySelector(".question [data-plays]");
  if (!answer) return;
  restoreAfterAnswer();
  const scene = answer.closest(".scene");
  const url = withPace(answer.dataset.plays);
  delete answer.dataset.plays;
  // On a slow network, the reader may have moved on since they answered.
  if (scene === wantedScene) {
    answer.focus({ preventScroll: true });
    await go(url, { source: answer });
  }
  if (!sideBySide.matches && hasJustAnswered(scene) && scene === currentScene()) scrollToRun();
  waiting.add(answer);
  markAnswersUnlessPlaying();
});

/** Show each verdict that is waiting, unless its own run is still playing. */
export function markAnswersUnlessPlaying() {
  for (const answer of waiting) {
    if (!isPlaying() || !currentScene().contains(answer)) markAnswer(answer);
  }
}

function markAnswer(answer) {
  const scene = answer.closest(".scene");
  const verdict = answer.closest(".question").querySelector(".verdict");
  const feedback = verdict.querySelector(".feedback");
  const hadFocus = answer.contains(document.activeElement);
  const restorePlace = holdPlace();
  waiting.delete(answer);
  answer.remove();
  verdict.hidden = false;
  restorePlace();
  if (scene !== wantedScene) {
    resumeContinue();
    reportFromScene(scene, feedback);
    return;
  }

  // Focus the whole verdict, because the Orca screen reader would read only one line of a focused paragraph.
  if (hadFocus) verdict.focus({ preventScroll: true });
  announce(feedback.textContent);
  if (sideBySide.matches) {
    if (isInView(textOf(scene))) verdict.scrollIntoView({ block: "nearest" });
    repeatIfOffScreen(scene, feedback);
  } else {
    setTimeout(() => {
      if (hasJustAnswered(scene) && isInView(slot)) feedback.scrollIntoView({ block: "center" });
      else repeatIfOffScreen(scene, feedback);
    }, LAST_FRAME_MS);
  }
}
