// Holds the page still.
//
// On a narrow screen, the stage is part of the page. It leaves one scene, replaces another's still frame and gets
// feedback above it, and all of that would move the controls under the learner's finger.

import { codeAboveStage, currentScene, slot, textOf } from "./current-scene.js";
import { isInView, revealRun, sideBySide, topOf, visibleTop } from "./navigation.js";

/** Where the learner last acted: the scene, and whether it was on its picture or in its text. */
let touched = { scene: currentScene(), isOnPicture: true };

/** Note that the learner has used a control in a scene. */
export function noteTouch(scene, control) {
  touched = { scene, isOnPicture: !textOf(scene).contains(control) };
}

/** Return the vertical position of the place where the learner last acted. Controls are right below the diagram. */
function measureTouched() {
  const { scene, isOnPicture } = touched;
  if (!isOnPicture) return topOf(scene);
  const picture = scene === currentScene() ? slot : scene.querySelector(".still");
  return picture.querySelector(".diagram").getBoundingClientRect().bottom;
}

/** Return a function that scrolls the place where the learner last acted back to where it is now. */
export function holdTouched() {
  if (sideBySide.matches || !isInView(touched.scene)) return () => {};
  const before = measureTouched();
  const scrolledBefore = scrollY;
  return () => {
    const shift = Math.round(measureTouched() - before);
    // If the layout is the same, the shift comes from the learner's own scrolling.
    const hasOnlyScrolled = Math.abs(shift + scrollY - scrolledBefore) <= 1;
    if (shift && !hasOnlyScrolled) scrollBy(0, shift);
  };
}

/** Scroll to the run that the learner has asked to watch. Code above it stays on the screen as far as there is room. */
export function scrollToRun() {
  (codeAboveStage() ?? slot).scrollIntoView();
  revealRun();
  touched.isOnPicture = textOf(currentScene()).getBoundingClientRect().bottom <= visibleTop();
}
