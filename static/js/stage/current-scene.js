// Which scene has the stage. A scene becomes the current one only when its run has arrived, so the two agree on a slow
// network too.

import { cancelLoading, go, sideBySide, withPace } from "./navigation.js";

export const scenes = [...document.querySelectorAll(".scene")];
export const slot = document.getElementById("on-stage");
export const currentScene = () => slot.closest(".scene");
export const textOf = (scene) => scene.querySelector(".prose");

/** The scene that the reader last asked for. It differs from the current one while its run loads, or if that failed. */
export let wantedScene = currentScene();

/** Note that the reader has asked for a scene whose run is loaded by something other than `enter`. */
export function wantScene(scene) {
  wantedScene = scene;
}

/** Move the stage into a scene. */
export function select(scene) {
  const focused = document.activeElement;
  currentScene().classList.remove("current");
  scene.classList.add("current");
  scene.append(slot);
  if (slot.contains(focused)) focused.focus({ preventScroll: true });
}

/**
 * Show a scene's run as the learner left it. The change isn't announced: a screen reader scrolls the page as it reads,
 * which triggers this, and an announcement would interrupt its reading.
 */
export function enter(scene) {
  if (scene !== wantedScene) cancelLoading();
  wantedScene = scene;
  go(withPace(scene.dataset.opens), { replace: true, quiet: true });
}

/** Return the code that the learner acts on, if the scene has any and it's above the stage. */
export function codeAboveStage() {
  return sideBySide.matches ? null : currentScene().querySelector("[data-keep-in-view]");
}
