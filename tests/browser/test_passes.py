"""The code that passed can always be restored and handed in."""

import itertools
import json
import re

import browser_helpers
import pytest
from browser_helpers import PHONE, PYTHON_TIMEOUT_MS, run_code, run_code_and_edit_it, write_code
from playwright.sync_api import expect
from saving_helpers import delete_progress, export_file, import_file, open_tab, saved

from lessons.build_it.rounds import ROUNDS
from lessons.catalog import exercises
from lessons.catalog.excerpts import read_source
from tests.webapp.classroom.rooms.test_two_releases import unpack_release

SOLUTIONS = {round.number: read_source(f"build_it/versions/{round.solution}.py") for round in ROUNDS}
ROUND_1 = "/build?round=1"
RELEASE_0_4_0 = "0de34a69"
RESTORE = "Restore the code that passed"


def button(page, name):
    return page.get_by_role("button", name=name, exact=True)


def pass_with(page, code):
    write_code(page, code)
    run_code(page)


def sign(round, name):
    """Return a learner's own solution to a round."""
    return f"{SOLUTIONS[round]}NAME = {name!r}\n"


def read_list(page, opener="Download"):
    """Open the list, choose each row in turn and close it again. Return each row's title and code."""
    button(page, opener).click()
    dialog = page.get_by_test_id("pass-question")
    expect(dialog).to_be_visible()
    rows = dialog.locator("label").all()
    expect(dialog.locator(":checked")).to_have_count(1 if len(rows) == 1 else 0)
    shown = []
    for row in rows:
        row.click()
        shown.append((row.locator("span").text_content(), page.get_by_test_id("pass-preview").text_content()))
    button(page, "Cancel").click()
    return shown


def choose(page, index, opener="Download"):
    button(page, opener).click()
    page.get_by_test_id("pass-question").get_by_role("radio").nth(index).check()


def download(page, index):
    choose(page, index)
    return read_download(page, button(page, "Download this code").click)


def read_download(page, press):
    with page.expect_download() as download:
        press()
    assert download.value.suggested_filename == "checkout.py"
    return download.value.path().read_text(encoding="utf-8")


def passes_on_server(page):
    return [file["text"] for file in saved(page).get("code", []) if file["name"].startswith("passed/")]


def import_pass(page, text):
    """Import a pass under a name that is always the same, as if the file had been edited."""
    code = [{"name": "passed/build-1/home/1700000000000.py", "text": text, "earlier": []}]
    import_file(page, json.dumps({**saved(page), "code": code}).encode())
    expect(page.locator(".notice.good")).to_be_visible()


def test_a_pass_is_handed_in_after_the_next_round_breaks_it_and_the_storage_is_cleared(visit, violations):
    page, _ = visit()
    mine = sign(3, "₦")
    rows = [("In the editor: not known to pass", "broken("), ("Passed round 3", mine)]
    page.goto("/build?round=3")
    pass_with(page, mine)
    expect(page.get_by_test_id("pass-notice")).to_be_hidden()
    page.locator("#result").get_by_role("link", name="Round 4").click()
    expect(page.locator("#build-it")).to_have_attribute("data-round", "4")
    write_code(page, "broken(")
    expect(page.get_by_test_id("pass-notice")).to_be_hidden()
    assert read_list(page) == rows
    assert download(page, 1) == mine
    expect(page.locator("textarea")).to_have_value("broken(")
    page.goto("/glossary")
    saved(page)
    page.evaluate("localStorage.clear()")

    page.goto("/build?round=2")  # This round has no pass of its own.
    expect(page.get_by_test_id("pass-notice")).to_contain_text("This isn't the code that passed round 2.")
    assert violations(page) == []
    assert read_list(page) == read_list(page, RESTORE) == rows
    assert download(page, 0) == "broken("

    choose(page, 1, RESTORE)
    assert violations(page) == []
    button(page, "Put it in the editor").click()
    expect(page.get_by_test_id("pass-notice")).to_be_hidden()
    assert read_list(page) == [("In the editor: passed round 3", mine)]
    button(page, "Restore draft").click()
    button(page, "Replace").click()
    expect(page.locator("textarea")).to_have_value("broken(")


def test_partial_credit_is_handed_in_by_keyboard(visit):
    page, _ = visit()
    page.goto("/build?round=2")
    pass_with(page, sign(2, "Ada"))
    page.goto("/build?round=3")
    write_code(page, "broken(")
    button(page, "Download").press("Enter")
    expect(button(page, "Download this code")).to_be_disabled()
    expect(page.get_by_test_id("pass-preview")).to_have_text("Choose a version to see its code.")
    expect(page.get_by_role("dialog", name="2 versions")).to_be_visible()
    page.keyboard.press("Escape")
    expect(button(page, "Download")).to_be_focused()

    for key in ("Enter", "ArrowDown", "Tab", "Tab"):
        page.keyboard.press(key)

    assert read_download(page, lambda: page.keyboard.press("Enter")) == sign(2, "Ada")
    expect(page.locator("[data-status]:focus")).to_have_text("Downloaded the code (passed round 2).")


def test_our_code_says_so_and_the_learners_own_is_still_handed_in(visit):
    page, _ = visit()
    ours = f"# Ada Obi\n{SOLUTIONS[3]}"  # The grader would call this a copy of our code.
    page.goto("/build?round=3")
    assert read_list(page) == [("In the editor: not known to pass, a copy of our code", SOLUTIONS[2])]
    pass_with(page, sign(3, "Ada"))
    pass_with(page, ours)

    expect(page.get_by_test_id("pass-notice")).to_contain_text("Other code has also passed round 3.")
    assert read_list(page) == [
        ("In the editor: passed round 3, a copy of our code", ours),
        ("Passed round 3", sign(3, "Ada")),
    ]
    assert download(page, 1) == sign(3, "Ada")
    assert passes_on_server(page) == [sign(3, "Ada"), ours]


def test_two_students_with_one_cookie_each_hand_in_their_own_code_on_a_phone(visit):
    page, _ = visit(viewport=PHONE, has_touch=True, is_mobile=True)
    ada, bola = sign(3, "Ada"), sign(3, "Bola")
    page.goto("/build?round=3")
    for code in (ada, bola, ada):  # Checking Ada's again doesn't make it the newest.
        pass_with(page, code)
    write_code(page, "broken(")

    assert read_list(page)[1:] == [("Passed round 3", bola), ("Passed round 3", ada)]
    assert (download(page, 1), download(page, 2)) == (bola, ada)
    choose(page, 2)
    dialog = page.get_by_test_id("pass-question")
    expect(dialog.locator("small").last).to_contain_text(re.compile(r"\d:\d\d"))
    for part in dialog.locator("small, pre, button").all():
        expect(part).to_be_in_viewport(ratio=1)


def test_two_learners_on_one_browser_see_the_same_list_and_the_server_keeps_them_apart(visit):
    page, _ = visit()
    first, second = sign(1, "first"), sign(1, "second")
    rows = [("In the editor: passed round 1", second), ("Passed round 1", first)]
    page.goto(ROUND_1)
    pass_with(page, first)
    saved(page)
    cookies = page.context.cookies()
    page.context.clear_cookies()

    page.goto(ROUND_1)
    pass_with(page, second)
    assert passes_on_server(page) == [second]
    assert read_list(page) == rows

    page.goto("/glossary")
    saved(page)
    page.context.clear_cookies()
    page.context.add_cookies(cookies)
    page.goto(ROUND_1)
    assert passes_on_server(page) == [first]
    assert read_list(page) == rows


def test_the_browser_keeps_the_pass_that_the_server_drops_for_a_sixth(visit):
    page, _ = visit()
    five = [f"number = {number}" for number in range(1, 6)]
    for id, text in enumerate(five, 1):
        page.request.post("/progress/code?editor=passed/build-1.py", form={"id": id, "text": text})
    page.goto(ROUND_1)
    pass_with(page, sign(1, "sixth"))
    assert five[0] not in passes_on_server(page)

    page.reload()

    assert [code for _, code in read_list(page)] == [sign(1, "sixth"), *reversed(five)]


def test_an_open_list_shows_a_pass_as_soon_as_its_check_ends(visit):
    page, _ = visit()
    page.goto(ROUND_1)
    write_code(page, sign(1, "Ada"))

    page.evaluate("for (const name of ['run', 'save-file']) document.querySelector(`[data-${name}]`).click()")

    row = page.get_by_role("radio", name="In the editor: passed round 1")
    expect(row).to_be_checked(timeout=PYTHON_TIMEOUT_MS)
    assert read_download(page, button(page, "Download this code").click) == sign(1, "Ada")


@pytest.mark.parametrize("focused", [":checked", "pre"])
def test_a_check_that_passes_keeps_the_choice_and_the_focus_in_an_open_list(visit, focused):
    page, _ = visit()
    import_pass(page, "older = 1")
    page.goto(ROUND_1)
    write_code(page, sign(1, "Ada"))
    dialog = page.get_by_test_id("pass-question")

    dialog.evaluate(
        """(dialog, focused) => {
          for (const name of ["run", "save-file"]) document.querySelector(`[data-${name}]`).click();
          dialog.querySelectorAll("input")[1].click();
          dialog.querySelector(focused).focus();
        }""",
        focused,
    )

    expect(dialog).to_contain_text("In the editor: passed round 1", timeout=PYTHON_TIMEOUT_MS)
    expect(dialog.get_by_role("radio").last).to_be_checked()
    expect(dialog.locator(focused)).to_be_focused()
    assert read_download(page, button(page, "Download this code").click) == "older = 1"


def test_the_list_says_if_a_ticked_round_has_no_code_until_another_tab_imports_it(visit):
    page, _ = visit(ROUND_1)
    pass_with(page, sign(1, "mine"))
    page.goto("/glossary")
    progress = saved(page)
    page, _ = visit()
    import_file(page, json.dumps({**progress, "code": []}).encode())
    expect(page.locator(".notice.good")).to_be_visible()
    page.goto(ROUND_1)
    button(page, "Download").click()
    dialog = page.get_by_test_id("pass-question")
    expect(dialog).to_contain_text("You passed round 1, but that code isn't stored here.")

    import_pass(open_tab(page, "/glossary"), sign(1, "mine"))

    expect(dialog.get_by_text("Passed round 1", exact=True)).to_be_visible()
    expect(dialog).not_to_contain_text("isn't stored")


def test_the_list_names_the_highest_round_that_has_no_code_on_an_earlier_rounds_page(visit):
    page, _ = visit("/build?round=2")
    pass_with(page, sign(2, "mine"))
    page.goto("/glossary")
    progress = saved(page)
    page, _ = visit()
    import_file(page, json.dumps({**progress, "code": []}).encode())
    expect(page.locator(".notice.good")).to_be_visible()
    import_pass(page, sign(1, "mine"))
    page.goto(ROUND_1)

    button(page, "Download").click()

    expect(page.get_by_test_id("pass-question")).to_contain_text("You passed round 2, but that code isn't stored here.")


def test_a_pass_that_was_stored_as_a_draft_says_that_it_may_be_ours_and_stays_last(visit):
    page, _ = visit()
    replaced = {"text": SOLUTIONS[3], "at": "2023-11-14T22:13:20.002Z", "passed": "round 3"}
    code = [
        {"name": "build-it/checkout.py", "text": "broken(", "earlier": [replaced]},
        {"name": f"passed/{ROUNDS[2].slug}/home/1700000000000.py", "text": "mine = 1", "earlier": []},
    ]
    import_file(page, json.dumps({**saved(page), "code": code}).encode())
    expect(page.locator(".notice.good")).to_be_visible()
    page.goto("/build?round=3")
    button(page, "Restore draft").click()  # It may be a classmate's, so it's shown first.
    expect(page.get_by_label("Earlier drafts")).to_contain_text("Passed round 3")
    page.reload()
    for index in (2, 1):
        choose(page, index)
        button(page, "Put it in the editor").click()
    write_code(page, "broken(")

    assert [code for _, code in read_list(page)] == ["broken(", "mine = 1", SOLUTIONS[3]]
    expect(page.get_by_test_id("pass-question").locator("small").last).to_have_text(
        re.compile(r"^\d+ lines · This is an earlier pass whose time and origin aren't known, so it may be our code.$")
    )


def test_an_exercise_keeps_each_text_that_was_checked(visit):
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

    assert passes_on_server(page) == [newer, older, solution]
    assert read_list(page, RESTORE) == [
        ("In the editor: not known to pass", "fails = 1"),
        ("Passed this exercise, a copy of our code", solution),
        ("Passed this exercise", newer),
        ("Passed this exercise", older),
    ]
    choose(page, 2, RESTORE)
    expect(button(page, "Download this code")).to_have_count(0)
    button(page, "Put it in the editor").click()
    expect(page.locator("textarea")).to_have_value(newer)


def test_a_tick_without_code_does_not_say_that_the_editors_code_passed(visit):
    page, _ = visit()
    page.request.post("/progress/solved/build-1")
    page.goto(ROUND_1)
    write_code(page, "mine = 1")

    assert read_list(page) == [("In the editor: not known to pass", "mine = 1")]


@pytest.mark.slow
def test_this_release_and_0_4_0_read_each_others_passes(visit, server, tmp_path, monkeypatch):
    def run_release(folder):
        server.kill()
        monkeypatch.setattr(browser_helpers, "ROOT", folder)
        server.start()

    def pass_three_times():
        """Return what the browser has stored, and its progress file."""
        page, _ = visit()
        page.goto(ROUND_1)
        for code in codes:
            pass_with(page, code)
        file = export_file(page)
        saved(page)
        return page.context.storage_state(), file

    def open_each_store(state, file):
        """Yield three browsers, which have the passes only in their storage, only on the server, and from a file."""
        for kept in ("origins", "cookies", None):
            page, _ = visit(storage_state={kept: state[kept]} if kept else None)
            if not kept:
                import_file(page, file)
                expect(page.locator(".notice.good")).to_be_visible()
            page.goto(ROUND_1)
            write_code(page, "broken(")
            yield page
            page.close()

    def read_old_list(page, opener, name):
        button(page, opener).click()
        select = page.get_by_role("combobox", name=name)
        for index in range(select.locator("option").count()):
            select.select_option(index=index)
            yield select.locator("+ pre").text_content()

    codes = [sign(1, name) for name in ("first", "second", "third")]
    new, old = browser_helpers.ROOT, unpack_release(RELEASE_0_4_0, tmp_path)
    from_new = pass_three_times()
    try:
        run_release(old)
        from_old = pass_three_times()
        for page in open_each_store(*from_new):
            found = set(read_old_list(page, "Download", "Code that passed"))
            if button(page, "Restore draft").is_visible():
                found |= set(read_old_list(page, "Restore draft", "Earlier drafts"))
            assert found == set(codes)
    finally:
        run_release(new)

    for page in open_each_store(*from_old):
        assert read_list(page)[1:] == [("Passed round 1", code) for code in reversed(codes)]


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
    assert read_list(elsewhere, RESTORE)[1:] == [("Passed round 1", "first = 1"), ("Passed round 1", "second = 1")]
    assert passes_on_server(elsewhere) == []

    button(elsewhere, RESTORE).click()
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

    assert download(page, 1) == mine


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
