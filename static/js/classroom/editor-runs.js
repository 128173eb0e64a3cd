// @ts-check
// Adding a run in the plan editor: from a list, or by pasting its address.

import { showStatus, UNREACHABLE } from "../lib/status.js";
import { find, mark, replace, requestEdit, text } from "./editor-text.js";

const LOOPBACK_HOSTS = ["localhost", "127.0.0.1", "[::1]"];
const picker = /** @type {HTMLDialogElement} */ (find("#run-picker"));
const address = /** @type {HTMLInputElement} */ (find("#run-address"));
const list = find("#run-list");
const problem = find("#run-problem");
/** @type {Record<string, string>} Where the chosen run goes. */
let destination = {};
let isAdding = false;

/** @param {string} message */
function showProblem(message) {
  problem.textContent = message;
  problem.hidden = !message;
}

/** @param {Record<string, string>} fields */
export async function chooseRun(fields) {
  destination = fields;
  address.value = "";
  showProblem("");
  picker.showModal();
  if (list.querySelector("button")) return;
  const response = await fetch(list.dataset.url ?? "").catch(/** @returns {null} */ () => null);
  const html = response?.ok ? await response.text() : "";
  // A Wi-Fi sign-in page can answer with status 200.
  if (html.includes("data-run=")) list.innerHTML = html;
  else showProblem(response?.status === 403 ? "Sign in on the Teach page in another tab first." : UNREACHABLE);
}

/** @param {string} run Its name in the list, or its address. */
async function add(run) {
  if (isAdding) return;
  isAdding = true;
  await requestEdit({ ...destination, run }, mark(), () => picker.close()).catch(({ message }) => showProblem(message));
  isAdding = false;
}

/** @param {string} pasted */
function mayBeRun(pasted) {
  const host = pasted.match(/^https?:\/\/(\[::1\]|[^/:\s]+)\S*$/)?.[1] ?? "";
  return [location.hostname, ...LOOPBACK_HOSTS].includes(host);
}

list.addEventListener("click", ({ target }) => {
  const run = /** @type {Element} */ (target).closest("button")?.dataset.run;
  if (run) add(run);
});
find("#run-form").addEventListener("submit", (event) => {
  event.preventDefault();
  add(address.value);
});
// The address is pasted as it is, and then converted. So Undo brings it back, for an author who wanted a link.
text.addEventListener("paste", (event) => {
  const run = event.clipboardData?.getData("text").trim() ?? "";
  if (event.defaultPrevented || !mayBeRun(run)) return;
  event.preventDefault();
  const start = text.selectionStart;
  replace(start, text.selectionEnd, run);
  requestEdit({ add: "address", run }, mark(start)).catch(({ message }) => showStatus(message));
});
