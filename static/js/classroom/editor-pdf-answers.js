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

/** Return the new number of an old page. Until that is answered, it's the number of the page beside it. */
function readPlace(/** @type {Element} */ pair) {
  return readChoice(pair) === "gone" ? GONE : find("[type=number]", pair).valueAsNumber;
}

/** Ask about each new page that is neither settled nor an old page's successor. */
function askAboutOtherPages() {
  const places = list("[data-old]").map(readPlace);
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
  askAboutOtherPages();
  countAnswers();
  dialog.showModal();
}

/** Return the fields that confirm the replacement. */
export function readAnswers() {
  const listPages = (/** @type {string} */ choice) =>
    list("[data-new]:enabled").flatMap((page) => (readChoice(page) === choice ? [page.dataset.new] : []));
  const places = list("[data-old]").map((pair) => `${pair.dataset.old}:${readPlace(pair)}`);
  return {
    new_pdf: find("#pdf-answers").dataset.newPdf,
    places: places.join(" "),
    show: listPages("show").join(" "),
    leave_out: listPages("leave-out").join(" "),
  };
}

/** Say why the server refused the answers. An empty message removes that. */
export function showRefusal(/** @type {string} */ message) {
  Object.assign(find("#pdf-refusal"), { textContent: message, hidden: !message });
}

dialog.addEventListener("input", (event) => {
  const input = /** @type {HTMLInputElement} */ (event.target);
  const pair = input.closest("[data-old]");
  if (pair && input.type === "number") {
    find("[value=page]", pair).checked = true;
    showSuccessor(pair, input.valueAsNumber);
  }
  if (pair) askAboutOtherPages();
  countAnswers();
  showRefusal("");
});

dialog.addEventListener("click", (event) => {
  if (event.target !== find("#pdf-show-rest")) return;
  for (const page of listUnanswered().filter((question) => question.dataset.new)) {
    find("[value=show]", page).checked = true;
  }
  countAnswers();
});
