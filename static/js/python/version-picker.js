// @ts-check
// A list of a file's earlier versions or passes, with a preview. The markup is in templates/exercises/.

/** @typedef {import("./versions.js").Version & {label?: string}} Version One with no `label` or `passed` is a numbered draft. */

/**
 * @param {Version} version
 * @param {number} number
 */
function describe({ text, at, label, passed }, number) {
  const lines = text.trimEnd().split("\n").length;
  const time = at && new Date(at).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" });
  const name = label ?? (passed ? `Passed ${passed}` : `Draft ${number}`);
  return [name, time, lines === 1 ? "1 line" : `${lines} lines`].filter(Boolean).join(" · ");
}

/**
 * Fill the picker, select the first version and focus the list.
 * @param {HTMLElement} picker
 * @param {Version[]} versions Drafts are newest first.
 * @param {(version: Version) => void} onChoose
 */
export function listVersions(picker, versions, onChoose) {
  const select = picker.querySelector("select");
  select.replaceChildren(...versions.map((version, index) => new Option(describe(version, versions.length - index))));
  function choose() {
    const version = versions[select.selectedIndex];
    picker.querySelector("pre").textContent = version.text;
    onChoose(version);
  }
  select.onchange = choose;
  choose();
  select.focus();
}
