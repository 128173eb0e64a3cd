// Deletes the learner's code along with their progress. The code is in the browser, where the server can't reach it.

import { deleteDrafts } from "../python/draft.js";

const form = document.getElementById("delete-progress");

// Don't leave this to the page that follows: a link or the Back button could open that page without a confirmation.
form.addEventListener("submit", () => {
  deleteDrafts();
  form.elements.code.value = "deleted";
});
