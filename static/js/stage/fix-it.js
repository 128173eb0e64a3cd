// "Fix it" without page loads. An edit keeps the focus on its button and is announced, and a check plays its run.

import { announce } from "../lib/announcer.js";
import { go, isPlaying, LAST_FRAME_MS, revealRun, sideBySide, urlOf, withPace } from "./navigation.js";

const puzzle = document.querySelector(".puzzle");

// Each edit waits for the one before it and then reads its link again, so that quick presses all count.
let presses = Promise.resolve();

function revealVerdict() {
  puzzle.parentElement.querySelector(".goal-feedback").scrollIntoView({ block: "nearest" });
}

function revealCode() {
  puzzle.scrollIntoView({ block: "nearest" });
  revealVerdict();
}

// A narrow screen has no room for both the code and its run. It shows the run, and then returns to the code, unless
// the learner has done something else in the meantime.
let returnsToCode = false;

for (const type of ["pointerdown", "keydown", "wheel"]) {
  document.addEventListener(type, () => {
    returnsToCode = false;
  });
}

document.addEventListener("stage:change", () => {
  if (!returnsToCode || isPlaying()) return;
  setTimeout(() => {
    if (!returnsToCode || isPlaying()) return;
    returnsToCode = false;
    revealCode();
  }, LAST_FRAME_MS);
});

async function press(id) {
  const link = document.getElementById(id);
  if (!link || link.ariaDisabled) return;
  const { edits, plays } = link.dataset;
  const isCheck = link.matches(".check a");
  const hadFocus = link === document.activeElement;
  await go(withPace(plays ?? urlOf(link)), { quiet: !plays });
  // The update may have replaced the link. Don't take the focus back from a reader who has moved on.
  if (hadFocus && document.activeElement === document.body) document.getElementById(id)?.focus();
  if (plays) {
    returnsToCode = !sideBySide.matches && isPlaying();
    if (returnsToCode) revealRun();
    else if (isCheck) revealCode();
    else revealVerdict();
    return;
  }
  const line = document.getElementById(edits) ?? document.getElementById(`${edits}-spare`);
  announce(line?.dataset.position ?? "");
}

// An edit can put another button under the pointer, or turn Add into Remove. So the second click of a double-click
// repeats a move, and otherwise does nothing.
let pressedId = "";

puzzle.addEventListener("click", (event) => {
  const link = event.target.closest("a");
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  event.stopPropagation(); // main.js would follow the link too
  const isRepeat = event.detail > 1;
  const wasMove = pressedId.endsWith("-up") || pressedId.endsWith("-down");
  if (isRepeat && !wasMove) return;
  const id = isRepeat ? pressedId : link.id;
  pressedId = id;
  presses = presses.then(() => press(id));
});
