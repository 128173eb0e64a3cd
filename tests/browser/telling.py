"""What a page tells the server of its reader, as a function for the browser."""

# What a page has begun to tell the server is told: the answer may bring a cookie, which must not meet the next test.
KNOWN = """async () => {
  const progress = performance.getEntriesByType("resource").find(({ name }) => name.includes("/progress."));
  if (progress) await (await import(progress.name)).tell();
}"""
