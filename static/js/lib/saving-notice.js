// @ts-check
// The corner of the page that says that progress is waiting to be saved, or was refused.

import { announce } from "./announcer.js";

const notice = document.createElement("aside");
notice.className = "saving-notice";
notice.ariaLabel = "Saving";
notice.innerHTML = `
  <p id="save-waiting" hidden></p>
  <p id="save-refused" hidden><span></span> <button class="button small" type="button">Dismiss</button></p>`;
const [waiting, refused] = notice.querySelectorAll("p");

refused.querySelector("button").addEventListener("click", () => {
  refused.hidden = true;
  document.getElementById("main").focus({ preventScroll: true });
});

/**
 * @param {HTMLElement} paragraph
 * @param {string} message
 */
function reveal(paragraph, message) {
  if (!notice.isConnected) document.body.append(notice);
  paragraph.hidden = false;
  announce(message);
}

/** @param {boolean} isOnlyInMemory */
export function showWaiting(isOnlyInMemory) {
  const message = isOnlyInMemory
    ? "Progress is waiting to be saved. Keep this page open, because this browser's storage is blocked or full."
    : "Progress is waiting to be saved. Retrying…";
  if (!waiting.hidden && waiting.textContent === message) return;
  waiting.textContent = message;
  reveal(waiting, message);
}

export const isShowingWaiting = () => !waiting.hidden;

export function hideWaiting() {
  waiting.hidden = true;
}

/** @param {string} reason */
export function showRefusal(reason) {
  const message = `Some progress couldn't be saved. ${reason}`;
  refused.firstElementChild.textContent = message;
  reveal(refused, message);
}
