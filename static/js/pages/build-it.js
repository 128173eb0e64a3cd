// Build it: checks the learner's code in Pyodide, tells the story of a failure and plays it on the stage.

import { useStageBundle } from "../python/client.js";
import { followPlayback, renderStage, stopPlayback } from "../python/playback.js";
import { Workbench } from "../python/workbench.js";
import { go, isPlaying, setLoader } from "../stage/navigation.js";

const FILE = "checkout.py";
const FAULT_COUNTS = ["no faults", "one fault", "two faults"];

const byId = (id) => document.getElementById(id);
const page = byId("build-it");
const round = Number(page.dataset.round);
const editorText = page.querySelector("[data-area]");
const viewButton = (name) => page.querySelector(`[data-view="${name}"]`);
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");
const besideStage = matchMedia("(width >= 1000px)"); // The two-column layout in build-it.css.

let firstStep = 1; // Where "Watch it" starts.
let checked = { source: null, marks: [] }; // The code of the last check, and its faults and errors.

useStageBundle(page.dataset.stageBundle);
const workbench = new Workbench(page, {
  files: { [FILE]: editorText.defaultValue },
  storageKey: "build-it", // One draft for all rounds, so that the code carries over.
  resetMessage: round > 1 ? `This code passes round ${round - 1}, but not round ${round}.` : undefined,
  createJob,
  onProgress,
  showResult,
});

function createJob(texts) {
  stopPlayback();
  byId("result").hidden = true;
  byId("view-run").inert = true; // The worker is about to forget that run.
  return { source: texts[FILE], round, root: document.documentElement.dataset.root };
}

function onProgress([faults, done, total]) {
  const [progress, text] = byId("searching").children;
  Object.assign(progress, { max: total, value: done });
  text.textContent = `${done.toLocaleString("en")} of ${total.toLocaleString("en")} schedules with ${FAULT_COUNTS[faults]}`;
  byId("searching").hidden = false;
}

async function showResult({ verdict: report, steps, summary }, job) {
  byId("searching").hidden = true;
  byId("view-run").inert = false;
  viewButton("run").hidden = !steps;
  if (!steps && !byId("view-run").hidden) showView("guide");
  if (!report) return summary;

  showReport(report, steps);
  checked = { source: job.source, marks: report.marks };
  showMarks();
  firstStep = report.faults.length ? "fault" : 1;
  if (report.status === "passed") {
    savePass();
    showView("solution");
  }
  if (steps) {
    const plays = report.status === "failed" && report.faults.length && !reducedMotion.matches;
    await go(stageUrl(plays ? "step=fault&play=1" : "step=last"));
    if (report.status === "failed") showView("run"); // After a typo, the guide is more useful.
  }
  byId("result").scrollIntoView({ block: "nearest" });
  return { passed: `Round ${round} passed.`, failed: "The check found a failure.", error: "Your code has an error." }[
    report.status
  ];
}

function showReport({ status, headline, story, promise, notes, hint }, steps) {
  byId("result").dataset.status = status;
  byId("result").hidden = false;
  byId("headline").textContent = headline;
  byId("promise").textContent = promise;
  setText(byId("story"), story);
  byId("notes").replaceChildren(...notes.map((note) => setText(document.createElement("p"), note)));
  byId("watch").hidden = !steps || status === "passed";
  toggleHint(false);
  setText(byId("hint-text"), hint?.text ?? "");
  for (const link of page.querySelectorAll("[data-chapter]")) link.hidden = link.dataset.chapter !== hint?.chapter;
}

/** Mark the lines of the last check and scroll to them, unless the code has changed since. */
function showMarks() {
  if (editorText.value === checked.source) workbench.annotate(checked.marks);
}

/** Fill an element with text in which `code` is between backticks. The text is untrusted, so it is never parsed as HTML. */
function setText(element, text) {
  const code = (textContent) => Object.assign(document.createElement("code"), { textContent });
  element.replaceChildren(...text.split("`").map((part, index) => (index % 2 ? code(part) : part)));
  return element;
}

function toggleHint(isOpen) {
  byId("hint").hidden = !isOpen;
  byId("show-hint").ariaExpanded = String(isOpen);
  if (!isOpen) return;
  if (besideStage.matches) showMarks(); // The hint takes its height from the editor.
  byId("hint").scrollIntoView({ block: "nearest" });
}

/** Record this round and the earlier ones, whose faults it includes. */
async function savePass() {
  const chips = [...page.querySelectorAll("[data-solved-url]")].reverse();
  for (const chip of chips) chip.classList.add("passed");
  // One at a time, because a new learner gets their cookie from the first response. Saving is optional.
  for (const chip of chips) await fetch(chip.dataset.solvedUrl, { method: "POST", keepalive: true }).catch(() => {});
}

function showView(name) {
  if (name !== "run" && isPlaying()) byId("play").click();
  viewButton(name).hidden = false;
  for (const button of page.querySelectorAll("[data-view]")) {
    button.ariaPressed = String(button.dataset.view === name);
    byId(`view-${button.dataset.view}`).hidden = button.dataset.view !== name;
  }
}

/** Show a view and move there. On a narrow screen it is below the editor. */
function openView(name) {
  showView(name);
  byId(`view-${name}`).scrollIntoView({ block: "nearest" });
  byId(`view-${name}`).focus({ preventScroll: true });
}

const stageUrl = (query) => `${location.pathname}?round=${round}&${query}`;

for (const button of page.querySelectorAll("[data-view]")) {
  button.addEventListener("click", () => showView(button.dataset.view));
}
byId("show-hint").addEventListener("click", () => toggleHint(byId("hint").hidden));
byId("show-solution").addEventListener("click", (event) => {
  event.preventDefault();
  openView("solution");
});
byId("watch").addEventListener("click", async () => {
  await go(stageUrl(`step=${firstStep}&play=1`));
  openView("run");
});
page.querySelector("[data-download]").addEventListener("click", ({ currentTarget: link }) => {
  URL.revokeObjectURL(link.href);
  link.href = URL.createObjectURL(new Blob([editorText.value], { type: "text/x-python" }));
});

page.querySelector("[data-reset]").addEventListener("click", () => {
  byId("result").hidden = true; // It describes the code that has just been replaced.
});

if (location.hash === "#working-start") {
  history.replaceState(null, "", location.pathname + location.search); // Reloading must not replace the code again.
  workbench.reset();
}

setLoader(renderStage);
followPlayback();
