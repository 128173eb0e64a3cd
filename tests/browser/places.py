"""What of a page is where, as functions for the browser."""

# The texts of those whose middle is cut off, or lies below something else.
COVERED = """all => all.filter(one => {
  const { left, top, width, height } = one.getBoundingClientRect();
  return !one.contains(document.elementFromPoint(left + width / 2, top + height / 2));
}).map(one => one.textContent)"""

# Whether its first letters are in the window, and below nothing else.
BEGINS_IN_VIEW = """one => {
  const { left, top } = one.getClientRects()[0];
  return one.contains(document.elementFromPoint(left + 5, top + 5));
}"""
