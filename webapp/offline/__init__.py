"""Single HTML files that show a run or a plan with no server. Python renders each frame, and a script shows it."""
