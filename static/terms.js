// What the glossary says of a term, in place.

import "./over.js";

const ROOT = document.documentElement.dataset.root;
let entries; // the page of the glossary, fetched once
let box;
let term; // the link that it explains
let below;

async function entry(name) {
  entries ??= fetch(`${ROOT}/glossary`).then(async (answer) => {
    if (!answer.ok) throw new Error(answer.status);
    return new DOMParser().parseFromString(await answer.text(), "text/html");
  });
  return (await entries).getElementById(name);
}

export async function show(link) {
  const found = await entry(link.hash.slice(1)).catch(() => (entries = null));
  if (!found) throw new Error(`no entry for ${link.hash}`);
  box ??= document.body.appendChild(Object.assign(document.createElement("aside"), { id: "term", popover: "auto", tabIndex: -1 }));
  box.setAttribute("aria-label", found.querySelector("h2").textContent);
  box.replaceChildren(...[...found.children].filter((one) => !one.matches(".met")).map((one) => document.importNode(one, true)));
  box.querySelector("h2").removeAttribute("id"); // the page has its own names
  const more = Object.assign(document.createElement("a"), { href: link.href, textContent: "In the glossary" });
  box.append(Object.assign(document.createElement("p"), { className: "more" }));
  box.lastChild.append(more);
  term = link;
  term.focus({ preventScroll: true }); // a popover that closes gives the focus back to where it was
  box.showPopover();
  const at = term.getBoundingClientRect();
  below = at.bottom + 6 + box.offsetHeight < innerHeight || at.top < box.offsetHeight;
  place();
  box.focus();
}

function place() {
  if (!box?.matches(":popover-open")) return;
  const at = term.getBoundingClientRect();
  if (at.bottom <= 0 || at.top >= innerHeight) return box.hidePopover();
  box.style.left = `${Math.max(8, Math.min(at.left, innerWidth - box.offsetWidth - 8))}px`;
  box.style.top = `${below ? at.bottom + 6 : at.top - box.offsetHeight - 6}px`;
}
for (const kind of ["scroll", "resize"]) addEventListener(kind, place, true);
