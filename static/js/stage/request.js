// A slow request looks the same as a lost one. So a press sends another copy of it, and the first answer wins.

const STALLED_MS = 3_000;

/**
 * Request a URL with the async function `load`.
 * The result's `response` resolves to the first answer, or rejects once every copy has failed.
 * If a copy fails while another is still unanswered, `onCopyError` is called with the error.
 */
export function startRequest(url, load, onCopyError) {
  let unanswered = 0;
  let sentAtMs;
  let settle;
  const response = new Promise((resolve, reject) => {
    settle = { resolve, reject };
  });

  async function send(options) {
    unanswered += 1;
    sentAtMs = performance.now();
    try {
      settle.resolve(await load(url, options));
    } catch (error) {
      unanswered -= 1;
      if (unanswered === 0) settle.reject(error);
      else onCopyError(error);
    }
  }

  function resendIfStalled() {
    // The wait doubles with each unanswered copy, because a whole class may be waiting for a busy server.
    const waitMs = STALLED_MS * 2 ** (unanswered - 1);
    // The browser's cache would hold back the copy until the first request was answered.
    if (performance.now() - sentAtMs > waitMs) send({ cache: "no-store" });
  }

  send();
  return { url, response, resendIfStalled };
}

/** Return whether two URLs ask for the same thing, in any order of parameters. The second may be missing. */
export function isSameUrl(url, other) {
  const queryOf = ({ searchParams }) => JSON.stringify([...searchParams].sort());
  return url.pathname === other?.pathname && queryOf(url) === queryOf(other);
}
