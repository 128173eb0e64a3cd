// @ts-check
// Keeps every step log on the page at its newest row, unless the reader has scrolled it up.
// Without a script, a reversed column does that (see .panel-log in stage.css). It isn't used otherwise, because Selenium
// takes the rows above the top of a reversed column for hidden, and reads no text from them.

const SLACK_PX = 2; // A zoomed page scrolls by fractions of a pixel.

/** A log's size, its scroll position and that of its end, as last measured, and whether it stays at that end. */
const UNMEASURED = { size: "", top: 0, end: 0, isFollowing: true };

/** @type {Map<Element, typeof UNMEASURED>} */
const logs = new Map();
const resizes = new ResizeObserver(followLogs);

function followLogs() {
  for (const [log, last] of logs) {
    if (log.clientHeight === 0) continue; // A hidden log can't be scrolled, so it waits until it's shown.
    const size = `${log.clientWidth}x${log.clientHeight}`;
    const end = log.scrollHeight - log.clientHeight;
    // The browser moves a log while it resizes it, so the position then says nothing about the reader.
    const isResized = size !== last.size;
    const isFollowing = isResized ? last.isFollowing : log.scrollTop >= Math.min(last.end, end) - SLACK_PX;
    if (isFollowing && (isResized || end !== last.end)) log.scrollTop = log.scrollHeight;
    logs.set(log, { size, top: log.scrollTop, end, isFollowing });
  }
}

/**
 * Safari lays out a changed stage in several passes. A log is taller in the first, which scrolls it up. Undo that.
 * After a change elsewhere, such as an announcement, it's the reader who has scrolled up.
 * @param {MutationRecord[]} changes
 */
function restorePositions(changes) {
  for (const [log, { top }] of logs) {
    const isChanged = changes.some(({ target }) => target.contains(log) || log.closest("#stage")?.contains(target));
    if (isChanged && log.scrollTop < top) log.scrollTop = top;
  }
}

/**
 * Bring the list of logs up to date with the page, and follow them.
 * @param {MutationRecord[]} changes
 */
function findLogs(changes) {
  const found = Array.from(document.querySelectorAll(".panel-log"));
  for (const panel of logs.keys()) {
    if (found.includes(panel)) continue;
    logs.delete(panel);
    panel.scrollTop = 0; // The tabs share one panel, and any other tab is read from its top.
  }
  resizes.disconnect();
  for (const log of found) {
    if (!logs.has(log)) logs.set(log, UNMEASURED);
    log.addEventListener("scroll", followLogs);
    for (const box of [log, ...Array.from(log.children)]) resizes.observe(box);
  }
  restorePositions(changes);
  followLogs();
}

/** Scroll each log, but not the page, to its newest row. A log that is hidden is scrolled as soon as it's shown. */
export function revealNewestLogRows() {
  for (const log of logs.keys()) logs.set(log, UNMEASURED);
  followLogs();
}

function takeOver() {
  // On a slow connection, the reader may have scrolled up already. A reversed column measures that from its end.
  const offsets = Array.from(document.querySelectorAll(".panel-log"), (log) => ({ log, offset: log.scrollTop }));
  document.documentElement.classList.add("follows-logs");
  new MutationObserver(findLogs).observe(document.body, { childList: true, subtree: true });
  findLogs([]);
  for (const { log, offset } of offsets) log.scrollTop += offset;
  followLogs();
  document.addEventListener("htmx:before:swap", followLogs); // The reader's latest scroll event may still be to come.
}

// Chromium restores a reloaded page's position until just after `load`, and scrolling a log before then makes it miss.
if (document.readyState === "complete") takeOver();
else addEventListener("load", () => setTimeout(takeOver));
