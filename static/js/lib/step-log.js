// Brings a step log back to its newest row after the reader has scrolled it. Once there, the log follows new rows by
// itself, because it is a reversed column (see .panel-log in stage.css).

function scrollToEnd(log) {
  log.scrollTop = 0; // A reversed column measures its position from the end.
}

const isShown = (log) => log.clientHeight > 0;

// A hidden log can't be scrolled, and it reappears at its old position. This observer scrolls it once it is shown.
const hiddenLogs = new ResizeObserver((entries) => {
  for (const { target: log } of entries) {
    if (!isShown(log)) continue;
    hiddenLogs.unobserve(log);
    scrollToEnd(log);
  }
});

/** Scroll each log, but not the page, to its newest row. A log that is hidden is scrolled as soon as it's shown. */
export function revealNewestLogRows() {
  hiddenLogs.disconnect(); // A log that was waiting may have been removed since.
  for (const log of document.querySelectorAll(".panel-log")) {
    if (isShown(log)) scrollToEnd(log);
    else hiddenLogs.observe(log);
  }
}
