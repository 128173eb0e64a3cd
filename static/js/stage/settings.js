// Keeps the settings form in step with the stage. An edit is a field whose value differs from the run on the stage.
// htmx's morph can't do this for us, because it keeps or overwrites a field depending on whether its markup changed.

/** Controls that stay within the run on the stage. Every other control chooses a run, and so discards the edits. */
const KEEPS_EDITS = ".playback, #tab-settings";

export const settingsForm = () => document.querySelector("#stage form.settings");
const fields = () => [...document.querySelectorAll("#stage [data-run-value]")];
const isEdited = (field) => field.value !== field.dataset.runValue;
const valuesByName = (fields) => new Map(fields.map((field) => [field.name, field.value]));

export const hasEdits = () => fields().some(isEdited);

/** Return the values that the learner gives up by using the control `source`, by field name. */
export function findDiscardedValues(source) {
  if (source?.closest(KEEPS_EDITS)) return new Map();
  return valuesByName(fields());
}

/**
 * Return a function that fills in the form after the stage has been updated.
 * It keeps every edit that isn't in `discarded`, which includes anything typed while the update was loading.
 */
export function rememberEdits(discarded) {
  const action = settingsForm()?.action;
  const isKept = (field) => (discarded.has(field.name) ? field.value !== discarded.get(field.name) : isEdited(field));
  const edits = valuesByName(fields().filter(isKept));
  return () => {
    const form = settingsForm();
    if (!form) return;
    const isNewForm = form.action !== action;
    if (isNewForm) {
      edits.clear();
      form.closest(".panel")?.scrollTo(0, 0); // All the tabs share one panel, and so its scroll position.
    }
    for (const field of fields()) fill(field, edits.get(field.name));
    enablePlayIfEdited();
  };
}

/** Set a field to an edit, or to the value that the server sent if there is no edit or its menu no longer offers it. */
function fill(field, edit) {
  if (field.matches("select")) {
    const edited = [...field.options].find((option) => option.value === edit);
    field.value = (edited ?? field.querySelector("[selected]")).value;
  } else {
    field.value = edit ?? field.defaultValue;
  }
}

/** Play is disabled in a run that has only one step, but the edited run may have more. */
function enablePlayIfEdited() {
  if (hasEdits()) document.getElementById("play").removeAttribute("aria-disabled");
}

document.addEventListener("input", enablePlayIfEdited);
