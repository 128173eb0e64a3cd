// Makes the stage follow the reader from scene to scene, whether they scroll, click or press Continue.

import { codeAboveStage, currentScene, enter, scenes, slot, textOf, wantedScene, wantScene } from "./current-scene.js";
import { revealFeedback } from "./goals.js";
import { isInteractive, isInView, revealTabs, sideBySide, stage, topOf, withPace } from "./navigation.js";
import { lastControl } from "./presses.js";

const READING_LINE = 0.45; // as a fraction of the window's height
const PAGE_SCROLL = 0.8; // how far Page Down moves, as a fraction of the window's height
const SETTLE_MS = 120;

let lastAtLine = null; // The scene that was at the reading line when scrolling last stopped.
let timer;
/** The scene being read, and the layout in which that was measured. */
let place = { scene: sceneAtReadingLine(), isSideBySide: sideBySide.matches };

/** Return the scene at the reading line, or the next one if that is the only one with text left on the screen. */
function sceneAtReadingLine() {
  const scene = scenes.findLast((one) => topOf(one) < innerHeight * READING_LINE) ?? scenes[0];
  const next = scene.nextElementSibling;
  const givesWay = sideBySide.matches && scenes.includes(next) && !isInView(textOf(scene)) && isInView(next);
  return givesWay ? next : scene;
}

/** Note the reader's place. Zooming or turning a tablet can switch layouts and move every scene, so then restore it. */
function keepPlace() {
  if (place.isSideBySide !== sideBySide.matches) {
    if (place.scene === scenes[0]) scrollTo(0, 0);
    else place.scene.scrollIntoView();
    lastAtLine = null;
  }
  place = { scene: sceneAtReadingLine(), isSideBySide: sideBySide.matches };
}

function followReader() {
  keepPlace();
  const { scene } = place;
  // A click can move the stage to a scene that isn't at the reading line. The stage stays there until the reader
  // scrolls to another scene, or that scene's text leaves the screen.
  const hasMovedOn = scene !== lastAtLine || !isInView(textOf(wantedScene));
  lastAtLine = scene;
  if (!sideBySide.matches) return;
  const hasFailedToLoad = wantedScene !== currentScene() && !stage().ariaBusy;
  if (hasMovedOn && scene !== wantedScene) enter(scene);
  else if (hasFailedToLoad) enter(wantedScene);
  else recedeWithoutText();
}

/** Let the stage recede when its scene is off the screen, so that it doesn't seem to illustrate another passage. */
export function recedeWithoutText() {
  slot.classList.toggle("receded", !isInView(textOf(currentScene())));
}

export function scrollToCurrentScene() {
  if (sideBySide.matches && currentScene() === scenes[0]) scrollTo(0, 0);
  else (codeAboveStage() ?? slot).scrollIntoView();
  revealFeedback();
  lastAtLine = sceneAtReadingLine();
}

for (const type of ["scroll", "resize"]) {
  addEventListener(type, () => {
    keepPlace();
    clearTimeout(timer);
    timer = setTimeout(followReader, SETTLE_MS);
  });
}

addEventListener("online", followReader);

// A click in a tab's panel focuses the panel, which would then swallow the keys that page through the text.
// The arrow keys still scroll the panel.
slot.addEventListener("keydown", (event) => {
  if (event.defaultPrevented) return; // Space has paused or resumed the run.
  const directions = { PageDown: 1, PageUp: -1, " ": event.shiftKey ? -1 : 1 };
  const direction = directions[event.key];
  if (!direction || event.ctrlKey || event.metaKey || !event.target.closest(".panel")) return;
  if (event.target.matches("input, select, button, summary")) return;
  event.preventDefault();
  scrollBy(0, direction * innerHeight * PAGE_SCROLL);
});

function scrollToPassage(passage) {
  const behavior = matchMedia("(prefers-reduced-motion)").matches ? "auto" : "smooth";
  passage.scrollIntoView({ behavior });
}

/** If Continue has just led to a scene, scroll to it again. Call this when the text above that scene has grown. */
export function resumeContinue() {
  if (topOf(wantedScene) < 0) return; // The reader has gone further with the scrollbar, which `lastControl` can't see.
  const previous = wantedScene.previousElementSibling;
  if (previous?.querySelector(".continue")?.contains(lastControl())) scrollToPassage(wantedScene);
}

/** Go on to the passage after a scene. Unlike the link's own fragment, this leaves the browser's history alone. */
function continueAfter(scene) {
  const next = scene.nextElementSibling;
  const heading = next.querySelector("h2, h3") ?? next;
  heading.tabIndex = -1;
  heading.focus({ preventScroll: true });
  scrollToPassage(next);
  if (scenes.includes(next) && next !== wantedScene) enter(next);
}

function handleClickInScene(event) {
  const scene = event.target.closest(".scene");
  if (!scene || slot.contains(event.target) || event.ctrlKey || event.metaKey || event.shiftKey) return;
  lastAtLine = sceneAtReadingLine(); // A click outranks the scrolling just before it.
  const control = event.target.closest("a[data-stage], .continue a, .puzzle a, button, :not([open]) > [data-skips-to]");
  if (!control) {
    if (sideBySide.matches && scene !== currentScene()) enter(scene);
  } else if (control.matches(".continue a")) {
    event.preventDefault();
    continueAfter(scene);
  } else {
    wantScene(scene); // The control loads a run of its own.
    if (control.matches("a")) control.setAttribute("href", withPace(control.getAttribute("href")));
  }
}

document.addEventListener("click", handleClickInScene, { capture: true }); // before main.js follows a link

/** Set the page's first position. A link to a run opens on its scene, and a link to a heading on that heading's run. */
export function openAtLinkedPlace() {
  const namesStep = new URLSearchParams(location.search).has("step");
  const isReturning = ["back_forward", "reload"].includes(performance.getEntriesByType("navigation")[0]?.type);
  if (isReturning) {
    lastAtLine = sceneAtReadingLine(); // The browser restores the reader's place, but Firefox gives up if we scroll.
  } else if (location.hash && location.hash !== "#on-stage") {
    followReader();
  } else if (!namesStep && currentScene().querySelector(".puzzle")) {
    currentScene().scrollIntoView(); // Show the top of the scene, so that the learner reads the puzzle's task first.
  } else if (currentScene() !== scenes[0] || isInteractive() || namesStep) {
    scrollToCurrentScene();
    if (stage().querySelector(".panel-why")) revealTabs();
  } else {
    lastAtLine = scenes[0];
  }
}
