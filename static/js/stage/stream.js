// @ts-check
// Playback. htmx opens the stream and swaps in its steps, and this module tells the rest of the stage about them.
// It also resumes a stream that has gone silent, which htmx doesn't notice.

import { reportLostStream } from "../lib/status.js";
import { afterChange, beforeChange, go } from "./navigation.js";
import { find, listen, stage, urlOf } from "./page.js";
import * as rules from "./rules.js";
import { dispatch, getState, perform } from "./state.js";

/** @import { Performers, StreamEffect } from "./state.js" */

/** @typedef {{ config: { connectTimeout: number }, reader: ?ReadableStreamDefaultReader }} Connection */

/** @type {number} */
let silenceTimer;

/** @param {HTMLElement} target */
const isStream = (target) => target.id?.startsWith("stream-");

// A stream only needs to send the layout that is showing, unless the screen is one that can be turned.
listen(document, "htmx:config:request", ({ target, detail: { ctx } }) => {
  if (!isStream(target)) return;
  const isTall = getComputedStyle(find(".diagram .wide", stage()) ?? stage()).display === "none";
  const url = new URL(ctx.request.action, location.href);
  if (!matchMedia("(pointer: coarse)").matches) url.searchParams.set("layout", isTall ? "tall" : "wide");
  ctx.request.action = url.href;
  ctx.request.cache = "no-store"; // The browser's cache would hold back a new attempt behind one that got no answer.
});

/**
 * Look at the message to see whether it updates the stage. The event's target can't tell us, because a stream's last
 * message removes the element that received it.
 * @param {{ data: string }} message
 */
const updatesStage = ({ data }) => /hx-target="#(now|stage)"/.test(data);

listen(document, "htmx:sse:before:message", ({ detail }) => {
  if (updatesStage(detail.message)) beforeChange();
});

listen(document, "htmx:sse:after:message", ({ detail }) => {
  if (updatesStage(detail.message)) afterChange();
});

/** Pause a run whose stream is gone for good, so that the reader can press Play again. */
function pause() {
  const button = find("#play");
  go(urlOf(button), { quiet: true, source: button });
}

// htmx reconnects a stream that breaks, but not one that was refused.
listen(document, "htmx:error htmx:response:error", ({ target }) => {
  if (isStream(target)) pause();
});

listen(document, "htmx:before:request", ({ target }) => {
  if (isStream(target)) dispatch(rules.requestStream, target);
});

listen(document, "htmx:sse:after:connection htmx:sse:before:message", ({ target, detail }) => {
  if (target !== getState().stream?.element) return;
  dispatch(rules.hearStream, { connection: detail.connection, isStep: Boolean(detail.message?.data) });
});

// A run's last step removes its stream before "done" arrives. If it's still there, the stream has reached a size limit.
listen(document, "htmx:sse:close", ({ target, detail }) => {
  if (isStream(target) && target.isConnected && detail.reason === "message") pause();
});

listen(document, "visibilitychange", () => dispatch(rules.showTab));

const currentConnection = () => /** @type {?Connection} */ (getState().stream.connection);

/** @type {Performers<StreamEffect>} */
const performers = {
  /** @param {number} waitMs */
  watchStream(waitMs) {
    // An attempt to reconnect can go silent too, and htmx would wait a minute for it.
    if (currentConnection()) currentConnection().config.connectTimeout = waitMs;
    clearTimeout(silenceTimer);
    silenceTimer = setTimeout(() => {
      const isPlaying = getState().stream.element.isConnected;
      dispatch(rules.noteSilence, { isPlaying, isHidden: document.hidden });
    }, waitMs);
  },
  reportLostStream,
  // htmx treats this as a broken stream, and resumes after its last step. Without a reader, it's already trying to.
  reconnect: () => currentConnection().reader?.cancel(),
  requestAgain() {
    const { element } = getState().stream;
    element.dispatchEvent(new Event("htmx:abort"));
    htmx.ajax("GET", element.getAttribute("hx-sse:connect"), { source: element });
  },
};
perform(performers);
