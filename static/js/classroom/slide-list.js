// A presentation's list of slides. It works without JavaScript, and this module adds its keys and manages the focus.

import { restoreClickerFocus } from "./detour.js";

const findList = () => document.getElementById("slide-list");

export const isListOpen = () => findList().open;

function openList() {
  const list = findList();
  list.open = true;
  const link = list.querySelector("[aria-current]") ?? list.querySelector("a");
  link.focus();
  link.scrollIntoView({ block: "center" });
}

export function closeList() {
  if (!isListOpen()) return;
  findList().open = false;
  restoreClickerFocus();
}

function moveFocus(event) {
  if (!isListOpen()) return;
  const links = [...findList().querySelectorAll("a")];
  const index = links.indexOf(document.activeElement);
  const targets = { ArrowUp: index - 1, ArrowDown: index + 1, Home: 0, End: links.length - 1 };
  if (!(event.key in targets)) return;
  event.preventDefault();
  event.stopPropagation(); // Otherwise, the arrows would also press Back and Next.
  links[targets[event.key]]?.focus();
}

export function setUpList() {
  document.addEventListener("click", (event) => {
    if (!event.target.closest("#position")) return;
    event.preventDefault();
    if (isListOpen()) closeList();
    else openList();
  });
  document.addEventListener("keydown", moveFocus, { capture: true });
  document.addEventListener("focusin", ({ target }) => {
    if (!findList().contains(target)) findList().open = false;
  });
  // In full screen, the browser takes Escape for itself.
  document.addEventListener("fullscreenchange", () => {
    if (!document.fullscreenElement) closeList();
  });
}
