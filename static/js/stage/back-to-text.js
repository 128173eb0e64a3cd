// On a narrow screen, a link in the text scrolls to its run, which then looks like a new page. So the link adds a
// history entry, and both Back and a button above the run return to the link.

import { noteTouch } from "./hold-still.js";
import { addEntryAfterLink, linkOfEntry, visibleTop, whenLoaded } from "./navigation.js";

const TEXT_LINKS = ".prose a[data-stage]:not(.crash-listing a, .puzzle a, .waiting a)";

const button = document.getElementById("back-to-text");

/** The link that the button returns to, if any. */
export let lastLink = null;

export const isTextLink = (element) => element.matches(TEXT_LINKS);

/** An entry refers to a link by its index here, which survives a reload, and an answer that replaces the link. */
const textLinks = () => [...document.querySelectorAll(TEXT_LINKS)];

/** Offer a way back to a link. Call this just before scrolling to its run, so that the browser saves the link's place. */
export function offerWayBack(link) {
  if (link === lastLink) return; // A second click needs no second entry.
  addEntryAfterLink(textLinks().indexOf(link));
  lastLink = link;
  button.hidden = false;
}

/** In a very short window, scrolling to the diagram pushes the button off the top. Bring it back. */
export function revealBackButton() {
  button.scrollIntoView({ block: "nearest" });
}

export function hideBackButton() {
  lastLink = null;
  button.hidden = true;
}

/** Focus the link that the current history entry belongs to, if any, and make sure that it's on the screen. */
function returnToLink() {
  const link = textLinks()[linkOfEntry()];
  if (!link) return;
  link.focus({ preventScroll: true });
  const scene = link.closest(".scene");
  if (scene) noteTouch(scene, link);
  // The browser has restored the scroll position, but the text may have moved since, as it does when a phone is turned.
  const { top, bottom } = link.getBoundingClientRect();
  if (top < visibleTop() || bottom > innerHeight) link.scrollIntoView({ block: "center" });
}

button.addEventListener("click", () => {
  if (!lastLink) return;
  lastLink = null; // Going back takes a moment, and a second press could leave the chapter.
  history.back();
});

addEventListener("popstate", () => {
  hideBackButton();
  // Go last, because a run that is still loading scrolls to itself when it arrives.
  whenLoaded(() => requestAnimationFrame(returnToLink));
});
