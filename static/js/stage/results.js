// A result that the learner can't see is repeated in a status message, so that the page needn't scroll to it.

import { showStatus } from "../lib/status.js";
import { sideBySide, topOf, visibleTop } from "./navigation.js";

const FIRST_LINE_PX = 32; // The first line says whether the learner was right.

const status = document.getElementById("status");

/** Repeat a result's text if its first line is off the screen. The caller announces it to screen readers. */
export function repeatIfOffScreen(result) {
  const top = topOf(result);
  if (top < visibleTop() || top + FIRST_LINE_PX > innerHeight) showStatus(result.textContent, { quiet: true });
}

/** Show and announce a result from a scene that the learner has left. */
export function reportFromScene(scene, result) {
  const title = scene.querySelector("h2, h3").textContent.trim();
  showStatus(`In “${title}”: ${result.textContent}`);
}

/** On a narrow screen, a message is at the top. If it would cover the run's caption there, move it below the caption. */
function keepClearOfCaption() {
  status.style.marginTop = "";
  if (sideBySide.matches || !status.textContent) return;
  const message = status.getBoundingClientRect();
  const caption = document.getElementById("caption").getBoundingClientRect();
  const overlaps = caption.top < message.bottom && caption.bottom > message.top;
  const fitsBelow = caption.bottom + message.bottom < innerHeight;
  if (overlaps && fitsBelow) status.style.marginTop = `${caption.bottom}px`;
}

new MutationObserver(keepClearOfCaption).observe(status, { childList: true });
document.addEventListener("stage:change", keepClearOfCaption);
addEventListener("scroll", keepClearOfCaption);
