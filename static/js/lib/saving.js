// Sends the learner's progress to the server.

import { showStatus } from "./status.js";

const TIMEOUT_MS = 3_000;

/** Post to one of the progress endpoints. Rejects unless the server confirms that it saved the change. */
export async function postProgress(url, body) {
  const response = await fetch(url, {
    method: "POST",
    body,
    headers: { Accept: "application/json" },
    signal: AbortSignal.timeout(TIMEOUT_MS),
    keepalive: true, // The request may be sent while the page unloads.
  });
  if (!response.ok || !(await response.json()).saved) throw new Error("Progress was not saved");
}

/** Save that an exercise, a round or a review is solved, and tell the learner if that fails. Never rejects. */
export async function saveSolved(url) {
  try {
    await postProgress(url);
  } catch {
    showStatus("Couldn't save your progress.");
  }
}
