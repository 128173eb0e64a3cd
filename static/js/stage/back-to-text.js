// On a narrow screen, a link in the text scrolls to its run, which then looks like a new page. So the link adds a
// history entry, and both Back and a button above the run return to the link.

import { noteTouch } from "./hold-still.js";
import { addEntryAfterLink, linkIndexOfEntry, restoreStageUrl, visibleTop } from "./navigation.js";

/** The links in the text that lead to a run. Crash points, puzzles and "skip to the answer" are controls instead. */
const TEXT_LINKS = ".prose a[data-stage]:not(.crash-listing a, .puzzle a, .waiting a)";
const SECOND_TAP_MS = 800;
const SECOND_TAP_PX = 48;

const button = document.getElementById("back-to-text");

/** The link that the button returns to, if any. */
export let lastLink = null;
/** Where and when the button was last pressed. */
let lastPress = null;

export const isTextLink = (element) => element.matches(TEXT_LINKS);

/** A history entry stores a link's index in this list, because a reload or an answer replaces the link itself. */
const textLinks = () => [...document.querySelectorAll(TEXT_LINKS)];

/** Offer a way back to a link. Call this just before scrolling to its run, so that the browser saves the link's place. */
export function offerWayBack(link) {
  if (link === lastLink) return; // A second click needs no second entry.
  addEntryAfterLink(textLinks().indexOf(link));
  lastLink = link;
  lastPress = null;
  button.hidden = false;
}

export function hideBackButton() {
  lastLink = null;
  button.hidden = true;
}

/** Focus the link that the current history entry belongs to, if any, and make sure that it's on the screen. */
function returnToLink() {
  const link = textLinks()[linkIndexOfEntry()];
  if (!link) return;
  link.closest("details")?.setAttribute("open", ""); // A reload closes a question's explanation.
  link.focus({ preventScroll: true });
  const scene = link.closest(".scene");
  if (scene) noteTouch(scene, link);
  // The browser has restored the scroll position, but the text may have moved since, as it does when a phone is turned.
  const { top, bottom } = link.getBoundingClientRect();
  if (top < visibleTop() || bottom > innerHeight) link.scrollIntoView({ block: "center" });
}

/**
 * Ignore a second tap that was meant for the button, because the header's link to the start page may be there by then.
 * presses.js ignores only what the browser counts as a double-click, and a finger is often slower and less exact.
 */
function ignoreSecondTap(event) {
  const isFromPointer = event.detail > 0;
  if (!lastPress || !isFromPointer || performance.now() - lastPress.atMs > SECOND_TAP_MS) return;
  if (Math.hypot(event.clientX - lastPress.x, event.clientY - lastPress.y) > SECOND_TAP_PX) return;
  event.preventDefault();
  event.stopPropagation();
}

button.addEventListener("click", ({ clientX, clientY }) => {
  if (!lastLink) return;
  lastLink = null; // Going back takes a moment, and a second press could leave the chapter.
  lastPress = { x: clientX, y: clientY, atMs: performance.now() };
  history.back();
});

// The second tap's mousedown would move the focus.
for (const type of ["mousedown", "click"]) addEventListener(type, ignoreSecondTap, { capture: true });

addEventListener("popstate", () => {
  hideBackButton();
  // Going back to a link restores an older URL but leaves the stage as it is. Correct the URL, because it's saved as
  // the learner's place. If the entry is for another run, this changes nothing, because navigation.js's listener has
  // already made the entry's URL the stage's.
  // This call can't move to that listener, which also runs on Build it, where Back changes the round in the URL.
  restoreStageUrl();
  requestAnimationFrame(returnToLink); // The browser restores the scroll position after this event.
});
