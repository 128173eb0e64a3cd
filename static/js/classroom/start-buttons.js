// The buttons that start a class from the Teach page or from a presentation.

import { postForm, showFailure } from "./requests.js";
import "./sign-out.js";
import { startClass } from "./start-class.js";

async function openRoom(form, submitter) {
  const response = await postForm(form, submitter);
  if (response?.ok) return response.data;
  if (response?.data.problems) {
    form.submit(); // The server's own page shows the problems next to the plan's text.
  } else {
    showFailure(response);
  }
  return null;
}

document.addEventListener("submit", (event) => {
  const { target: form, submitter } = event;
  if (!(submitter && "start" in submitter.dataset)) return;
  event.preventDefault();
  startClass(submitter, openRoom(form, submitter));
});
