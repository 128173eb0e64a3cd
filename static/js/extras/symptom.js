// Ranks a symptom's causes again as soon as an answer changes. Without this script, the form's button does that.

import { announce } from "../lib/announcer.js";
import { showStatus, UNREACHABLE } from "../lib/status.js";

const LINKS_WITH_PRODUCT = ["header a[aria-label=Search]", "nav[aria-label=Breadcrumb] a"];

const form = document.getElementById("clues");
let controller;

form.addEventListener("change", async () => {
  controller?.abort();
  controller = new AbortController();
  const { signal } = controller;
  const url = new URL(location.pathname, location);
  url.search = new URLSearchParams([...new FormData(form)].filter(([, value]) => value));
  try {
    const response = await fetch(url, { headers: { Accept: "text/html" }, signal });
    if (!response.ok) throw new Error(response.statusText);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    const causes = page.getElementById("causes");
    if (!causes) throw new Error(UNREACHABLE); // A Wi-Fi sign-in page has answered.
    document.getElementById("causes").replaceWith(causes);
    for (const link of LINKS_WITH_PRODUCT) {
      document.querySelector(link).setAttribute("href", page.querySelector(link).getAttribute("href"));
    }
    const notices = [...causes.querySelectorAll(".notice")].map((notice) => notice.textContent);
    const first = `First cause: ${causes.querySelector(".causes a").textContent}`;
    announce([...notices, first].join(" "));
    history.replaceState(null, "", url);
  } catch {
    if (!signal.aborted) showStatus(UNREACHABLE);
  }
});
