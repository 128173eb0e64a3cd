// Deletes the learner's code along with their progress. The code is in the browser, where the server can't reach it.

import { deleteDrafts } from "../python/draft.js";

// Don't leave this to the page that follows: a link or the Back button could open that page without a confirmation.
document.getElementById("delete-progress").addEventListener("submit", deleteDrafts);
