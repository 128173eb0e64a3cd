// @ts-check
// Adding images in the plan editor: by pasting, by dropping, or with the button.

import { showStatus } from "../lib/status.js";
import { find, mark, requestEdit, text } from "./editor-text.js";
import { postFile, toMultipart } from "./requests.js";

const SCREENSHOT_NAME = "image.png"; // Browsers give this name to any picture on the clipboard.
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

/**
 * @param {File[]} files
 * @param {boolean} arePasted
 */
async function addImages(files, arePasted) {
  const failures = [];
  let place = mark();
  problem.hidden = true;
  for (const file of files) {
    showStatus(`Adding ${file.name}…`);
    try {
      const path = await upload(file);
      const add = arePasted && file.name === SCREENSHOT_NAME ? "screenshot" : "image";
      place = await requestEdit({ add, name: file.name, path }, place, () => showStatus(`Added ${file.name}.`));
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
 * @param {() => void} placeCursor Gives the text a cursor if it has none yet.
 */
export function acceptImages(placeCursor) {
  const add = (/** @type {FileList} */ files, arePasted = false) => {
    placeCursor();
    addImages([...files], arePasted);
  };
  text.addEventListener("paste", (event) => {
    const data = event.clipboardData;
    // A word processor also copies a picture of the selected text. A file manager copies the file's name as plain text.
    const isText = data?.types.includes("text/html") && data.getData("text/plain").trim();
    if (!data?.files.length || isText) return;
    event.preventDefault();
    add(data.files, true);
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
