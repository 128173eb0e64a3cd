// The plan editor's draft: unsaved text, with the `version` of the plan that it was edited from.
//
// The draft is part of the page's history entry, so it comes back with Back, with a reopened tab and after a crash.
// Browsers can restore a form by themselves, but they put the old text next to the newest `version`, and saving that
// would overwrite the newer plan without a warning. The editor stops them with autocomplete="off".

// Safari 16 refuses more than 100 changes to the history in 30 seconds.
const STORE_DELAY_MS = 400;

const form = document.querySelector("#plan-form");
const text = document.querySelector("#plan");
let version = form.dataset.editedVersion;
let timer = null;

/** Store the text as the draft. `wasAsked` says that the browser is asking the author whether to leave the page. */
export function storeDraft({ wasAsked }) {
  cancelTimer();
  const planDraft = { text: text.value, version, wasAsked };
  // The response to a POST can't be loaded again, so the entry gets a URL that can.
  history.replaceState({ planDraft }, "", form.dataset.editorUrl);
}

function cancelTimer() {
  clearTimeout(timer);
  timer = null;
}

/** Store the text as the draft after a short delay. */
export function storeDraftSoon() {
  timer ??= setTimeout(() => storeDraft({ wasAsked: false }), STORE_DELAY_MS);
}

/** Forget the draft, and make this history entry lead to `url`. */
export function discardDraft(url) {
  cancelTimer();
  history.replaceState(null, "", url);
}

/** Put this history entry's draft in the editor. A reload that the author confirmed discards the draft instead. */
export function restoreDraft() {
  const draft = history.state?.planDraft;
  if (!draft) return;
  document.documentElement.classList.remove("awaiting-draft");
  const isReload = performance.getEntriesByType("navigation")[0]?.type === "reload";
  const hasConfirmedReload = isReload && draft.wasAsked;
  if (hasConfirmedReload || draft.text === text.value) return discardDraft(location.href);
  text.value = draft.text;
  version = draft.version;
  // Delete has a form of its own, and it mustn't remove a newer version either.
  for (const field of document.getElementsByName("version")) field.value = version;
}

addEventListener("pagehide", () => {
  if (timer) storeDraft({ wasAsked: false }); // The author kept typing while the next page loaded.

  // WebKit resets a form with autocomplete="off" when Back brings its page out of the cache, so the default must be the
  // current text. Unedited text is left alone, because setting its default would move the cursor.
  if (text.value !== text.defaultValue) text.defaultValue = text.value;
});
