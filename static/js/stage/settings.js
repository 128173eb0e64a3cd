// Keeps the settings form in step with the stage. An edit is a field whose value differs from the run on the stage.
// htmx's morph keeps what is in a field unless its markup changes. That is enough for a stream, which never changes the
// form, but after any other update the fields have to be filled in again.

import { revealEdit, rewindPanel } from "./viewport.js";

/** Controls that stay within the run on the stage. After any other control, the form shows the run that arrives. */
const KEEPS_EDITS = ".playback, #tab-settings";

export const settingsForm = () => document.querySelector("#stage form.settings");
const fields = () => [...document.querySelectorAll("#stage [data-run-value]")];

const isEdited = (field) => field.value !== field.dataset.runValue;
export const hasEdits = () => fields().some(isEdited);

/**
 * Return each field's baseline, by name. A value survives an update only if it differs from its baseline.
 * Unless the control `source` keeps edits, only what is typed while the update loads will differ.
 */
export function readBaseline(source) {
  const keepsEdits = source?.closest(KEEPS_EDITS);
  return new Map(fields().map((field) => [field.name, keepsEdits ? field.dataset.runValue : field.value]));
}

/** Return a function that fills in the form after an update, keeping the values that now differ from `baseline`. */
export function rememberEdits(baseline) {
  const action = settingsForm()?.action;
  const edited = fields().filter((field) => field.value !== baseline.get(field.name));
  const edits = new Map(edited.map((field) => [field.name, field.value]));
  return () => {
    const form = settingsForm();
    if (!form) return;
    const isNewForm = form.action !== action;
    if (isNewForm) {
      edits.clear();
      rewindPanel(); // All the tabs share one panel, and so its scroll position.
    }
    for (const field of fields()) fill(field, edits.get(field.name));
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

/** Play's label as the server sent it, while edits replace it. */
let labelWithoutEdits = [];

/** Make Play say that it starts over, for as long as it would run the edits. A morph removes the label and its mark. */
export function labelPlay() {
  const play = document.querySelector("#play[data-name=play]");
  if (!play || hasEdits() === play.hasAttribute("data-runs-edits")) return;
  if (play.toggleAttribute("data-runs-edits")) {
    labelWithoutEdits = [...play.childNodes];
    const label = Object.assign(document.createElement("span"), { className: "long-label" });
    label.textContent = "Play from start";
    play.replaceChildren(label);
  } else {
    play.replaceChildren(...labelWithoutEdits);
  }
}

/** Mark each edit, so that nobody takes the run on the stage for its result, and let Play run it. */
function showEdits() {
  for (const field of fields()) {
    // Hiding the mark wouldn't do, because hidden text still counts in the field's accessible description.
    document.getElementById(`${field.id}-mark`).textContent = isEdited(field) ? "Not run yet" : "";
  }
  // Play is disabled in a run that has only one step, but the edited run may have more.
  if (hasEdits()) document.getElementById("play").removeAttribute("aria-disabled");
  labelPlay();
}

document.addEventListener("input", ({ target }) => {
  const wasMarked = document.getElementById(`${target.id}-mark`)?.textContent;
  showEdits();
  // Scrolling at every key would fight a phone, which keeps the field above its keyboard.
  if (wasMarked === "" && isEdited(target)) revealEdit(target);
});
document.addEventListener("stage:change", showEdits); // Every morph of the form empties the marks.
showEdits(); // A page can open with a value that the server has refused.
