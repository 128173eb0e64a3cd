"""The code that passed can always be restored and handed in."""

import itertools
import json

import pytest
from browser_helpers import PYTHON_TIMEOUT_MS, run_code, run_code_and_edit_it, write_code
from playwright.sync_api import expect
from saving_helpers import delete_progress, export_file, import_file, open_tab, saved, use_working_start

from lessons.build_it.rounds import ROUNDS
from lessons.catalog import exercises
from lessons.catalog.excerpts import read_source

SOLUTIONS = {round.number: read_source(f"build_it/versions/{round.solution}.py") for round in ROUNDS}
ROUND_1 = "/build?round=1"


def button(page, name):
    return page.get_by_role("button", name=name, exact=True)


def pass_with(page, code):
    write_code(page, code)
    run_code(page)


def download(page, name="Download"):
    with page.expect_download() as download:
        button(page, name).click()
    assert download.value.suggested_filename == "checkout.py"
    return download.value.path().read_text(encoding="utf-8")


def preview_all(page, label="Code that passed", preview="Preview of the code that passed"):
    """Choose each entry of the open list in turn, and return the code that it shows."""
    select = page.get_by_role("combobox", name=label)
    shown = []
    for index in range(select.locator("option").count()):
        select.select_option(index=index)
        shown.append(page.get_by_role("group", name=preview).text_content())
    return shown


def passes_on_server(page):
    return [file["text"] for file in saved(page).get("code", []) if file["name"].startswith("passed/")]


def import_pass(page, text):
    """Import a pass under a name that is always the same, as if the file had been edited."""
    code = [{"name": "passed/build-1/home/1700000000000.py", "text": text, "earlier": []}]
    import_file(page, json.dumps({**saved(page), "code": code}).encode())
    expect(page.locator(".notice.good")).to_be_visible()


def test_a_pass_is_handed_in_after_the_next_round_breaks_it_and_the_storage_is_cleared(visit, violations):
    page, _ = visit()
    mine = f"{SOLUTIONS[3]}MINE = '₦'\n"
    page.goto("/build?round=3")
    pass_with(page, mine)
    expect(page.get_by_test_id("pass-notice")).to_be_hidden()
    page.locator("#result").get_by_role("link", name="Round 4").click()
    expect(page.locator("#build-it")).to_have_attribute("data-round", "4")
    write_code(page, "broken(")
    button(page, "Download").click()
    assert download(page, "Download the code that passed round 3") == mine
    page.goto("/glossary")
    saved(page)
    page.evaluate("localStorage.clear()")

    page.goto("/build?round=3")
    expect(page.get_by_test_id("pass-notice")).to_contain_text("This isn't the code that passed round 3.")
    assert violations(page) == []
    button(page, "Download").click()
    assert preview_all(page) == [mine]
    assert violations(page) == []
    assert download(page, "Download the code that passed round 3") == mine
    button(page, "Download").click()
    assert download(page, "Download the editor's code") == "broken("

    page.goto("/build?round=2")  # This round has no pass of its own.
    button(page, "Restore the code that passed").click()
    assert preview_all(page) == [mine]
    button(page, "Replace").click()
    expect(page.get_by_test_id("pass-notice")).to_be_hidden()
    assert download(page) == mine
    button(page, "Restore draft").click()
    button(page, "Replace").click()
    expect(page.locator("textarea")).to_have_value("broken(")

    use_working_start(page, 4)
    page.goto("/build?round=3")
    pass_with(page, f"# Ada Obi\n{SOLUTIONS[3]}")  # The grader would call this a copy of our code.
    button(page, "Download").click()
    expect(button(page, "Download the editor's code (passed round 3)")).to_be_visible()
    assert download(page, "Download the code that passed round 3") == mine
    assert passes_on_server(page) == [mine]


def test_with_one_cookie_a_replaced_pass_is_labeled_and_partial_credit_is_handed_in(visit):
    page, _ = visit()
    first, second = (f"{SOLUTIONS[1]}NAME = {name!r}\n" for name in ("first", "second"))
    page.goto(ROUND_1)
    for code in (SOLUTIONS[1], first, second):
        pass_with(page, code)
    page.goto("/build?round=3")
    write_code(page, "broken(")
    button(page, "Download").click()
    assert download(page, "Download the code that passed round 1") == second

    button(page, "Restore draft").click()
    expect(page.get_by_role("combobox", name="Earlier drafts").locator("option").first).to_contain_text(
        "Passed round 1"
    )
    assert preview_all(page, "Earlier drafts", "Preview of the draft")[0] == first


def test_a_replaced_pass_is_shown_before_it_is_restored_even_if_it_is_the_only_draft(visit):
    page, _ = visit()
    first, second = (f"{SOLUTIONS[1]}NAME = {name!r}\n" for name in ("first", "second"))
    page.goto(ROUND_1)
    for code in (first, second):
        pass_with(page, code)

    button(page, "Restore draft").click()

    assert preview_all(page, "Earlier drafts", "Preview of the draft") == [first]


def test_two_learners_on_one_browser_each_keep_their_pass(visit):
    page, _ = visit()
    first, second = (f"{SOLUTIONS[1]}NAME = {name!r}\n" for name in ("first", "second"))
    page.goto(ROUND_1)
    pass_with(page, first)
    saved(page)
    cookies = page.context.cookies()
    page.context.clear_cookies()

    page.goto(ROUND_1)
    assert passes_on_server(page) == []
    write_code(page, "broken(")
    expect(page.get_by_test_id("pass-notice")).to_contain_text("Code that may be someone else's has passed round 1.")
    button(page, "Download").click()
    expect(page.get_by_test_id("pass-question")).to_contain_text("The code below may be someone else's")
    write_code(page, first)
    run_code(page)  # The first learner's code is in the editor.
    pass_with(page, second)
    assert passes_on_server(page) == [second]
    assert download(page) == second
    button(page, "Restore the code that passed").click()
    assert preview_all(page) == [first]

    page.goto("/glossary")
    saved(page)
    page.context.clear_cookies()
    page.context.add_cookies(cookies)
    page.goto(ROUND_1)
    assert passes_on_server(page) == [first]
    expect(page.get_by_test_id("pass-notice")).to_contain_text("Other code has also passed round 1.")
    button(page, "Download").click()
    assert download(page, "Download the code that passed round 1") == first
    button(page, "Download").click()
    assert preview_all(page) == [first, second]
    assert download(page, "Download the code that passed round 1") == second


def test_an_exercise_keeps_the_text_that_was_checked_and_our_solution_does_not_replace_it(visit):
    page, _ = visit()
    solution = next(each.code.solution for each in exercises.exercises() if each.slug == "full-jitter")
    older, newer = f"{solution}# older\n", f"{solution}# newer\n"
    page.goto("/practice/full-jitter")
    pass_with(page, older)
    write_code(page, newer)
    run_code_and_edit_it(page)
    expect(page.locator("[data-outcome]")).to_be_attached(timeout=PYTHON_TIMEOUT_MS)
    expect(page.get_by_test_id("pass-notice")).to_contain_text("This isn't the code that passed this exercise.")
    pass_with(page, solution)
    pass_with(page, "fails = 1")

    assert passes_on_server(page) == [newer]
    button(page, "Restore the code that passed").click()
    assert preview_all(page) == [newer]
    button(page, "Replace").click()
    expect(page.locator("textarea")).to_have_value(newer)
    button(page, "Restore draft").click()
    assert older in preview_all(page, "Earlier drafts", "Preview of the draft")


@pytest.mark.parametrize("url", [ROUND_1, "/build?round=2"])
def test_download_says_first_that_a_tick_has_no_code(visit, url):
    page, _ = visit()
    page.request.post("/progress/solved/build-1")
    page.goto(url)
    write_code(page, "mine = 1")

    button(page, "Download").click()

    expect(page.get_by_test_id("pass-question")).to_contain_text("You passed round 1, but that code isn't stored")
    page.keyboard.press("Enter")
    expect(button(page, "Download")).to_be_focused()
    expect(page.get_by_test_id("pass-question")).to_be_hidden()
    page.keyboard.press("Enter")
    page.keyboard.press("Escape")
    expect(button(page, "Download")).to_be_focused()
    page.keyboard.press("Enter")
    assert download(page, "Download the editor's code") == "mine = 1"


def test_imported_passes_are_all_kept_and_exported_but_not_sent_and_go_with_the_progress(visit):
    page, _ = visit()
    import_pass(page, "first = 1")
    import_pass(page, "second = 1")
    elsewhere, _ = visit()
    import_file(elsewhere, export_file(page))
    expect(elsewhere.locator(".notice.good")).to_contain_text(
        "imported. 2 copies of code that passed a round or an exercise were added."
    )

    elsewhere.goto(ROUND_1)
    button(elsewhere, "Restore the code that passed").click()
    assert preview_all(elsewhere) == ["first = 1", "second = 1"]
    assert passes_on_server(elsewhere) == []

    delete_progress(open_tab(elsewhere, "/glossary"))
    expect(elsewhere.get_by_test_id("pass-question")).to_be_hidden()
    expect(elsewhere.get_by_test_id("pass-notice")).to_be_hidden()
    assert elsewhere.evaluate("Object.keys(localStorage)") == []


def test_a_pass_lasts_without_storage(visit):
    page, _ = visit()
    page.context.add_init_script("Storage.prototype.setItem = () => { throw new Error('full'); }")
    mine = f"{SOLUTIONS[1]}MINE = 1\n"
    page.goto(ROUND_1)
    with page.expect_response("**/progress/solved/build-1", timeout=PYTHON_TIMEOUT_MS):
        pass_with(page, mine)

    page.reload()
    write_code(page, "broken(")

    button(page, "Download").click()
    assert download(page, "Download the code that passed round 1") == mine


def test_enter_and_tab_indent_as_the_code_does(visit):
    page, _ = visit()
    page.goto(ROUND_1)
    starts = [
        "def worker(db):  # Mine\n\n",
        "def first():\n    pass\n\ndef worker(\n    db,\n):\n",
        'def first():\n\tpass\n\n"""Notes:\n  one\n"""\nif True:\n',
        "try:\n",
    ]
    for start, unit in itertools.product(starts, ["\t", "  ", "    "]):
        pasted = f"{start}{unit}job = 1"
        write_code(page, pasted)

        page.keyboard.type("\nif job:\nx\n")
        page.keyboard.press("Shift+Tab")
        page.keyboard.type("y")

        expect(page.locator("textarea")).to_have_value(f"{pasted}\n{unit}if job:\n{unit * 2}x\n{unit}y")


def test_enter_lines_up_with_the_statement_in_a_block_of_any_width(visit):
    page, _ = visit()
    page.goto(ROUND_1)
    for body, width in [
        ("    if db:\n      a = 1\n    b = 2", 4),
        ("  if db:\n      a = 1", 6),
        ("   a = 1", 3),
        ("        a = 1", 8),
        ("   a = f(\n       1)", 3),
        ("    a = f(", 8),
        ("    if db:", 8),
        ("    if db:  # why", 8),
        ("    a = 1  # why", 4),
    ]:
        write_code(page, f"def worker(db):\n{body}")

        page.keyboard.type("\nx")

        expect(page.locator("textarea")).to_have_value(f"def worker(db):\n{body}\n{' ' * width}x")


@pytest.mark.parametrize("unit", ["\t", "  ", "    "], ids=["tabs", "two spaces", "four spaces"])
def test_indenting_a_whole_body_does_not_change_the_unit(visit, unit):
    page, _ = visit()
    page.goto(ROUND_1)
    write_code(page, f"def worker(db):\n{unit}if db:\n{unit * 2}a")
    page.keyboard.press("Shift+ArrowUp")

    for key, depth in [("Tab", 2), ("Tab", 3), ("Shift+Tab", 2)]:
        page.keyboard.press(key)
        body = f"{unit * depth}if db:\n{unit * (depth + 1)}a"
        expect(page.locator("textarea")).to_have_value(f"def worker(db):\n{body}")
    page.keyboard.press("ControlOrMeta+Home")
    page.keyboard.press("End")
    page.keyboard.type("\nwith db:")

    expect(page.locator("textarea")).to_have_value(f"def worker(db):\n{unit}with db:\n{body}")
