// @ts-check
// Downloading the text in the plan editor, saved or not.

import { saveFile } from "../lib/save-file.js";
import { showStatus } from "../lib/status.js";
import { readTitle } from "./plan-drafts.js";
import { toMultipart } from "./requests.js";

const MAX_NAME_LENGTH = 60;
const ANSWER_TIMEOUT_MS = 5_000;

/**
 * Resolve to a zip of the plan and its images, or to null if it has none.
 * @param {string} text
 * @param {string} url
 */
async function fetchZip(text, url) {
  const request = new AbortController();
  const timer = setTimeout(() => request.abort(), ANSWER_TIMEOUT_MS);
  try {
    const response = await fetch(url, { method: "POST", body: toMultipart({ plan: text }), signal: request.signal });
    clearTimeout(timer); // A large zip may take much longer to arrive.
    // A Wi-Fi sign-in page can answer with status 200, but sends no file.
    if (!response.ok || !response.headers.has("Content-Disposition")) throw new Error(response.statusText);
    return response.headers.get("Content-Type") === "application/zip" ? await response.blob() : null;
  } catch {
    showStatus("The server didn't send the images, so this download has only the text.");
    return null;
  }
}

/**
 * Save a plan as a file. Only a zip is made by the server, so the text can be rescued when the server is down.
 * @param {string} text
 * @param {string} url Where the server makes a zip.
 */
export async function download(text, url) {
  const zip = await fetchZip(text, url);
  const words = readTitle(text)
    .toLowerCase()
    .match(/[\p{L}\p{M}\p{N}]+/gu);
  const stem = [...(words?.join("-") ?? "plan")].slice(0, MAX_NAME_LENGTH).join("");
  saveFile(`${stem}.${zip ? "zip" : "md"}`, zip ?? new Blob([text], { type: "text/markdown" }));
}
