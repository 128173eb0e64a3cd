// Build it: the rounds, in which learners write the code, and the reviews, in which they judge a change to it.

import { setUpChecker } from "../build-it/checker.js";
import { navigateInPlace } from "../build-it/navigation.js";
import { byId, openView, showView } from "../build-it/panels.js";
import { setUpReview } from "../build-it/review.js";
import { saveAnswers } from "../lib/answers.js";
import { findWaiting, flush, save } from "../lib/saving.js";
import { useStageBundle } from "../python/client.js";

const findChips = (page) => [...page.querySelector("nav").querySelectorAll("[data-solved-url]")];

/**
 * Mark this round or review as passed in the navigation, and save that. Passing a round also passes the earlier ones,
 * because it has all of their faults.
 */
function savePass(page) {
  for (const chip of findChips(page).reverse()) {
    chip.classList.add("passed");
    save(chip.dataset.solvedUrl);
  }
}

function setUpRound(page, signal) {
  const round = Number(page.dataset.round);
  const workbench = setUpChecker(page, {
    signal,
    resetMessage: round > 1 ? `The starting code passes round ${round - 1}, but not round ${round}.` : undefined,
    findLastTicked: () => [...page.querySelectorAll("nav .chip")].findLastIndex((chip) => chip.matches(".passed")) + 1,
    onReport({ status, published }, source) {
      if (status !== "passed") return;
      workbench.keepPass(source, Boolean(published));
      savePass(page);
      showView("solution");
    },
  });

  byId("show-solution").addEventListener("click", (event) => {
    event.preventDefault();
    openView("solution");
  });

  // A link to #working-start offers to restore the round's starting code. It asks first, because anyone can send the
  // learner such a link.
  function offerWorkingStart() {
    if (location.hash !== "#working-start") return;
    history.replaceState(null, "", page.dataset.url);
    workbench.offerReset();
  }
  addEventListener("hashchange", offerWorkingStart, { signal });
  offerWorkingStart();
}

function setUpPage(page, signal) {
  for (const chip of findChips(page)) {
    if (findWaiting(chip.dataset.solvedUrl)) chip.classList.add("passed");
  }
  if (page.dataset.review) setUpReview(page, signal, () => savePass(page));
  else setUpRound(page, signal);
}

useStageBundle(byId("build-it").dataset.stageBundle);
saveAnswers();
navigateInPlace(setUpPage, flush);
