// Starting a class opens the projector in a new window, and turns this one into the speaker window.

import { openProjector } from "./projector-window.js";
import { post } from "./requests.js";

document.addEventListener("submit", async (event) => {
  const form = event.target;
  if (!(event.submitter && "start" in event.submitter.dataset)) return;
  event.preventDefault();
  const url = form.getAttribute("action");
  const fields = new FormData(form, event.submitter);
  event.submitter.disabled = true;
  // Browsers allow a pop-up only straight after a click, so it opens before its URL is known.
  const projector = openProjector("about:blank");
  const response = await post(url, fields, { timeoutMs: 60_000 }).catch(() => null);
  event.submitter.disabled = false;
  if (response?.ok) {
    projector?.location.replace(new URL(response.data.urls.projector, location.href));
    location.assign(response.data.urls.speaker);
  } else {
    projector?.close();
    form.submit(); // The server's own page explains what is wrong.
  }
});
