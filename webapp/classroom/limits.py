"""The limits on a plan. The editor's help and docs/teaching.md state them."""

MAX_CHARACTERS = 300_000
MAX_SLIDES = 500  # Not counting the opening screen.
MAX_TEXT_BESIDE_RUN = 240  # In characters. More would leave too little room for the diagram.
# Checking a plan records every run, so it stops as soon as one of these is exceeded.
MAX_TOTAL_STEPS = 20_000
MAX_INVALID_URLS = 2  # Finding out that a URL is invalid can take a long run too.
