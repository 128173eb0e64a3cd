// Nobody can scroll a projector, and a speaker shouldn't have to, so a long screen shrinks until all of it is in view.

/** Keep an element's content from overflowing, by scaling the element's font size down as far as `smallestPercent`. */
export function keepFitted(element, smallestPercent = 40) {
  const overflows = () =>
    element.scrollHeight > element.clientHeight ||
    [...element.querySelectorAll(".slide-text :is(pre, table)")].some((block) => block.scrollWidth > block.clientWidth);
  // An open section, such as the show of hands, must stay large enough to use, so the element scrolls instead.
  const isExpanded = () => element.querySelector("details[open]:not([hidden])") !== null;

  function fit() {
    for (let percent = 100; percent >= smallestPercent; percent -= 4) {
      element.style.fontSize = `${percent}%`;
      if (isExpanded() || !overflows()) break;
    }
  }
  const main = element.closest("main"); // The element's neighbors can also change how much room it has.
  const attributeFilter = ["data-phase", "hidden", "open"];
  new MutationObserver(fit).observe(main, { subtree: true, childList: true, characterData: true, attributeFilter });
  new ResizeObserver(fit).observe(main, { box: "border-box" });
  document.fonts.addEventListener("loadingdone", fit);
}
