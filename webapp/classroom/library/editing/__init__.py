"""The plan editor. Nothing here saves a plan.

What it shows        preview, image_omissions
What its buttons do  slide_edits, page_edits, run_edits, image_edits, deletions, undoable_edits
"""
