// @ts-check
// Puts a restore link in its page's form. The link stays in the address bar, to be bookmarked, until the form is sent.

import "./sign-out.js";

const field = /** @type {HTMLInputElement} */ (document.querySelector("#token"));

function fillField() {
  if (location.hash && location.hash !== "#main") field.value = location.href; // "Skip to content" leads to #main.
}

fillField();
addEventListener("hashchange", fillField);
field.form.addEventListener("submit", () => history.replaceState(null, "", location.pathname));
