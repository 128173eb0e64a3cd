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

/** On a narrow screen, a message is at the top. If it would cover the caption or Run there, move it below them. */
function keepMessageClear() {
  status.style.marginTop = "";
  if (sideBySide.matches || !status.textContent) return;
  const reach = bottomOf(status);
  for (const part of findAll("#caption, #stage .form-actions")) {
    const overlaps = topOf(part) < bottomOf(status) && bottomOf(part) > topOf(status);
    const fitsBelow = bottomOf(part) + reach < innerHeight;
    if (overlaps && fitsBelow) status.style.marginTop = `${bottomOf(part)}px`;
  }
}

new MutationObserver(keepMessageClear).observe(status, { childList: true });
document.addEventListener("stage:change", keepMessageClear);
addEventListener("scroll", keepMessageClear);
