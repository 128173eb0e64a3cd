// @ts-check
// The fields of a show of hands. A count is saved as it's typed, because the next thing the instructor touches is the
// clicker. So when a count turns out to be invalid, as 1500 does after 150, the part that was saved is taken back.

/** @typedef {{url: string, fields: FormData}} CountRequest */

/**
 * The text that was refused, by the ID of its field.
 * @type {Map<string, string>}
 */
const refused = new Map();

/**
 * @param {EventTarget | null} target
 * @returns {target is HTMLInputElement}
 */
function isCountField(target) {
  return target instanceof HTMLInputElement && target.matches("#class-hands [type=number]");
}

/**
 * Return a request for only this count. The others may be out of date, and could undo what was typed in another window.
 * @param {HTMLInputElement} field
 * @param {string} count
 * @returns {CountRequest}
 */
function buildRequest(field, count) {
  const form = /** @type {HTMLFormElement} */ (field.form);
  const fields = new FormData(form);
  for (const other of form.querySelectorAll("input")) {
    if (isCountField(other)) fields.delete(other.name);
  }
  fields.set(field.name, count);
  return { url: form.action, fields };
}

/** Mark the refused counts. Call this after each update from the server, which knows nothing about them. */
export function showRefusedCounts() {
  for (const field of document.querySelectorAll("input")) {
    if (!isCountField(field)) continue;
    const text = refused.get(field.id);
    const problem = /** @type {HTMLElement} */ (document.getElementById(`${field.id}-problem`));
    let message = "";
    if (text === undefined) {
      field.removeAttribute("aria-invalid");
    } else {
      if (text && field.value !== text) field.value = text;
      field.setAttribute("aria-invalid", "true");
      const limit = Number(field.max).toLocaleString("en-US");
      message = `Enter a whole number from 0 to ${limit}. The saved count is ${field.defaultValue || 0}.`;
    }
    if (problem.textContent !== message) problem.textContent = message;
  }
}

/**
 * Save counts as they are typed.
 * @param {(request: CountRequest) => void} save
 */
export function watchCounts(save) {
  /**
   * The count that each field had before the current edit, if that edit has saved anything.
   * @type {Map<string, string>}
   */
  const countsBeforeEdit = new Map();

  // An edit ends when the instructor leaves the field.
  document.addEventListener("focusout", () => countsBeforeEdit.clear());

  document.addEventListener("input", ({ target }) => {
    if (!isCountField(target)) return;
    const countBefore = countsBeforeEdit.get(target.id);
    if (target.validity.valid) {
      refused.delete(target.id);
      countsBeforeEdit.set(target.id, countBefore ?? target.defaultValue);
      save(buildRequest(target, target.value));
    } else {
      refused.set(target.id, target.value);
      if (countBefore !== undefined) save(buildRequest(target, countBefore));
    }
    showRefusedCounts();
  });

  // In Chromium, scrolling over a focused number field changes its value, unless the field is read-only.
  document.addEventListener("wheel", ({ target }) => {
    if (!isCountField(target)) return;
    const unlock = () => target.removeAttribute("readonly");
    target.readOnly = true;
    setTimeout(unlock);
    target.addEventListener("keydown", unlock, { once: true }); // A key can arrive before the timer fires.
  });
}
