// "Fix it" without page loads. An edit keeps the focus on its button and is announced, and a check plays its run.

import { announce } from "../lib/announcer.js";
import { go, isInView, isPlaying, LAST_FRAME_MS, revealRun, sideBySide, stage, urlOf, withPace } from "./navigation.js";
import { lastControl, press } from "./presses.js";
import { repeatIfOffScreen, reportFromScene } from "./results.js";

const puzzle = document.querySelector(".puzzle");
const scene = puzzle.closest(".scene");

function revealVerdict() {
  puzzle.parentElement.querySelector(".goal-feedback").scrollIntoView({ block: "nearest" });
}

function revealCode() {
  puzzle.scrollIntoView({ block: "nearest" });
  revealVerdict();
}

// A narrow screen has no room for both the code and its run. It shows the run, and then returns to the code, unless
// the learner has done something else in the meantime. In that case, a message gives the verdict.
let owesVerdict = false;

document.addEventListener("stage:change", () => {
  const verdict = scene.querySelector(".goal-feedback p");
  if (!verdict) owesVerdict = false; // The learner is already editing the code.
  if (!owesVerdict) return;
  if (!scene.contains(stage())) {
    owesVerdict = false;
    reportFromScene(scene, verdict);
    return;
  }
  if (isPlaying()) return;
  setTimeout(() => {
    if (!owesVerdict || isPlaying()) return;
    owesVerdict = false;
    if (puzzle.contains(lastControl()) && isInView(stage())) revealCode();
    else repeatIfOffScreen(scene, verdict);
  }, LAST_FRAME_MS);
});

async function follow(link) {
  if (link.ariaDisabled) return;
  const { id } = link;
  const { edits, plays } = link.dataset;
  const isCheck = link.matches(".check a");
  const hadFocus = link === document.activeElement;
  await go(withPace(plays ?? urlOf(link)), { quiet: !plays, source: link });
  // The update may have replaced the link. Don't take the focus back from a reader who has moved on.
  if (hadFocus && document.activeElement === document.body) document.getElementById(id)?.focus();
  if (plays) {
    if (lastControl()?.id !== id) {
      owesVerdict = !sideBySide.matches; // The learner moved on while this loaded, and still needs the verdict.
      return;
    }
    owesVerdict = !sideBySide.matches && isPlaying();
    if (owesVerdict) revealRun();
    else if (isCheck) revealCode();
    else revealVerdict();
    return;
  }
  const line = document.getElementById(edits) ?? document.getElementById(`${edits}-spare`);
  announce(line?.dataset.position ?? "");
}

puzzle.addEventListener("click", (event) => {
  const link = event.target.closest("a");
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  event.stopPropagation(); // main.js would follow the link too
  press(link, follow);
});
