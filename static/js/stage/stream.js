// @ts-check
// Playback. htmx opens the stream and swaps in its steps, and this module tells the rest of the stage about them.

import { afterChange, beforeChange, go } from "./navigation.js";
import { find, listen, stage, urlOf } from "./page.js";

/** @param {HTMLElement} target */
const isStream = (target) => target.id?.startsWith("stream-");

// A stream only needs to send the layout that is showing.
listen(document, "htmx:config:request", ({ target, detail: { ctx } }) => {
  if (!isStream(target)) return;
  const isTall = getComputedStyle(find(".diagram .wide", stage()) ?? stage()).display === "none";
  const url = new URL(ctx.request.action, location.href);
  url.searchParams.set("layout", isTall ? "tall" : "wide");
  ctx.request.action = url.href;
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

// htmx reconnects a stream that breaks, but not one that never opened. Pause, so that the reader can press Play again.
listen(document, "htmx:error htmx:response:error", ({ target }) => {
  if (!isStream(target)) return;
  const pause = find("#play");
  go(urlOf(pause), { quiet: true, source: pause });
});
