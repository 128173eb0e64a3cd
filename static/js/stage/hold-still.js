// Holds the page still.
//
// On a narrow screen, the stage is part of the page. It leaves one scene, replaces another's still frame and gets
// feedback above it, and all of that would move the controls under the learner's finger. On any screen, a
// late result makes its scene taller, which would move the text after it. Safari has no scroll anchoring to undo that.

import { codeAboveStage, currentScene, scenes, slot, textOf, wantedScene } from "./current-scene.js";
import { isInView, revealRun, sideBySide, topOf, visibleTop } from "./navigation.js";

/** Where the learner last acted: the scene, and whether it was on its picture or in its text. */
let touched = { scene: currentScene(), isOnPicture: true };

/** Note that the learner has used a control in a scene. */
export function noteTouch(scene, control) {
  touched = { scene, isOnPicture: !textOf(scene).contains(control) };
}

const bottomOf = (element) => element.getBoundingClientRect().bottom;

/** Return whether the reader has gone past a scene's text. */
function isPassed(scene) {
  if (sideBySide.matches && scenes.indexOf(scene) < scenes.indexOf(wantedScene)) return true;
  return topOf(textOf(scene)) < 0 && !isInView(textOf(scene));
}

/**
 * Return a function that measures the place to hold still, if there is one. On a narrow screen, that's where the
 * learner last acted, while it's in view. Otherwise, it's the start of whatever follows the scenes that they've passed.
 */
function choosePlace() {
  const { scene, isOnPicture } = touched;
  if (sideBySide.matches || !isInView(scene)) {
    const passed = scenes.findLast(isPassed);
    return passed ? () => bottomOf(passed) : null;
  }
  if (!isOnPicture && !isPassed(scene)) return () => topOf(scene);
  return () => {
    const picture = scene === currentScene() ? slot : scene.querySelector(".still");
    return bottomOf(picture.querySelector(".diagram")); // Controls are right below the diagram.
  };
}

/** Return a function that scrolls the learner's place back to where it is now. */
export function holdPlace() {
  const measure = choosePlace();
  if (!measure) return () => {};
  const before = measure();
  const scrolledBefore = scrollY;
  return () => {
    const shift = Math.round(measure() - before);
    // If the layout is the same, the shift comes from the learner's own scrolling.
    const hasOnlyScrolled = Math.abs(shift + scrollY - scrolledBefore) <= 1;
    if (shift && !hasOnlyScrolled) scrollBy(0, shift);
  };
}

/** Scroll to the run that the learner has asked to watch. Code above it stays on the screen as far as there is room. */
export function scrollToRun() {
  (codeAboveStage() ?? slot).scrollIntoView();
  revealRun();
  touched.isOnPicture = bottomOf(textOf(currentScene())) <= visibleTop();
}
