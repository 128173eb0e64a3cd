// The exercise page: checks the learner's code in the browser and reports solved exercises to the server.

import { save } from "../lib/saving.js";
import { fetchOk } from "../python/download.js";
import { Workbench } from "../python/workbench.js";

const MAX_OUTPUT_LINES = 500;

const root = document.querySelector("[data-exercise]");
const byId = (id) => document.getElementById(id);

/** Copying the solution from the page can change its white space. */
function isSampleSolution(source) {
  const squeeze = (code) => code?.replace(/\s/g, "");
  return squeeze(source) === squeeze(root.querySelector("[data-solution]")?.textContent);
}

async function downloadTests() {
  try {
    const response = await fetchOk(root.dataset.filesUrl);
    return await response.json();
  } catch (error) {
    throw new Error(`Couldn't download the tests (${error.message}). Check your connection and try again.`);
  }
}

/** Fill the `<pre>` in a section, or hide the section if there is no text. */
function showText(sectionId, text) {
  const allLines = (text ?? "").trimEnd().split("\n");
  const lines = allLines.slice(0, MAX_OUTPUT_LINES);
  const omitted = allLines.length - lines.length;
  if (omitted) lines.push(`… and ${omitted} more`);
  byId(sectionId).hidden = !text;
  byId(sectionId).querySelector("pre").textContent = lines.join("\n");
}

function showCounterexample({ steps, expected, got, output }) {
  const items = steps.map((step) => Object.assign(document.createElement("li"), { textContent: step }));
  byId("steps").replaceChildren(...items);
  byId("reproduction").hidden = steps.length === 0;
  byId("expected").textContent = expected;
  byId("got").textContent = got;
  showText("test-output", steps.length ? output : "");
}

function showPassedStages(titles) {
  const items = titles.map((title) => {
    const item = byId("passed-stage").content.cloneNode(true);
    item.querySelector("span").textContent = title;
    return item;
  });
  byId("passed-stages").replaceChildren(...items);
  byId("passed-stages").hidden = items.length === 0;
}

function showResult({ status, verdict, error, output }) {
  const hasSlept = status === "sleep";
  byId("no-results").hidden = Boolean(verdict || error || output || hasSlept);
  byId("slept").hidden = !hasSlept;
  byId("passed").hidden = !verdict?.solved;
  byId("failed").hidden = !verdict || verdict.solved;
  showPassedStages(verdict?.passed_stages ?? []);
  showText("error", error);
  showText("output", output);
  byId("results").scrollIntoView({ block: "nearest" });

  if (!verdict) return "Your code raised an error.";
  if (!verdict.solved) {
    showCounterexample(verdict);
    const failure = verdict.failed_stage ? `A test failed in ${verdict.failed_stage.toLowerCase()}` : "A test failed";
    byId("failure").textContent = failure;
    return `${failure}.`;
  }
  byId("test-count").textContent = verdict.test_count;
  byId("solved-badge").hidden = false;
  byId("explanation").open = true;
  save(root.dataset.solvedUrl);
  return `All ${verdict.test_count} tests passed.`;
}

if (root.dataset.checker) {
  const workbench = new Workbench(root, {
    createJob: async (source) => ({
      source,
      check: root.dataset.checker,
      files: await downloadTests(),
    }),
    showResult(result, { source }) {
      if (result.verdict?.solved) workbench.keepPass(source, isSampleSolution(source));
      return showResult(result);
    },
  });
}

// An exercise without code is graded by the server, which marks the page as solved.
if ("solved" in root.dataset) save(root.dataset.solvedUrl);
