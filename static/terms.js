// What the glossary says of a term, in place.

import "./over.js";

const ROOT = document.documentElement.dataset.root;
let entries; // the page of the glossary, fetched once
let box;

async function entry(name) {
  entries ??= fetch(`${ROOT}/glossary`).then(async (answer) => {
    if (!answer.ok) throw new Error(answer.status);
    return new DOMParser().parseFromString(await answer.text(), "text/html");
  });
  return (await entries).getElementById(name);
}

export async function show(link) {
  const found = await entry(link.hash.slice(1)).catch(() => (entries = null));
  if (!found) return location.assign(link.href);
  box ??= document.body.appendChild(Object.assign(document.createElement("aside"), { id: "term", popover: "auto", tabIndex: -1 }));
  box.setAttribute("aria-label", found.querySelector("h2").textContent);
  box.replaceChildren(...[...found.children].filter((one) => !one.matches(".met")).map((one) => document.importNode(one, true)));
  box.querySelector("h2").removeAttribute("id"); // the page has its own names
  const more = Object.assign(document.createElement("a"), { href: link.href, textContent: "In the glossary" });
  box.append(Object.assign(document.createElement("p"), { className: "more" }));
  box.lastChild.append(more);
  box.showPopover();
  const [at, size] = [link.getBoundingClientRect(), box.getBoundingClientRect()];
  const below = at.bottom + 6 + size.height < innerHeight || at.top < size.height;
  box.style.left = `${Math.max(8, Math.min(at.left, innerWidth - size.width - 8))}px`;
  box.style.top = `${below ? at.bottom + 6 : at.top - size.height - 6}px`;
  box.focus();
  box.addEventListener("toggle", ({ newState }) => newState === "closed" && link.focus({ preventScroll: true }), { once: true });
}
