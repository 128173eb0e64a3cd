// A result that the learner can't see is repeated in a status message, so that the page needn't scroll to it.

import { showStatus } from "../lib/status.js";
import { findAll, sideBySide, topOf, visibleTop } from "./page.js";

const FIRST_LINE_PX = 32; // The first line says whether the learner was right.
const KEY_PARTS = "#stage :is(.caption-row > *, .diagram a, .controls > *, .playback, .tabs, .form-actions)";

const status = document.getElementById("status");

/** Return a result's message. It always names the scene, because another one may be on the screen. */
function describe(scene, result) {
  const title = scene.querySelector("h2, h3").textContent.trim();
  return `In “${title}”: ${result.textContent}`;
}

/** Repeat a scene's result if its first line is off the screen. The caller announces it to screen readers. */
export function repeatIfOffScreen(scene, result) {
  const top = topOf(result);
  const textTop = top + Number.parseFloat(getComputedStyle(result).paddingTop);
  const isOffScreen = textTop < visibleTop() || top + FIRST_LINE_PX > innerHeight;
  if (isOffScreen) showStatus(describe(scene, result), { quiet: true });
}

/** Show and announce a result from a scene that the learner has left. */
export function reportFromScene(scene, result) {
  showStatus(describe(scene, result));
}

/** On a narrow screen, put a message in the highest place where it covers the fewest of the stage's key parts. */
function keepMessageClear() {
  status.style.marginTop = "";
  if (sideBySide.matches || !status.textContent) return;
  const { top, bottom } = status.getBoundingClientRect();
  const parts = findAll(KEY_PARTS)
    .filter((part) => getComputedStyle(part).visibility === "visible") // With Log chosen, the tabs lie over some.
    .map((part) => part.getBoundingClientRect());
  const countCovered = (shift) => parts.filter((part) => part.top < bottom + shift && part.bottom > top + shift).length;
  const shifts = parts.map((part) => part.bottom).filter((shift) => shift > 0 && bottom + shift < innerHeight);
  const [best] = [0, ...shifts].sort((one, other) => countCovered(one) - countCovered(other) || one - other);
  status.style.marginTop = `${best}px`;
}

status.addEventListener("click", () => showStatus("", { quiet: true }));
new MutationObserver(keepMessageClear).observe(status, { childList: true });
for (const type of ["stage:change", "change"]) document.addEventListener(type, keepMessageClear);
addEventListener("scroll", keepMessageClear);
