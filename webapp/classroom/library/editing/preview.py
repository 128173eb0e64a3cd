"""The editor's preview of a plan: what each item shows, and the steps and questions that it could use."""

import re
from dataclasses import dataclass, replace

from flask import render_template
from markupsafe import Markup

from webapp.classroom.library.deck_files import format_size, normalize_path
from webapp.classroom.library.editing import image_omissions
from webapp.classroom.library.images import image_access, image_lookup, pdf_lookup
from webapp.classroom.library.pdf_files import is_pdf_path
from webapp.classroom.library.repository import images
from webapp.classroom.limits import MAX_FILE_IMAGE_BYTES
from webapp.classroom.plans import crash_votes, lesson_plans, locations
from webapp.classroom.plans.lesson_plans import CheckedPlan, PlanEntry
from webapp.classroom.plans.models import CrashRun
from webapp.classroom.slides.dialects import DECK_MARKER, PLAN_MARKER, Kind, indent_marker
from webapp.classroom.slides.page_ranges import PageBlock, Pdfs
from webapp.classroom.slides.plan_lines import Omission
from webapp.db.extension import get_database

# The omissions that a PDF of the deck wouldn't have.
LOST_LOOK = re.compile("has (?:a \\w+ diagram|a cell|math|a style|a component|<style>|<svg>|another tool's settings)")
PAGE_PICTURE = re.compile('(?<=<div class="pdf-page">)<img (class="plan-image" src="([^"]*)"[^>]*>)')


@dataclass(frozen=True)
class Toggle:
    """A step or a question that an item can use. `line` is the item's directive with this choice toggled."""

    name: str
    description: str
    is_used: bool
    line: str


def render_preview(text: str, *plan_names: str) -> Markup:
    """Render the preview of a plan, with its mistakes and what it leaves out.

    Its images are looked for in the plans with these names.
    """
    functions = {"list_steps": list_steps, "list_questions": list_questions, "render_stage": locations.render_stage}
    pdfs = pdf_lookup.find(text, *plan_names)
    review = lesson_plans.review(text, pdfs)
    sources = sorted(image_lookup.list_pdf_sources(text))
    omissions = review.left_out + image_omissions.list_omissions(review.blocks, *plan_names)
    left_out = _group([each for each in omissions if each.kind != "page"])  # Pages have lists of their own.
    html = render_template(
        "classroom/_preview.html",
        review=review,
        left_out=left_out,
        suggests_pdf=any(map(LOST_LOOK.search, left_out)),
        page_counts={source: len(pdfs.get(source, ())) for source in sources},
        unused_pages=_list_unused_pages(review, pdfs),
        range_problems={each.line_number: each.message for each in omissions if each.kind == "unshown PDF"},
        passes_the_end=passes_the_end(review),
        exceeded_download_size=_find_exceeded_download_size(review, *plan_names),
        plan_names=plan_names,
        deck_toggle=_toggle_deck(text, review.kind),
        **functions,
    )
    html = str(image_access.show_plan_images(html, *plan_names))
    return Markup(PAGE_PICTURE.sub(r'<a href="\2" target="_blank" title="Enlarge"><img loading="lazy" \1</a>', html))


def list_omissions(text: str, *plan_names: str) -> dict[str, list[int]]:
    """Return what a plan leaves out: the line numbers for each message."""
    review = lesson_plans.review(text, pdf_lookup.find(text, *plan_names))
    return _group(review.left_out + image_omissions.list_omissions(review.blocks, *plan_names))


def passes_the_end(review: CheckedPlan) -> bool:
    """Return whether a range goes past its PDF's end, which suggests that the numbers are for another version."""
    return any(omission.kind == "past the end" for omission in review.left_out)


def list_steps(entry: PlanEntry) -> list[Toggle]:
    """Return the steps after an item's opening step that have a name or that Next visits."""
    directive = entry.block.directive
    answer = _find_answer_run(entry)
    location = locations.resolve(answer.url) if answer else entry.location
    if not location or not location.step:
        return []
    item = entry.item
    if item and answer:
        item = item.with_crash(answer.letter)
    used = set(item.stops if item else ())
    # A step goes by its key step's name if it has one, then by "last", and otherwise by its number.
    names = {number: str(number) for number in used}
    names[location.stops[-1]] = "last"
    names |= {number: name for name, number in location.key_steps.items()}
    numbers = sorted(number for number in names if number > location.step)
    if answer:
        numbers.pop()  # A crash vote always plays its last step.
    toggles = []
    for number in numbers:
        used_after_toggle = used.symmetric_difference({number})
        steps = [names[other] for other in numbers if other in used_after_toggle]
        # `steps=` can't be empty, so `steps=1` stands for no steps. Next only goes forward, so it never visits step 1.
        toggled = directive.with_steps(steps or ["1"])
        caption = locations.describe_step(location.url_at(number))
        toggles.append(Toggle(names[number], caption, number in used, str(toggled)))
    return toggles


def list_questions(entry: PlanEntry) -> list[Toggle]:
    """Return the lesson's questions about an item's run."""
    directive = entry.block.directive
    location = entry.location
    if not location:
        return []
    toggles = []
    for prediction in location.predictions:
        is_used = directive.question == prediction.name
        url = directive.url if location.step <= prediction.asked_at else location.url_at(prediction.asked_at)
        toggled = replace(directive, url=url, question="" if is_used else prediction.name)
        toggles.append(Toggle(prediction.name, prediction.prompt, is_used, str(toggled)))
    for name, prompt in crash_votes.list_prompts(location.run).items():
        is_used = directive.question == name
        flags = tuple(flag for flag in directive.flags if flag == "optional" or flag.startswith("steps="))
        toggled = replace(directive, flags=flags, question="" if is_used else name)
        has_steps = any(flag.startswith("steps=") for flag in flags)
        if is_used and has_steps and (answer := _find_answer_run(entry)):
            toggled = replace(toggled, url=answer.url)  # Without the vote, keep the run that has those steps.
        toggles.append(Toggle(name, prompt, is_used, str(toggled)))
    return toggles


def _group(omissions: list[Omission]) -> dict[str, list[int]]:
    groups: dict[str, list[int]] = {}
    for omission in sorted(set(omissions)):
        groups.setdefault(omission.message, []).append(omission.line_number)
    return groups


def _list_unused_pages(review: CheckedPlan, pdfs: Pdfs) -> list[tuple[int, PageBlock]]:
    """Return each page that is left out, with the index of a slide that shows its PDF."""
    pages = {index: block for index, block in enumerate(review.blocks) if isinstance(block, PageBlock)}
    used = {block.page.path for block in pages.values()}
    return [
        (index, replace(pages[index], number=number, page=page))
        for source, index in {block.pages.source: index for index, block in pages.items()}.items()
        for number, page in enumerate(pdfs[source], start=1)
        if page.path not in used
    ]


def _find_exceeded_download_size(review: CheckedPlan, *plan_names: str) -> str:
    """Return the limit on the images in students' download if the slides are over it, or else an empty string."""
    shown = (image for block in review.blocks for image in block.images if not image.is_in_note)
    paths = {path for image in shown if (path := normalize_path(image.source)) and not is_pdf_path(path)}
    if image_ids := set(image_lookup.find(paths, *plan_names).values()):
        with get_database().transaction() as connection:
            if images.count_scaled_bytes(connection, image_ids) > MAX_FILE_IMAGE_BYTES:
                return format_size(MAX_FILE_IMAGE_BYTES)
    return ""


def _toggle_deck(text: str, kind: Kind) -> str:
    """Return what replaces a plan's first line to make it a deck, or to undo that."""
    first_line = text.partition("\n")[0].removesuffix("\r")
    marker = indent_marker(DECK_MARKER, text)
    if first_line.strip() == PLAN_MARKER:
        return marker
    return "" if kind is Kind.CHOSEN else f"{marker}\n{first_line}"


def _find_answer_run(entry: PlanEntry) -> CrashRun | None:
    """Return the run that `steps=` refers to in a crash vote, or None if the item isn't a crash vote."""
    name = entry.block.directive.question
    run = entry.location.run if entry.location else None
    if run is None or name not in crash_votes.list_prompts(run):
        return None
    return crash_votes.build_vote(name, run).best_run
