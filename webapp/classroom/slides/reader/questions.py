"""The instructor's own question, and its list of options."""

from webapp.classroom.slides import plan_leaks, plan_markup
from webapp.classroom.slides.plan_blocks import OwnQuestion
from webapp.classroom.slides.plan_lines import OPTION, Line, without_code
from webapp.classroom.slides.reader import option_lists
from webapp.classroom.slides.reader.cursor import Cursor, Notes
from webapp.classroom.slides.reader.option_lists import MARKERS

MISPLACED_COMMENT = 'has a comment that would be shown. Put all of it, from "<!--" to "-->", on a line of its own'
PAUSE_IN_QUESTION = "has a pause inside a question, so the rest of the line is left out. Move that below the options"
DETAILS_IN_OPTION = (
    "has <details> in an option, where the class would read it during the vote. Move it below the options, "
    "without indenting it. If it's only the tag's name, put it in backticks"
)
NO_OPTION = "is read as an explanation, so the vote doesn't show it. If it belongs in the vote, {}"
BELOW_OPTIONS = NO_OPTION.format("delete the blank line above it")
NESTED_IN_OPTION = NO_OPTION.format("indent it like the first option")
TEXT_IN_OPTION = NO_OPTION.format("put it on its option's line")
KEPT_AS_OPTION = (
    'is shown with the options, because the question would otherwise lose an "[x]" or an option. '
    "To hold back an explanation, put it below the options and a blank line"
)


def take_question(cursor: Cursor, line: Line) -> bool:
    """Read a line that starts a question, or continues its list of options."""
    if not (cursor.question or line.text.startswith("?")):
        return False
    end = cursor.next
    if "%%" in line.text and not _is_percents_option(cursor, line.text.rstrip()):
        markup = cursor.markup.read(cursor.next - 1)
        if markup.has_percent_comment:
            is_hidden_option = OPTION.fullmatch(markup.text) and MARKERS.fullmatch(markup.text)
            line, end = Line(line.number, "" if is_hidden_option else markup.text), markup.end
    whole = line.text.rstrip()
    text = _cut_at_pause(whole)
    question = cursor.question
    if question and not _ends_options(cursor, question, whole) and _continue(cursor, question, text):
        if "<details" in without_code(whole).lower():
            cursor.block.mistakes[line.number] = DETAILS_IN_OPTION
        _check(cursor, line)
    elif _starts_question(cursor, text):
        cursor.notes = None
        cursor.question = OwnQuestion(line.number, prompt=text.removeprefix("?").strip())
        cursor.block.questions.append(cursor.question)
        cursor.explanation = option_lists.find_explanation(cursor.lines, end)
        _check(cursor, line)
    else:
        return False
    if line != cursor.lines[cursor.next - 1]:
        cursor.report(line.number, plan_markup.STAYS_HIDDEN)
    if text != whole:
        cursor.report(line.number, PAUSE_IN_QUESTION)
    cursor.next = end
    return True


def _is_percents_option(cursor: Cursor, text: str) -> bool:
    """Return whether "%%" is a whole option, rather than the start of a comment that wraps onto the next line."""
    below = cursor.lines[cursor.next].text.rstrip() if cursor.next < len(cursor.lines) else ""
    wraps = below[:1].isspace() and not OPTION.fullmatch(below)
    return bool(OPTION.fullmatch(text) and MARKERS.fullmatch(text.removesuffix("%%"))) and not wraps


def _cut_at_pause(text: str) -> str:
    """Return a line up to its first pause, unless that would leave no prompt or option to vote on."""
    before = text[: plan_markup.find_pausing_tag(text)]
    return text if MARKERS.fullmatch(before) else before.rstrip()


def _pauses_below_options(cursor: Cursor, question: OwnQuestion, text: str) -> bool:
    """Return whether a line is a pause that ends the options, rather than more of them."""
    if plan_markup.find_pausing_tag(text.lstrip()) == 0:
        return not (text[0].isspace() and "</" in text)  # An indented one that ends here is part of its option.
    # Below a blank line, Marp's bullet starts a list of its own if the options have another.
    bullet = cursor.dialect.pausing_bullet
    is_new_list = "*" not in question.bullets and not cursor.lines[cursor.next - 2].text.strip()
    is_bullet = bool(bullet and bullet.match(text)) and not plan_leaks.MARKED_LINE.match(text)
    return is_bullet and is_new_list and len(question.options) > 1


def _ends_options(cursor: Cursor, question: OwnQuestion, text: str) -> bool:
    if not text:
        return False
    if _pauses_below_options(cursor, question, text):
        return True
    is_below = cursor.next - 1 in cursor.explanation.below and len(question.options) > 1  # "%%" can hide an option.
    if is_below:
        cursor.report(cursor.lines[cursor.next - 1].number, BELOW_OPTIONS)
    return is_below


def _starts_question(cursor: Cursor, text: str) -> bool:
    if not text.startswith("?") or text == "???" or cursor.notes not in (None, Notes.DECORATED):
        return False
    below = cursor.lines[cursor.next].text if cursor.next < len(cursor.lines) else ""
    return not cursor.dialect.is_deck or text.startswith("? ") or bool(OPTION.fullmatch(below))


def _continue(cursor: Cursor, question: OwnQuestion, text: str) -> bool:
    """Add a line to a question's list of options, and return True. Return False if the line ends the list."""
    index = cursor.next - 1
    number = cursor.lines[index].number
    if index == cursor.explanation.kept:
        cursor.report(number, KEPT_AS_OPTION)
    if index in cursor.explanation.nested:
        if index - 1 not in cursor.explanation.nested:
            is_bullet = OPTION.fullmatch(text)
            cursor.report(number, NESTED_IN_OPTION if is_bullet else TEXT_IN_OPTION)
            if not is_bullet:
                cursor.show(Line(number, ""))  # It mustn't run into the previous option's explanation.
        markup = plan_markup.MarkupReader([Line(number, text.strip())], cursor.dialect.is_deck).read(0)
        cursor.show(Line(number, markup.text))
    elif option := OPTION.fullmatch(text):
        question.bullets.add(text.lstrip()[0])
        question.options.append(plan_leaks.normalize_option((option[1] or "").strip()))
    elif question.options and option_lists.is_wrapped(text):
        question.options[-1] = plan_leaks.normalize_option(f"{question.options[-1][:1_000]} {text.strip()}")
    else:
        if not text and cursor.explanation.nested:
            cursor.show(Line(number, ""))  # The text below the options is no part of a nested bullet.
        return not text  # The list may have blank lines in it.
    return True


def _check(cursor: Cursor, line: Line) -> None:
    prose = without_code(line.text)
    if "<!--" in prose:
        cursor.block.mistakes[line.number] = MISPLACED_COMMENT
    elif plan_leaks.resembles_note(prose) or plan_markup.has_private_element(prose):
        cursor.block.mistakes[line.number] = plan_leaks.SHOWN_NOTE
