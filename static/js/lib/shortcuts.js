// What each key does in the teaching views and in embeds.

// Most clickers send the Page keys, but some send only the arrows or Space.
const SHORTCUTS = {
  PageDown: "next",
  ArrowDown: "next",
  ArrowRight: "next",
  " ": "next",
  PageUp: "back",
  ArrowUp: "back",
  ArrowLeft: "back",
  b: "blank",
  ".": "blank",
  c: "code",
  f: "full-screen",
  g: "slides",
  l: "log",
  n: "notes",
  w: "what-if",
  Escape: "escape",
};
// A clicker's Blank button presses one of these physical keys, whatever character the keyboard layout puts there.
const BLANK_CODES = ["KeyB", "Period"];
const FIELDS = "input:not([type=checkbox], [type=range]), select, textarea";
const PRESSED_BY_SPACE = "button, summary, [type=checkbox]";

// The switch for single-key shortcuts, such as B and Space, which speech input can trigger by accident (WCAG 2.1.4).
// One setting covers all the teaching views in a browser.
const KEY = "queue-lab:single-keys";
const checkbox = document.getElementById("single-keys");

/** Return the shortcut that a keydown event stands for, such as "next", or undefined if the browser should handle it. */
export function readShortcut(event) {
  if (event.altKey || event.ctrlKey || event.metaKey) return undefined;
  const key = readKey(event);
  const isSwitchedOff = key.length === 1 && checkbox && !checkbox.checked;
  const focused = event.target.ownerDocument.activeElement; // An earlier listener may have blurred the target.
  if (isSwitchedOff || needsKey(focused, key)) return undefined;
  return SHORTCUTS[key];
}

function readKey({ key, code }) {
  if (BLANK_CODES.includes(code)) return "b";
  if (key.length > 1) return key;
  // On a layout such as Russian, use the Latin letter that is printed on the same key.
  const isOtherScript = /\p{Letter}/u.test(key) && !/\p{Script=Latin}/u.test(key);
  const character = isOtherScript ? code.replace("Key", "") : key;
  return character.toLowerCase();
}

/** Return whether the focused element has its own use for a key. The Page keys always belong to the clicker. */
function needsKey(element, key) {
  if (key === "PageDown" || key === "PageUp" || key === "Escape") return false;
  if (element.matches(FIELDS)) return true;
  if (key === "ArrowLeft" || key === "ArrowRight") return element.matches("[type=range]") || scrollsSideways(element);
  if (key === "ArrowUp" || key === "ArrowDown") return scrollsDown(element);
  if (key === " ") return element.matches(PRESSED_BY_SPACE) || scrollsDown(element);
  return false;
}

// A click on the background focuses <main>, which mustn't take keys away from the clicker.
const isPane = (element) => !element.matches("body, main") && /auto|scroll/.test(getComputedStyle(element).overflow);
const scrollsDown = (element) => isPane(element) && element.scrollHeight > element.clientHeight;
const scrollsSideways = (element) => isPane(element) && element.scrollWidth > element.clientWidth;

function showSetting() {
  try {
    checkbox.checked = localStorage.getItem(KEY) !== "off";
  } catch {
    // Storage is blocked, so the switch applies only to this page.
  }
}

if (checkbox) {
  showSetting();
  addEventListener("storage", showSetting);
  checkbox.addEventListener("change", () => localStorage.setItem(KEY, checkbox.checked ? "on" : "off"));
}
