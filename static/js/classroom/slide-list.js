// A presentation's list of slides. It works without JavaScript, and this module adds its keys and manages the focus.

import { readShortcut } from "../lib/shortcuts.js";
import { restoreClickerFocus } from "./detour.js";

let wasLastClickInList = false;
let isTyping = false; // From a letter until the next move, Space is part of the text and doesn't choose a slide.

const findList = () => document.getElementById("slide-list");

export const isListOpen = () => findList().open;

function openList() {
  const list = findList();
  list.open = true;
  isTyping = false;
  const link = list.querySelector("[aria-current]") ?? list.querySelector("a");
  link.focus();
  link.scrollIntoView({ block: "center" });
}

export function closeList() {
  if (!isListOpen()) return;
  findList().open = false;
  restoreClickerFocus();
}

function onKeyDown(event) {
  if (!isListOpen()) return;
  // Presenters may expect to search by typing, so letters other than G do nothing.
  const isLetter = /^\p{Letter}$/u.test(event.key);
  if (isLetter && readShortcut(event) !== "slides") {
    isTyping = true;
    event.stopPropagation();
    return;
  }
  const links = [...findList().querySelectorAll("a")];
  const index = links.indexOf(document.activeElement);
  const targets = { ArrowUp: index - 1, ArrowDown: index + 1, Home: 0, End: links.length - 1 };
  if (event.key in targets) {
    isTyping = false;
    links[targets[event.key]]?.focus();
  } else if (event.key === " ") {
    if (!isTyping) document.activeElement.click();
  } else {
    return;
  }
  event.preventDefault();
  event.stopPropagation(); // Otherwise, the key would also press Back or Next.
}

function onClick(event) {
  // The second click of a double-click lands on whatever was under the list, which could be an option of a vote.
  if (wasLastClickInList && event.detail > 1 && !isListOpen()) {
    event.preventDefault();
    event.stopPropagation();
    getSelection().removeAllRanges();
    restoreClickerFocus();
    return;
  }
  wasLastClickInList = findList().contains(event.target);
  if (!event.target.closest("#position")) return;
  event.preventDefault();
  if (isListOpen()) closeList();
  else openList();
}

export function setUpList() {
  document.addEventListener("click", onClick, { capture: true });
  document.addEventListener("keydown", onKeyDown, { capture: true });
  // Tabbing out of the list closes it, and leaves the focus where Tab put it.
  document.addEventListener("focusin", ({ target }) => {
    if (!findList().contains(target)) findList().open = false;
  });
  // In full screen, the browser takes Escape for itself.
  document.addEventListener("fullscreenchange", () => {
    if (!document.fullscreenElement) closeList();
  });
}
