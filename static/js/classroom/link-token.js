// Submits the token in the fragment of a pairing or sign-in link, and removes it from the address bar.

function submitToken() {
  if (!location.hash || location.hash === "#main") return; // "Skip to content" leads to #main.
  const field = document.querySelector("#token");
  field.value = location.hash.slice(1);
  history.replaceState(null, "", location.pathname);
  field.form.submit();
}

submitToken();
addEventListener("hashchange", submitToken); // Opening the link in a tab that is already on this page doesn't reload it.
