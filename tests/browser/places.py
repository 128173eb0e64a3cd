"""What of a page is where, as functions for the browser."""

# The texts of those whose middle is cut off, or lies below something else.
COVERED = """all => all.filter(one => {
  const { left, top, width, height } = one.getBoundingClientRect();
  return !one.contains(document.elementFromPoint(left + width / 2, top + height / 2));
}).map(one => one.textContent)"""

# Whether its first letters are in the window, and below nothing else.
BEGINS_IN_VIEW = """one => {
  const { left, top } = one.getClientRects()[0];
  return one.contains(document.elementFromPoint(left + 5, top + 5));
}"""

# Each layout shift that Chromium counts, of any element: those soon after a press, too, which its score leaves out.
SHIFTS = """() => {
  window.shifts = [];
  new PerformanceObserver((list) => {
    for (const { sources } of list.getEntries()) {
      shifts.push([location.search.slice(-50), ...sources.map(({ node, previousRect: was, currentRect: is }) => {
        const name = node?.id || node?.classList?.value || node?.textContent.slice(0, 30);
        return `${name} by ${Math.round(is.x - was.x)}, ${Math.round(is.y - was.y)}`;
      })].join("; "));
    }
  }).observe({ type: "layout-shift" });
}"""
# Until what glides is in its place, and is drawn there
ARRIVED = """async () => {
  await Promise.allSettled(document.getAnimations().map((move) => move.finished));
  for (const _ of [1, 2]) await new Promise(requestAnimationFrame);
}"""
