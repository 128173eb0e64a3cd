// @ts-check
// "Update the class" in the plan editor: saves the text, and gives it to a running class.

import { save } from "./editor-saving.js";
import { post } from "./requests.js";

const TIMEOUT_MS = 60_000;
const NO_ANSWER = "The server didn't answer, so the class may not be updated. It's safe to try again.";
const HAS_MISTAKES = "The plan is saved, but the class can't use it until you fix the mistakes that the preview lists.";

const toList = (/** @type {string[]} */ lines) => lines.map((line) => `• ${line}`).join("\n");

/**
 * Save and update, asking first if that would discard anything. Resolves to what to tell the instructor.
 * @param {string} url
 * @returns {Promise<string>}
 */
async function update(url) {
  const saved = await save(null);
  if (!saved) return "The class wasn't updated, because the plan wasn't saved.";
  const fields = { plan: saved.text, version: saved.version, discard: "" };
  // Votes can come in on another changed question while the instructor decides, and the server then asks again.
  for (;;) {
    const { data } = await post(url, fields, { timeoutMs: TIMEOUT_MS, multipart: true });
    if (data.problems?.[0].field.startsWith("line ")) return HAS_MISTAKES;
    if (!data.losses?.length) return data.message;
    const howToDecide = `Press OK if ${data.condition}. If not, press Cancel.`;
    if (data.keep && confirm(`${data.question}\n\n${toList(data.doubts)}\n\n${howToDecide}`)) {
      fields.discard = data.keep;
      continue;
    }
    if (!confirm(`${data.message}\n\n${toList(data.losses)}\n\nUpdate the class anyway?`)) {
      return "The class wasn't updated, and it keeps all its results.";
    }
    fields.discard = data.discard;
  }
}

for (const button of document.querySelectorAll("[data-update-class]")) {
  const status = /** @type {HTMLElement} */ (button.closest("li")?.querySelector("[role=status]"));
  let outcome = "";
  button.addEventListener("click", async (event) => {
    event.preventDefault();
    if (button.hasAttribute("aria-disabled")) return; // A disabled button would lose the focus.
    button.setAttribute("aria-disabled", "true");
    status.textContent = "Updating…";
    outcome = await update(button.getAttribute("formaction") ?? "").catch(() => NO_ANSWER);
    status.textContent = outcome;
    button.removeAttribute("aria-disabled");
  });
  document.querySelector("#plan")?.addEventListener("input", () => {
    if (!outcome) return;
    outcome = "";
    status.textContent = "This class gets your edits when you update it.";
  });
}
