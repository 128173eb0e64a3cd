// Makes quick input count. A link's URL describes the whole stage, so it goes stale as soon as another link is
// pressed. A press therefore waits for the stage to load, and then follows the link that now has the same name.
// If there is no such link, it does nothing. The second click of a double-click is another press of the first link,
// whatever is under the pointer by then.

import { stage, whenLoaded } from "./navigation.js";

const CONTROLS = ":is(.scene, #stage) :is(a, button, summary)";

/** The learner's latest input, if it was on a control: the control, where it was, and how to press it again. */
let latest = null;

/** Return the learner's last control, unless they have since scrolled, typed, gone back or clicked elsewhere. */
export const lastControl = () => latest?.control;

/** Return what identifies a link across updates. That's its label, unless it has a `data-name`. */
const nameOf = (link) => link.dataset.name ?? link.getAttribute("aria-label") ?? link.textContent.trim();
const isSelected = (link) => link.hasAttribute("aria-current");

/** Press a link. Once the stage has loaded, the async function `follow` is called with the up-to-date link. */
export function press(link, follow) {
  const name = nameOf(link);
  const wasSelected = isSelected(link);
  const scope = link.closest("#stage, .scene") ?? stage();

  function findLink() {
    const links = [link, ...scope.querySelectorAll("a")];
    const live = links.filter((one) => one.isConnected && one.matches("[href]:not(.current > .still a)"));
    return live.find((one) => nameOf(one) === name);
  }

  async function takeTurn() {
    link.classList.remove("pressed");
    const found = findLink();
    if (!found) return;
    // An earlier press has already made this choice. Making it again would restart its run, or close its tab.
    if (isSelected(found) && !wasSelected) return;
    found.classList.add("pressed");
    await follow(found);
    found.classList.remove("pressed");
  }

  latest = { control: link, box: link.getBoundingClientRect(), repeat: wasSelected ? null : takeTurn };
  link.classList.add("pressed");
  whenLoaded(takeTurn);
}

/** A touch screen counts quick taps on two neighboring controls as a double-click, so this checks the place too. */
function isSecondClick({ detail, clientX, clientY }) {
  if (detail < 2 || !latest) return false;
  const { left, right, top, bottom } = latest.box;
  return clientX >= left && clientX <= right && clientY >= top && clientY <= bottom;
}

function noteClick(event) {
  if (isSecondClick(event)) {
    event.preventDefault();
    event.stopPropagation();
    if (latest.repeat) whenLoaded(latest.repeat);
    return;
  }
  const control = event.target.closest(CONTROLS);
  latest = control ? { control, box: control.getBoundingClientRect() } : null;
}

function forgetControl() {
  latest = null;
}

addEventListener("click", noteClick, { capture: true });

// The second click would also move the focus, and select any text that has come under the pointer.
addEventListener("mousedown", (event) => {
  if (isSecondClick(event)) event.preventDefault();
});

// A browser fires pointercancel when a touch turns into a scroll.
for (const type of ["keydown", "wheel", "pointercancel", "popstate"]) {
  addEventListener(type, forgetControl, { capture: true, passive: true });
}
