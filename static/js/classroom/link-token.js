// Submits the token in the fragment of a pairing or sign-in link, and removes it from the address bar.

if (location.hash) {
  const field = document.querySelector("#token");
  field.value = location.hash.slice(1);
  history.replaceState(null, "", location.pathname);
  field.form.submit();
}
