// @ts-check
// The answers in the dialog of "Replace the PDF". The server decides what they show: see slides/pdf_replacement.py.

const GONE = 0;
const dialog = /** @type {HTMLDialogElement} */ (document.querySelector("#pdf-questions"));
/** @type {(selector: string, parent?: Element) => HTMLInputElement} */
const find = (selector, parent = dialog) => /** @type {HTMLInputElement} */ (parent.querySelector(selector));
const list = (/** @type {string} */ selector) =>
  /** @type {HTMLFieldSetElement[]} */ ([...dialog.querySelectorAll(selector)]);
const readChoice = (/** @type {Element} */ question) => find(":checked", question)?.value;
const listUnanswered = () => list("fieldset:enabled").filter((question) => !readChoice(question));
const readNumber = (/** @type {Element} */ pair) => find("[type=number]", pair).valueAsNumber;
/** @type {(selector: string, choice: string) => HTMLFieldSetElement[]} */
const listAnswered = (selector, choice) => list(selector).filter((question) => readChoice(question) === choice);
let hasAnswered = false;

/** Ask about each new page that is neither settled nor beside an old page that may have become it. */
function askAboutOtherPages() {
  const places = list("[data-old]").flatMap((pair) => (readChoice(pair) === "gone" ? [] : [readNumber(pair)]));
  for (const page of list("[data-new]")) {
    const needsNoAnswer = "settled" in page.dataset || places.includes(Number(page.dataset.new));
    page.hidden = needsNoAnswer && readChoice(page) !== "leave-out"; // No other answer overrules that one.
    page.disabled = page.hidden;
  }
  find("#pdf-new-pages").hidden = !find("[data-new]:enabled");
}

function countAnswers() {
  const count = listUnanswered().length;
  const pages = count === 1 ? "1 page needs" : `${count} pages need`;
  find("#pdf-unanswered").textContent = count ? `${pages} an answer.` : "Every page has an answer.";
}

/** @type {(pair: Element, number: number) => void} */
function showSuccessor(pair, number) {
  const picture = find(`[data-new="${number}"] img`);
  if (!picture) return;
  find("[data-successor] img", pair).replaceWith(picture.cloneNode());
  find("[data-successor] span", pair).textContent = String(number);
}

/** Open the dialog with the questions that the server has rendered. */
export function ask(/** @type {string} */ html) {
  dialog.innerHTML = html;
  hasAnswered = false;
  askAboutOtherPages();
  countAnswers();
  dialog.showModal();
}

/** Return the fields that confirm the replacement. */
export function readAnswers() {
  const listPages = (/** @type {string} */ choice) =>
    listAnswered("[data-new]:enabled", choice).map((page) => page.dataset.new);
  // If an old page's successor is left out, its additions go where a gone page's do.
  const readPlace = (/** @type {Element} */ pair) => (readChoice(pair) === "page" ? readNumber(pair) : GONE);
  const places = list("[data-old]").map((pair) => `${pair.dataset.old}:${readPlace(pair)}`);
  return {
    new_pdf: find("#pdf-answers").dataset.newPdf,
    places: places.join(" "),
    show: listPages("show").join(" "),
    leave_out: [...listPages("leave-out"), ...listAnswered("[data-old]", "leave-out").map(readNumber)].join(" "),
  };
}

/**
 * Say why the server refused the answers, and go to the old page that it's about. An empty message removes that.
 * @param {string} message
 * @param {number | null} [oldPage]
 */
export function showRefusal(message, oldPage) {
  Object.assign(find("#pdf-refusal"), { textContent: message, hidden: !message });
  if (oldPage) find(`[data-old="${oldPage}"] :checked`).focus();
}

dialog.addEventListener("input", (event) => {
  const input = /** @type {HTMLInputElement} */ (event.target);
  const pair = input.closest("[data-old]");
  hasAnswered = true;
  if (pair && input.type === "number") {
    if (readChoice(pair) !== "leave-out") find("[value=page]", pair).checked = true;
    showSuccessor(pair, input.valueAsNumber);
  } else if (pair) {
    // An answer is about the page in the picture. A number that names no page would block Confirm.
    find("[type=number]", pair).value = find("[data-successor] span", pair).textContent ?? "";
  }
  if (pair) askAboutOtherPages();
  countAnswers();
  showRefusal("");
});

dialog.addEventListener("click", (event) => {
  if (event.target !== find("#pdf-show-rest")) return;
  hasAnswered = true;
  for (const page of listUnanswered().filter((question) => question.dataset.new)) {
    find("[value=show]", page).checked = true;
  }
  countAnswers();
});

// The dialog's "cancel" event won't do for Escape, because Chromium ignores a second refusal in a row.
document.addEventListener("keydown", (event) => {
  if (!dialog.open) return;
  const isInNumber = /** @type {Element} */ (event.target).matches("[type=number]");
  if (event.key === "Enter" && isInNumber) event.preventDefault();
  if (event.key !== "Escape" || !hasAnswered) return;
  event.preventDefault();
  if (confirm("Discard your answers, and keep the old PDF?")) dialog.close();
});
