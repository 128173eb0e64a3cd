// Nobody can scroll a projector, and a speaker shouldn't have to, so a long screen shrinks until all of it is in view.

// The projector tries these layouts in turn, each down to a smallest font size in percent. See projector.css.
const LAYOUTS = [
  ["", 52],
  ["wrapped", 48],
  ["two-columns", 40],
  ["three-columns", 40],
];
const SCROLLING_PERCENT = 52; // A slide that has to scroll anyway may as well be readable.

/**
 * Keep an element's content from overflowing, by scaling the element's font size down as far as `smallestPercent`.
 * What still doesn't fit scrolls, and the element has `data-more` until it's scrolled to its end.
 */
export function keepFitted(element, smallestPercent = 40) {
  const overflows = () =>
    element.scrollHeight > element.clientHeight ||
    [...element.querySelectorAll(".slide-text :is(pre, table)")].some((block) => block.scrollWidth > block.clientWidth);
  // An open section, such as the show of hands, must stay large enough to use, so the element scrolls instead.
  const isExpanded = () => element.querySelector("details[open]:not([hidden], .slide-text *)") !== null;
  const showMore = () =>
    element.toggleAttribute("data-more", element.scrollHeight - element.scrollTop > element.clientHeight + 1);
  let place;

  function shrink(layout, lastPercent) {
    element.dataset.fit = layout;
    for (let percent = 100; percent >= lastPercent; percent -= 4) {
      element.style.fontSize = `${percent}%`;
      element.style.setProperty("--image-scale", percent / 100); // Images shrink faster than text.
      if (isExpanded() || !overflows()) return true;
    }
    return false;
  }

  function fit() {
    const isProjectedSlide = element === main && element.querySelector(".slide-text:not(.run-text)");
    if (!isProjectedSlide) shrink("", smallestPercent);
    else if (!LAYOUTS.some(([layout, percent]) => shrink(layout, percent))) shrink("wrapped", SCROLLING_PERCENT);
    const shown = element.querySelector("#class-screen")?.dataset.place;
    if (shown !== place) element.scrollTop = 0;
    place = shown;
    showMore();
  }
  const main = element.closest("main"); // The element's neighbors can also change how much room it has.
  const attributeFilter = ["data-phase", "hidden", "open", "src"];
  new MutationObserver(fit).observe(main, { subtree: true, childList: true, characterData: true, attributeFilter });
  new ResizeObserver(fit).observe(main, { box: "border-box" });
  document.fonts.addEventListener("loadingdone", fit);
  for (const type of ["load", "error"]) main.addEventListener(type, fit, { capture: true }); // From images.
  element.addEventListener("scroll", showMore);
}
