// Moves between the pages of Build it without loading a new document, which would start Python again.
// Each page is rendered whole by the server, so reloading or opening its URL shows the same thing.

import { waitUntilSent } from "../lib/answers.js";
import { findWaiting } from "../lib/saving.js";
import { showStatus } from "../lib/status.js";

let current; // Aborted when the page on show is left.
let shownQueries = []; // The query strings that lead to that page.

const page = () => document.getElementById("build-it");

/**
 * Call `setUp(page, signal)` for this page and for each one that replaces it. The signal is aborted on leaving.
 * A page stays until the promise from `finishWork()` has settled.
 */
export function navigateInPlace(setUp, finishWork) {
  function enter() {
    current = new AbortController();
    shownQueries = [location.search, new URL(page().dataset.url, location.href).search];
    setUp(page(), current.signal);
  }

  /** Show the page at a URL, or the page that results from posting a `form` to it. */
  async function open(url, { isNewEntry, form }) {
    current.abort();
    shownQueries = [];
    const attempt = new AbortController();
    current = attempt;
    await finishWork();
    let next = await fetchPage(url, form).catch(() => null);
    if (!next && form && findWaiting(form.action)) {
      // The server is away. The browser's error page would say nothing about the answer, and would never send it.
      showStatus("Your answer is kept. The feedback appears once the server has saved it.");
      await waitUntilSent(form);
      showStatus("");
      next = await fetchPage(url, form).catch(() => null);
    }
    if (attempt.signal.aborted) return;
    if (isNewEntry) {
      // Plain /build leads to the first round that isn't passed, which may no longer be the one being left.
      if (!/[?&](round|review)=/.test(location.search)) history.replaceState(null, "", page().dataset.url);
      history.pushState(null, "", url);
    }
    // Let the browser or the server explain what went wrong.
    if (!next) return form ? form.submit() : location.reload();
    document.title = next.ownerDocument.title;
    page().replaceWith(next);
    if (!form) scrollTo({ top: 0, behavior: "instant" });
    next.querySelector(form ? "[autofocus]" : "nav [aria-current]").focus({ preventScroll: true });
    enter();
  }

  document.addEventListener("click", (event) => {
    const link = event.target.closest("#build-it a[href]:not([data-stage], [href^='#'])");
    if (link?.pathname !== location.pathname || link.origin !== location.origin) return;
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    open(link.href, { isNewEntry: true });
  });

  document.addEventListener("submit", (event) => {
    const form = event.target;
    if (!form.matches("#build-it form[method=post]")) return;
    event.preventDefault();
    const isLoading = shownQueries.length === 0;
    if (!isLoading) open(form.action, { isNewEntry: false, form });
  });

  addEventListener("popstate", () => {
    if (!shownQueries.includes(location.search)) open(location.href, { isNewEntry: false });
  });

  enter();
}

/**
 * Return the #build-it element of the page at a URL. Rejects if that page needs a different version of the Python code
 * than this one has loaded, which happens after a deploy.
 */
async function fetchPage(url, form) {
  const options = form ? { method: "POST", body: new URLSearchParams(new FormData(form)) } : {};
  const response = await fetch(url, options);
  const next = new DOMParser().parseFromString(await response.text(), "text/html").getElementById("build-it");
  if (next?.dataset.stageBundle !== page().dataset.stageBundle) throw new Error("The page can't be shown in place.");
  for (const fallback of next.querySelectorAll("noscript")) fallback.remove();
  return next;
}
