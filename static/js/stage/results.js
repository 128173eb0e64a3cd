// A result that the learner can't see is repeated in a status message, so that the page needn't scroll to it.

import { showStatus } from "../lib/status.js";
import { bottomOf, findAll, sideBySide, topOf, visibleTop } from "./page.js";

const FIRST_LINE_PX = 32; // The first line says whether the learner was right.

const status = document.getElementById("status");

/** Return a result's message. It always names the scene, because another one may be on the screen. */
function describe(scene, result) {
  const title = scene.querySelector("h2, h3").textContent.trim();
  return `In “${title}”: ${result.textContent}`;
}

/** Repeat a scene's result if its first line is off the screen. The caller announces it to screen readers. */
export function repeatIfOffScreen(scene, result) {
  const top = topOf(result);
  const isOffScreen = top < visibleTop() || top + FIRST_LINE_PX > innerHeight;
  if (isOffScreen) showStatus(describe(scene, result), { quiet: true });
}

/** Show and announce a result from a scene that the learner has left. */
export function reportFromScene(scene, result) {
  showStatus(describe(scene, result));
}

/**
 * On a narrow screen, a message is at the top. If it would cover the clock, the outcome, the caption or Run there,
 * move it below them.
 */
function keepMessageClear() {
  status.style.marginTop = "";
  if (sideBySide.matches || !status.textContent) return;
  const reach = bottomOf(status);
  const parts = findAll("#stage .caption-row > *, #stage .form-actions")
    .filter((part) => getComputedStyle(part).visibility === "visible") // With Log chosen, the tabs lie over the caption.
    .sort((one, other) => bottomOf(one) - bottomOf(other));
  for (const part of parts) {
    const overlaps = topOf(part) < bottomOf(status) && bottomOf(part) > topOf(status);
    const fitsBelow = bottomOf(part) + reach < innerHeight;
    if (overlaps && fitsBelow) status.style.marginTop = `${bottomOf(part)}px`;
  }
}

new MutationObserver(keepMessageClear).observe(status, { childList: true });
for (const type of ["stage:change", "change"]) document.addEventListener(type, keepMessageClear);
addEventListener("scroll", keepMessageClear);
