"""Read the text of a plan or a deck as slides, with no Flask, run or database. Start with `plan_syntax`.

Which tool wrote it  dialects, and quarto for what that tool hides
What a line says     plan_lines, plan_markup, plan_directives, slide_settings, pause_tags, image_sizes
Lines become blocks  reader/, plan_blocks, below_question, explanations, and plan_leaks for what would show by mistake
Blocks become HTML   slide_html, slide_pauses, plan_notes
A PDF's pages        page_ranges, pdf_stops, page_matching, pdf_replacement
"""
