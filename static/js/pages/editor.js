// Edit and run. The stage comes from the server until the learner runs their code, and from Pyodide after that.

import { fetchJson, useStageBundle } from "../python/client.js";
import { followPlayback, renderStage, stopPlayback } from "../python/playback.js";
import { Workbench } from "../python/workbench.js";
import { fetchStage, go, setLoader, stage } from "../stage/navigation.js";

const VIEW_FIELDS = ["step", "move", "to", "view", "play", "pace", "tab", "file"];
const MAX_OUTPUT_CHARS = 2_000;

const page = document.getElementById("editor-page");
const traceback = document.getElementById("traceback");
const names = [...page.querySelector("[data-file]").options].map((option) => option.value);
const sources = await fetchJson(`${location.pathname}/files.json`);

let recordedSettings = null; // The settings of the edited run, or null while the stage shows the original.
let requestedOriginal = null; // Set while a change of settings is running the code again.
let shownProgram = null;

useStageBundle(page.dataset.stageBundle);
const workbench = new Workbench(page, {
  files: Object.fromEntries(names.map((name) => [name, sources[name]])),
  storageKey: `edit/${page.dataset.chapter}`,
  createJob,
  showResult,
});

/** Return a query's scenario settings in a form that can be compared. */
function settingsOf(query) {
  const settings = new URLSearchParams(query);
  for (const name of VIEW_FIELDS) settings.delete(name);
  settings.sort();
  return settings.toString();
}

const fetchOriginal = (query) => fetchJson(`${location.pathname}/original.json?${settingsOf(query)}`);

async function createJob(texts) {
  stopPlayback();
  const files = Object.entries({ ...sources, ...texts }).map(([name, text]) => [`lessons/${name}`, text]);
  return {
    files: Object.fromEntries(files),
    original: requestedOriginal ?? (await fetchOriginal(location.search)),
    changed: names.filter((name) => texts[name] !== sources[name]).map((name) => `lessons/${name}`),
    root: document.documentElement.dataset.root,
  };
}

async function showResult(result, job) {
  recordedSettings = result.steps ? settingsOf(job.original.settings) : null;
  // Without steps there is no Output tab, so show whatever was printed here.
  const output = result.steps ? "" : result.output.slice(-MAX_OUTPUT_CHARS);
  traceback.textContent = output + (result.error ?? "");
  traceback.hidden = !traceback.textContent;
  traceback.scrollTop = traceback.scrollHeight;

  if (!requestedOriginal) {
    const url = new URL(location.href);
    url.searchParams.set("step", result.steps ? "last" : "1");
    url.searchParams.delete("play");
    await go(url);
  }
  if (!result.error) return `Finished in ${result.steps} steps.`;
  return result.line ? `Line ${result.line} of ${result.file.split("/").pop()}: ${result.summary}` : result.summary;
}

/** Return the stage's HTML for a URL, running the edited code again if the URL has different settings. */
async function loadStage(url) {
  stopPlayback();
  if (recordedSettings !== null && recordedSettings !== settingsOf(url.search)) {
    requestedOriginal = await fetchOriginal(url.search).catch(() => null);
    if (!requestedOriginal) return fetchStage(url); // The server's stage explains which setting is invalid.
    await workbench.run();
    requestedOriginal = null;
  }
  return recordedSettings === null ? fetchStage(url) : renderStage(url);
}

/** Scroll the editor to the scenario's function whenever a setting selects a different one. */
function onStageChange() {
  const program = stage().querySelector("[data-program]")?.dataset.program;
  if (program && program !== shownProgram) workbench.reveal(names[0], `def ${program}(`);
  shownProgram = program;
}

setLoader(loadStage);
followPlayback();
document.addEventListener("stage:change", onStageChange);
onStageChange();
