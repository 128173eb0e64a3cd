// @ts-check
// Keeps the reader's place in a chapter when the window changes size.
// The text has already moved by the time a resize is reported, so the place is noted beforehand. A resize never counts
// as a new place, which is why a drag out and back ends where it began.

import { findAll, listen, passageAfter, sceneAtReadingLine, sceneOf, sideBySide, slot } from "./page.js";
import { afterResize } from "./scene-rules.js";
import { dispatch, getState } from "./state.js";
import { alignTop, holdReading } from "./viewport.js";

const ROUNDING_PX = 2; // Firefox can move the page by a pixel, a frame after a script has scrolled it.
const NUDGE_PX = 100; // A shorter scroll doesn't mean that the reader has left the stage for the text.

const touchScreen = matchMedia("(pointer: coarse)");
const passages = findAll(".lesson .prose");

/** `innerWidth` and `innerHeight` won't do, because Safari changes them during a pinch. */
function measureWindow() {
  const { clientWidth: width, clientHeight: height } = document.documentElement;
  return { width, height, isSideBySide: sideBySide.matches };
}

const measureText = () => passages.reduce((sum, passage) => sum + passage.offsetHeight, 0);

let size = measureWindow();
let textHeight = measureText();
/** @type {ReturnType<typeof holdReading>} */
let reading;
/** How far the page has scrolled since the place was noted, apart from what resizes did. */
let scrolledPx = 0;
let isScrolling = false;
let lastY = scrollY;
/** Whether the page is still where a resize left it. */
let isAtResize = false;
/** @type {?number} Where the page was when the reader last used the stage, unless they have scrolled on since. */
let usedStageAtY = null;

/** A browser may scroll, or fire a timer, before it reports a resize. So call this before measuring the page. */
export function undoResize() {
  const before = size;
  size = measureWindow();
  const isSameWidth = size.width === before.width && size.isSideBySide === before.isSideBySide;
  if (!reading || (isSameWidth && size.height === before.height)) return;
  const isBarOrKeyboard = isSameWidth && touchScreen.matches;
  if (!isBarOrKeyboard) restoreReading();
  if (usedStageAtY !== null) usedStageAtY += scrollY - lastY;
  lastY = scrollY;
  textHeight = measureText();
  isAtResize = true;
  if (isScrolling) return; // The stage will follow the reader when they stop.
  const hasWidened = size.isSideBySide && !before.isSideBySide;
  dispatch(afterResize, { atLine: sceneAtReadingLine(), widenedAt: hasWidened ? reading.scene : null });
}

/** Scrolling ends a glide, so a reader who is on the way from Continue goes straight to its passage. */
function restoreReading() {
  const pressed = getState().lastClick?.control;
  if (isScrolling && pressed?.matches(".continue a")) alignTop(passageAfter(sceneOf(pressed)));
  else reading.restore(scrolledPx);
}

export function noteReading() {
  undoResize();
  if (getState().wantedScene !== getState().scene) usedStageAtY = null; // Even a nudge can reach another scene.
  reading = holdReading(getState(), usedStageAtY !== null);
  scrolledPx = 0;
  isScrolling = false;
  lastY = scrollY;
  textHeight = measureText();
  isAtResize = false;
}

/** The page has scrolled to make up for a change of the stage, which isn't the reader moving on after a resize. */
export function keepReading() {
  if (isAtResize) lastY = scrollY;
}

export function noteReadingIfScrolled() {
  if (isScrolling) noteReading();
}

/** Return the scene that was being read when the place was noted, or null for a section with no scene. */
export const sceneBeingRead = () => reading.scene;

/**
 * Call a function whenever the page scrolls, unless a resize caused it.
 * @param {() => void} listener
 */
export function onScroll(listener) {
  listen(window, "scroll", () => {
    undoResize();
    if (isAtResize && Math.abs(scrollY - lastY) < ROUNDING_PX) return;
    isScrolling ||= scrollY !== lastY;
    if (usedStageAtY !== null && Math.abs(scrollY - usedStageAtY) > NUDGE_PX) usedStageAtY = null;
    scrolledPx += scrollY - lastY;
    lastY = scrollY;
    isAtResize = false;
    // In another layout, the same distance leads somewhere else, so a long scroll can't wait until it stops.
    if (Math.abs(scrolledPx) > size.height / 2) {
      reading = holdReading({ ...getState(), wantedScene: sceneAtReadingLine() }, false);
      scrolledPx = 0;
    }
    listener();
  });
}

listen(window, "resize", undoResize);
listen(slot, "click input", () => {
  usedStageAtY = scrollY;
  noteReading();
});
listen(document, "stage:before-change", ({ detail: { source } }) => {
  if (source && slot.contains(source)) usedStageAtY = scrollY; // as after an arrow key, which is no click
});

// A verdict or an opened explanation moves the text without any scrolling.
const textObserver = new ResizeObserver(() => {
  undoResize();
  if (measureText() !== textHeight) noteReading();
});
for (const passage of passages) textObserver.observe(passage);
