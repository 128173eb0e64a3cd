// @ts-check
// Adding images in the plan editor: by pasting, by dropping, or with the button.

import { showStatus } from "../lib/status.js";
import { postFile, toMultipart } from "./requests.js";

/** @typedef {(start: number, end: number, replacement: string) => void} Replace Makes an edit that can be undone. */

const find = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const text = /** @type {HTMLTextAreaElement} */ (find("#plan"));
const picker = /** @type {HTMLInputElement} */ (find("#image-files"));
const problem = find("#image-problem");

/**
 * Send an image to the server, and resolve to its path. Rejects with a message for the author.
 * @param {File} file
 * @returns {Promise<string>}
 */
async function upload(file) {
  const { url = "", maxBytes, maxSize } = picker.dataset;
  if (file.size > Number(maxBytes)) throw new Error(`An image can be at most ${maxSize}`);
  const data = await postFile(url, toMultipart({ file }));
  if (!data.path) throw new Error(data.message);
  return data.path;
}

/** @param {string} source */
function decode(source) {
  try {
    return decodeURIComponent(source);
  } catch {
    return source;
  }
}

/**
 * Return where the text names a missing image that has this file name, last place first.
 * @param {string} name
 */
function findMissing(name) {
  const sources = [...document.querySelectorAll("#preview .missing-image")]
    .map((element) => element.getAttribute("data-source") ?? "")
    .filter((source) => decode(source).split("/").pop() === name);
  const places = [];
  for (const spelling of new Set([...sources, ...sources.map(decode)])) {
    for (let start = text.value.indexOf(spelling); start > 0; start = text.value.indexOf(spelling, start + 1)) {
      const end = start + spelling.length;
      const isWholePath = /(\]\(<?|src=["']?|\]: *)$/.test(text.value.slice(Math.max(start - 9, 0), start));
      if (isWholePath && /^[\s)>"']?$/.test(text.value.charAt(end))) places.push({ start, end });
    }
  }
  return places.sort((first, second) => second.start - first.start);
}

/**
 * Put an image in a paragraph of its own after the cursor's line, and select its alt text.
 * @param {string} alt
 * @param {string} path
 * @param {Replace} replace
 */
function insert(alt, path, replace) {
  const place = `${text.value}\n`.indexOf("\n", text.selectionEnd);
  const before = text.value.slice(0, place);
  const opening = `${"\n".repeat(2 - (before.slice(-2).match(/\n*$/)?.[0].length ?? 0))}![`;
  const ending = /^(\n\n|\n$)/.test(text.value.slice(place)) ? "" : "\n";
  replace(place, place, `${opening}${alt}](${path})${ending}`);
  text.setSelectionRange(place + opening.length, place + opening.length + alt.length);
}

/**
 * @param {File[]} files
 * @param {Replace} replace
 */
async function addImages(files, replace) {
  const failures = [];
  problem.hidden = true;
  for (const file of files) {
    showStatus(`Adding ${file.name}…`);
    try {
      const path = await upload(file);
      const places = findMissing(file.name);
      for (const { start, end } of places) replace(start, end, path);
      if (!places.length) insert(file.name.replace(/\.\w+$/, "").replace(/[^\p{L}\p{M}\p{N}]+/gu, " "), path, replace);
      showStatus(
        places.length ? `Added the missing ${file.name}.` : "Image added. Type what it shows, as its alt text.",
      );
    } catch (error) {
      failures.push(`${file.name} wasn't added. ${/** @type {Error} */ (error).message.replace(/\.$/, "")}.`);
      showStatus("");
    }
  }
  problem.hidden = !failures.length;
  problem.textContent = failures.join(" ");
}

/**
 * Start accepting images.
 * @param {Replace} replace
 * @param {() => void} placeCursor Gives the text a cursor if it has none yet.
 */
export function acceptImages(replace, placeCursor) {
  const add = (/** @type {FileList} */ files) => {
    placeCursor();
    addImages([...files], replace);
  };
  text.addEventListener("paste", (event) => {
    const data = event.clipboardData;
    // A word processor also copies a picture of the selected text. A file manager copies the file's name as plain text.
    const isText = data?.types.includes("text/html") && data.getData("text/plain").trim();
    if (!data?.files.length || isText) return;
    event.preventDefault();
    add(data.files);
  });
  // The whole page takes a drop, because a browser would otherwise leave it to show the file.
  document.addEventListener("dragover", (event) => {
    if (event.dataTransfer?.types.includes("Files")) event.preventDefault();
  });
  document.addEventListener("drop", (event) => {
    if (!event.dataTransfer?.files.length) return;
    event.preventDefault();
    add(event.dataTransfer.files);
  });
  find("#add-image").addEventListener("click", () => picker.click());
  picker.addEventListener("change", () => {
    if (picker.files) add(picker.files);
    picker.value = "";
  });
}
