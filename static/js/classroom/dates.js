// @ts-check
// Shows the dates of classes in the reader's time zone. Without JavaScript, they're in UTC.

for (const time of /** @type {NodeListOf<HTMLTimeElement>} */ (document.querySelectorAll(".class-dates time"))) {
  const timeStyle = "hasTime" in time.dataset ? "short" : undefined;
  time.textContent = new Date(time.dateTime).toLocaleString(undefined, { dateStyle: "medium", timeStyle });
}
