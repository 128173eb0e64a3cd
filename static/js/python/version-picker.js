// @ts-check
// The list of a file's earlier versions, with a preview. The markup is in templates/exercises/_workbench.html.

/** @typedef {import("./versions.js").Version} Version */

/**
 * @param {Version} version
 * @param {number} number
 */
function describe({ text, at }, number) {
  const lines = text.trimEnd().split("\n").length;
  const time = at && new Date(at).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" });
  return [`Draft ${number}`, time, lines === 1 ? "1 line" : `${lines} lines`].filter(Boolean).join(" · ");
}

/**
 * Fill the picker, select the newest version and focus the list.
 * @param {HTMLElement} picker
 * @param {Version[]} versions Newest first.
 * @param {(text: string) => void} onChoose
 */
export function listVersions(picker, versions, onChoose) {
  const select = picker.querySelector("select");
  select.replaceChildren(...versions.map((version, index) => new Option(describe(version, versions.length - index))));
  function choose() {
    const { text } = versions[select.selectedIndex];
    picker.querySelector("pre").textContent = text;
    onChoose(text);
  }
  select.onchange = choose;
  choose();
  select.focus();
}
