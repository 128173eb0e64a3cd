// Sanitizes the stage's HTML from the Python worker. Learner code controls that HTML, and the page's scripts act on
// the IDs and attributes that they find, with the user's cookies. So only what the stage itself needs is let through,
// nothing accepts typing, and a link or a form can do nothing but show another step.
// What remains is clipped to its panel by the rule for #view-run in build-it.css.

import createDOMPurify from "../../vendor/dompurify/purify.mjs";

const words = (text) => text.trim().split(/\s+/);

const TAGS = words(`
  a b button caption code details div em form h2 i input li nav ol p pre section span summary
  table tbody td th thead tr ul
  animateMotion g path rect svg text use
`);
const ATTRIBUTES = words(`
  class colspan hidden href id max min name role scope tabindex title type value
  aria-current aria-disabled aria-hidden aria-label aria-labelledby
  data-announce data-announce-key
  data-at-step data-box data-kind data-lines data-name data-pace data-position data-stage data-status data-step
  data-testid
  d dur fill height path transform viewBox width x y
`);
// Any other class could borrow the look of the site's own parts, or change how the page's scripts treat an element.
const CLASSES = words(`
  stage stage-main stage-tabs card now caption-row caption clock pill controls playback seek position segments
  button primary quiet small square menu menu-items up icon muted nowrap no-script-only visually-hidden
  tabs panel panel-log panel-output panel-tables panel-timeline panel-why
  log time current causes why-summary output rows timeline running-line values always-dark c f k m s
  plain active waiting delayed leased held pending good bad
  diagram wide tall min-size zone zone-title box frame title badge value item fresh label note track bar
  wire reply message figure solid dashed start middle end bold code
`);
const STAGE_FIELDS = words("step move play pace tab");

const STAGE_ID =
  /^(stage(-heading)?|now|caption|diagram-\d+|step-\w+|play|seek|stream-timer|tab-\w+|panel|log|running-line)$/;

/** The attributes that may only have certain values. */
const VALUES = {
  id: STAGE_ID,
  "aria-labelledby": STAGE_ID,
  role: /^(group|img)$/,
  tabindex: /^(0|-1)$/,
  name: new RegExp(`^(${STAGE_FIELDS.join("|")})$`),
  type: /^(hidden|range|submit)$/,
  fill: /^freeze$/,
};

const purifier = createDOMPurify(window);

purifier.setConfig({
  ALLOWED_TAGS: TAGS,
  ALLOWED_ATTR: ATTRIBUTES,
  ADD_URI_SAFE_ATTR: ["aria-label", "data-announce", "data-lines"], // Text with a colon would be taken for a URL.
  ALLOW_ARIA_ATTR: false,
  ALLOW_DATA_ATTR: false,
  RETURN_DOM_FRAGMENT: true,
});

purifier.addHook("uponSanitizeAttribute", (element, attribute) => {
  if (attribute.attrName === "class") {
    attribute.attrValue = words(attribute.attrValue)
      .filter((name) => CLASSES.includes(name))
      .join(" ");
  }
  if (!isAllowed(element, attribute.attrName, attribute.attrValue)) attribute.keepAttr = false;
});

function isAllowed(element, name, value) {
  if (value.includes("<")) return false; // htmx rewrites tags before it parses, even inside attribute values.
  if (name === "href") return element.localName === "a" || /^#icon-[\w-]+$/.test(value);
  return !Object.hasOwn(VALUES, name) || VALUES[name].test(value);
}

/** Return the page's URL with only the stage's fields from a link. */
function stepUrl(href, pageUrl) {
  const url = new URL(pageUrl, location.href);
  for (const [name, value] of new URLSearchParams(href.split("?")[1])) {
    if (STAGE_FIELDS.includes(name)) url.searchParams.set(name, value);
  }
  return url.pathname + url.search;
}

/** Return the stage's HTML with all its links leading to steps of `pageUrl`, or null if the HTML has no stage. */
export function sanitizeStage(html, pageUrl) {
  const stage = purifier.sanitize(html).querySelector("section#stage");
  if (!stage) return null;
  // An input is a text box by default, which includes one whose forbidden type has just been removed.
  for (const input of stage.querySelectorAll("input:not([type])")) input.remove();
  for (const link of stage.querySelectorAll("a[href]")) {
    link.setAttribute("href", stepUrl(link.getAttribute("href"), pageUrl));
  }
  for (const control of stage.querySelectorAll("a, form")) control.setAttribute("data-stage", "");
  // The stage puts this in the address bar. The run exists only in this tab, so the address needs no step.
  for (const step of stage.querySelectorAll("[data-step]:not(li)")) step.setAttribute("data-url", pageUrl);
  return stage.outerHTML;
}
