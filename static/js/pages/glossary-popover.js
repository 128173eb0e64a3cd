// Shows a glossary term's definition in place, so that the reader doesn't have to leave the chapter.

import { announce } from "../lib/announcer.js";
import { showStatus, UNREACHABLE } from "../lib/status.js";

const MARGIN = 8;
const popover = Object.assign(document.createElement("aside"), { className: "definition card", popover: "auto" });
popover.tabIndex = -1;
const isSupported = "showPopover" in popover; // Before Safari 17, a term is an ordinary link to the glossary.
if (isSupported) document.body.append(popover);

let glossary;

async function findEntry(link) {
  if (!glossary) {
    const response = await fetch(link.pathname);
    if (!response.ok) throw new Error(response.statusText);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    // Don't keep a Wi-Fi sign-in page as the glossary.
    if (!page.getElementById(link.hash.slice(1))) throw new Error(UNREACHABLE);
    glossary = page;
  }
  return glossary.getElementById(link.hash.slice(1));
}

function show(link, entry) {
  const title = Object.assign(document.createElement("strong"), { textContent: entry.querySelector("h2").textContent });
  popover.ariaLabel = title.textContent;
  popover.replaceChildren(title, entry.querySelector("p").cloneNode(true));
  popover.showPopover();
  const { left, top, bottom } = link.getBoundingClientRect();
  const fitsBelow = bottom + MARGIN + popover.offsetHeight < innerHeight;
  popover.style.left = `${Math.max(MARGIN, Math.min(left, innerWidth - popover.offsetWidth - MARGIN))}px`;
  const topInWindow = fitsBelow ? bottom + MARGIN : top - MARGIN - popover.offsetHeight;
  popover.style.top = `${scrollY + topInWindow}px`;
  popover.focus({ preventScroll: true });
  announce(popover.lastChild.textContent);
}

document.addEventListener("click", async (event) => {
  const link = event.target.closest("main a.term");
  if (!link || !isSupported || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  try {
    show(link, await findEntry(link));
  } catch {
    showStatus(UNREACHABLE);
  }
});
