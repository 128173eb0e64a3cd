// The cursor and scroll positions in the plan editor. Saving loads a new page, so a plan reopens in this tab where
// its author left it.

const form = document.querySelector("#plan-form");
const text = document.querySelector("#plan");
const previewPane = document.querySelector(".editor-preview");
const syntaxHelp = previewPane.querySelector(".syntax");
const key = `queue-lab:place:${form.getAttribute("action")}`;
// On a slow connection, the author can start work before this script runs.
let hasStartedEditing = document.activeElement === text || text.value !== text.defaultValue;
let hasRestoredCursor = false;

/** Return whether the author has put the cursor somewhere in this plan. */
export const hasCursor = () => hasStartedEditing || hasRestoredCursor;

/** Remember the place for the next time that this tab opens the plan. */
export function storePlace() {
  const place = {
    hasCursor: hasCursor(),
    selection: [text.selectionStart, text.selectionEnd],
    isHelpOpen: syntaxHelp.open, // The help is above the preview, so it affects the preview's scroll position.
    textTop: text.scrollTop,
    previewTop: previewPane.scrollTop,
  };
  try {
    sessionStorage.setItem(key, JSON.stringify(place));
  } catch {
    // Storage is blocked or full, so the plan will open at its first line.
  }
}

function readStoredPlace() {
  try {
    return JSON.parse(sessionStorage.getItem(key));
  } catch {
    return null; // Storage is blocked.
  }
}

/** Return to the stored place, unless the author has already chosen another one. */
export async function restorePlace() {
  const place = readStoredPlace();
  if (!place || hasStartedEditing) return;
  hasRestoredCursor = place.hasCursor;
  text.setSelectionRange(...place.selection);
  syntaxHelp.open = place.isHelpOpen;
  await document.fonts.ready; // Lines wrap differently in the fallback fonts.
  if (hasStartedEditing) return;
  text.scrollTop = place.textTop;
  previewPane.scrollTop = place.previewTop;
}

text.addEventListener("focus", () => {
  hasStartedEditing = true;
});
addEventListener("pagehide", () => {
  // Space scrolls read-only text, so a save stores the place before it locks the text.
  if (!text.readOnly) storePlace();
});
