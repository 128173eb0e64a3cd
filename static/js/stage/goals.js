// A scene's goals: their check marks, and the feedback on each attempt.

import { watchAnnouncements } from "../lib/announcer.js";
import { showStatus } from "../lib/status.js";
import { codeAboveStage, currentScene, slot, textOf, wantedScene } from "./current-scene.js";
import { currentUrl, fetchStage, isInView, revealRun, sideBySide } from "./navigation.js";
import { lastControl } from "./presses.js";
import { repeatIfOffScreen, reportFromScene } from "./results.js";

const announceFeedback = watchAnnouncements(".scene > .prose");
const feedbackText = () => currentScene().querySelector(".goal-feedback p")?.textContent.trim();

let shownFeedback = feedbackText();

/** Scroll just enough to show the whole response to an attempt, which a long listing can push off the screen. */
export function revealFeedback() {
  const feedback = currentScene().querySelector(".goal-feedback:has(p)");
  if (!feedback) return;
  if (sideBySide.matches || currentScene().querySelector(".puzzle")) {
    feedback.scrollIntoView({ block: "nearest" });
  } else if (isInView(slot)) {
    // The next attempt starts from the code above the feedback, or else from the controls below the run.
    (codeAboveStage() ?? feedback).scrollIntoView();
    revealRun();
  }
}

/** Make sure that the learner sees new feedback. If it stays off the screen, repeat it in a status message. */
function showFeedback() {
  const feedback = currentScene().querySelector(".goal-feedback p");
  // Until the goal is reached, the crash points stay in place for the next attempt.
  const hasFoundCrash = feedback?.matches(".reached") && lastControl()?.matches(".crash-listing .gap");
  const isBesideText = sideBySide.matches && isInView(textOf(currentScene()));
  if (isBesideText || hasFoundCrash) revealFeedback();
  showStatus("", { quiet: true }); // Remove the message about the previous attempt.
  // After a press in a puzzle, fix-it.js takes the learner to the verdict.
  if (feedback && !lastControl()?.closest(".puzzle")) repeatIfOffScreen(currentScene(), feedback);
}

/** Announce and show any feedback that a change of the stage has brought, unless the change is `quiet`. */
export function updateFeedback({ quiet }) {
  announceFeedback({ quiet });
  if (!quiet && feedbackText() !== shownFeedback) showFeedback();
  shownFeedback = feedbackText();
}

/** Bring the current scene's check marks up to date with its feedback. */
export function markGoals() {
  const feedback = currentScene().querySelector(".goal-feedback");
  // A puzzle's check mark is about the code on the board, so an edit takes it away.
  if (!feedback?.dataset.reached)
    currentScene().querySelector(".prose:has(.puzzle) .goals li")?.classList.remove("reached");
  if (feedback) markReached(feedback, currentUrl());
}

/** Check off the goals that are listed in the feedback on the run at `url`. */
function markReached(feedback, url) {
  const goals = feedback.dataset.reached.split(" ").map((id) => document.getElementById(`goal-${id}`));
  const reached = goals.filter((goal) => goal && !goal.matches(".reached"));
  if (!reached.length) return;
  for (const goal of reached) goal.classList.add("reached");
  document.dispatchEvent(new CustomEvent("goal:reached", { detail: { url } }));
}

/** Report how an attempt ends, for a learner who left its scene while it was playing. */
export async function finishAttempt(scene) {
  // A puzzle already has its verdict, which fix-it.js reports.
  if (!scene.querySelector(".goals") || scene.querySelector(".puzzle")) return;
  const url = new URL(scene.dataset.opens);
  url.searchParams.set("step", "last");
  // If the request fails, the scene stays where the learner left it, and they can play the rest.
  const html = await fetchStage(url).catch(() => "");
  const result = new DOMParser().parseFromString(html, "text/html").querySelector(".goal-feedback p");
  if (!result) return;
  markReached(result.parentElement, url);
  if (scene === wantedScene) return; // They have already come back.
  scene.dataset.opens = url;
  reportFromScene(scene, result);
}
