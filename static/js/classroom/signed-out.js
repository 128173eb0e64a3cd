// @ts-check
// The page that follows a sign-out. On a shared computer, it deletes the plans' drafts.

import { deleteDraft, listDrafts } from "./plan-drafts.js";
import { announceSignOut } from "./sign-out.js";

const { dataset } = /** @type {HTMLElement} */ (document.querySelector("#signed-out"));
const isShared = dataset.computer === "shared";

if (isShared) for (const { id } of listDrafts()) deleteDraft(id);
announceSignOut(isShared);
// Otherwise Back or a reload would send the form again, and sign out the next person.
history.replaceState(null, "", dataset.teachUrl);
