// Checks the code on a Build it page in Pyodide, tells the story of a failure and plays it on the stage.

import { announce } from "../lib/announcer.js";
import { connectStage, stopPlayback } from "../python/playback.js";
import { Workbench } from "../python/workbench.js";
import { go, revealRun } from "../stage/navigation.js";
import {
  byId,
  hideReport,
  openView,
  showProgress,
  showReport,
  showView,
  toggleHint,
  viewButton,
  viewButtons,
} from "./panels.js";

const STATUS_MESSAGES = new Map([
  ["passed", "The check passed."],
  ["failed", "The check found a failure."],
  ["error", "The code has an error."],
]);

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/**
 * Set up a page's editor and checks, and return its Workbench. `onReport(report, source)` is called after each check.
 * The other options are the Workbench's.
 */
export function setUpChecker(page, { onReport, ...options }) {
  let firstStep = 1; // The step at which the "Watch it" button starts playing the run.

  const workbench = new Workbench(page, { ...options, createJob, showResult, onProgress });
  const showStep = (query, goOptions) => go(`${page.dataset.url}&${query}`, goOptions);
  // After a review is answered, the checker runs the change as proof. The learner is reading the explanation at that
  // point, so the run doesn't play and the page doesn't scroll.
  const isProof = () => page.dataset.phase === "answered";

  function createJob(source) {
    stopPlayback();
    hideReport();
    byId("view-run").inert = true; // The worker is about to forget the run on the stage, so its links would fail.
    return { source, round: Number(page.dataset.round) };
  }

  function onProgress(progress) {
    const isFirst = byId("searching").hidden;
    showProgress(progress);
    // Scroll only once, so that the learner can read something else during the wait.
    if (isFirst && !isProof()) byId("searching").scrollIntoView({ block: "nearest" });
  }

  async function showResult({ verdict: report, steps, summary }, { source }) {
    byId("searching").hidden = true;
    byId("view-run").inert = false;
    viewButton("run").hidden = !steps;
    if (!steps && !byId("view-run").hidden) showView("guide");
    if (!report) return summary;

    showReport(report, steps);
    firstStep = report.faults.length ? "fault" : 1;
    onReport(report, source);
    workbench.annotate(report.marks);
    if (steps) {
      const failedAfterFault = report.status === "failed" && report.faults.length > 0;
      const plays = failedAfterFault && !isProof() && !reducedMotion.matches;
      await showStep(plays ? "step=fault&play=1" : "step=last", { quiet: true });
      if (options.signal.aborted) return;
      // If the code has an error, such as a typo, the guide stays open, because it helps more than the run does.
      if (report.status === "failed") showView("run");
    }
    announce(isProof() ? `The proof: ${report.headline}` : report.headline);
    if (!isProof()) byId("result").scrollIntoView({ block: "nearest" });
    return STATUS_MESSAGES.get(report.status);
  }

  connectStage(page.dataset.url, options.signal);
  for (const button of viewButtons()) button.addEventListener("click", () => showView(button.dataset.view));
  byId("show-hint").addEventListener("click", () => {
    toggleHint(byId("hint").hidden);
    if (byId("hint").hidden) return;
    byId("hint").scrollIntoView({ block: "nearest" });
    announce(byId("hint-text").textContent);
  });
  byId("watch").addEventListener("click", async () => {
    await showStep(`step=${firstStep}&play=1`);
    openView("run");
    revealRun();
  });
  page.addEventListener("workbench:replace", hideReport); // The report is about the code that has just been replaced.
  return workbench;
}
