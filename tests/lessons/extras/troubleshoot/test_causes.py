"""The format of the files in lessons/extras/troubleshoot/cause_pages/."""

import itertools
import re

import pytest

from lessons import ContentError
from lessons.authoring.mistakes import check_name, located
from lessons.catalog import excerpts, queue_products
from lessons.catalog.excerpts import read_source
from lessons.extras.troubleshoot import causes
from lessons.extras.troubleshoot.symptoms import SYMPTOMS, SYMPTOMS_BY_SLUG

EXAMPLE = read_source("extras/troubleshoot/cause_pages/130_crash-before-ack.md")
EXAMPLE += "\n## Doesn't apply to\n\n- Temporal: Only an example.\n"


@pytest.mark.parametrize("symptom", SYMPTOMS, ids=lambda symptom: symptom.slug)
def test_answers_that_fit_a_cause_can_put_it_in_the_top_three(symptom):
    for cause in causes.rank_causes(symptom):
        honest = [[*cause.clues.intersection(question.answers), None] for question in symptom.questions]
        rankings = (causes.rank_causes(symptom, [*filter(None, answers)]) for answers in itertools.product(*honest))
        assert any(cause in ranking[:3] for ranking in rankings), cause.slug


@pytest.mark.parametrize("symptom", SYMPTOMS, ids=lambda symptom: symptom.slug)
def test_every_offered_answer_exists_fits_a_cause_and_hides_none(symptom):
    everything = causes.rank_causes(symptom)
    for clue in symptom.clues.split():
        ranked = causes.rank_causes(symptom, [clue])
        assert clue in ranked[0].clues
        assert len(ranked) == len(everything)


@pytest.mark.parametrize("symptom", SYMPTOMS, ids=lambda symptom: symptom.slug)
def test_a_search_for_a_symptoms_title_names_that_symptom(symptom):
    assert re.search(symptom.pattern, " ".join(re.findall(r"\w+", symptom.title.lower())))


@pytest.mark.parametrize("symptom", SYMPTOMS, ids=lambda symptom: symptom.slug)
def test_the_first_cause_always_fits_what_the_logs_show(symptom):
    for answers in itertools.product(*(question.answers for question in symptom.questions)):
        assert answers[0] in causes.rank_causes(symptom, answers)[0].clues, answers


@pytest.mark.parametrize("symptom", SYMPTOMS, ids=lambda symptom: symptom.slug)
def test_no_answers_put_a_cause_that_the_stack_cannot_have_before_one_that_it_can(symptom):
    for product in causes.stacks().values():
        for answers in itertools.product(*([*question.answers, ""] for question in symptom.questions)):
            impossible = [bool(cause.why_not(product)) for cause in causes.rank_causes(symptom, answers, product)]
            assert not impossible[0], (product.slug, answers)
            assert impossible == sorted(impossible), (product.slug, answers)


def test_a_tie_goes_to_a_cause_that_has_a_line_for_the_stack():
    celery = causes.stacks()["celery"]
    ranked = causes.rank_causes(SYMPTOMS_BY_SLUG["backlog-grows"], ["waiting-idle", "all"], celery)
    assert "job-table-too-large" not in [cause.slug for cause in ranked[:3]]


def test_no_setting_says_that_its_cause_cannot_happen():
    """The ranking can't read such a sentence, so it belongs under "Doesn't apply to"."""
    denial = re.compile(r"can't happen|doesn't apply to|There is no lease")
    assert [(each.slug, name) for each in causes.causes() for name, text in each.settings if denial.search(text)] == []


def test_no_reason_for_ruling_out_a_product_makes_an_exception():
    exception = re.compile(r"\b(Pro|Enterprise|Open-source|unless|built-in|[Bb]y default|If you|only .* if)\b")
    for cause in causes.causes():
        assert [titles for titles, reason in cause.ruled_out if exception.search(reason)] == [], cause.slug


@pytest.mark.parametrize(
    ("slug", "stack", "says"),
    [
        ("broker-lost-data", "sqs", "PurgeQueue"),
        ("stuck-running", "sidekiq", "super_fetch!"),
        ("stuck-running", "celery", "own status column"),
        ("stuck-running", "django-q2", "own status column"),
        ("dead-lettered-unstarted", "bullmq", "`batch`"),
        ("lease-too-long", "sidekiq", "super_fetch!"),
        ("early-ack", "bullmq", "missing `await`"),
    ],
)
def test_a_product_that_only_sometimes_has_a_cause_gets_an_ordinary_line(slug, stack, says):
    assert says in causes.cause(slug).line_for(causes.stacks()[stack])


def test_every_clue_of_a_cause_can_be_answered():
    for cause in causes.causes():
        assert cause.clues <= {clue for symptom in cause.symptoms for clue in symptom.clues.split()}, cause.slug


def test_every_cause_names_settings():
    assert [cause.slug for cause in causes.causes() if len(cause.settings) < 2] == []


def test_every_line_is_for_a_registered_product_or_a_tool_that_is_not_a_queue():
    tools = ["APScheduler", "Docker Compose", "Kubernetes", "PostgreSQL", "Redis", "SQLAlchemy", "Stripe"]
    titles = [product.title for product in queue_products.products()]
    for cause in causes.causes():
        with located(f"lessons/extras/troubleshoot/cause_pages/*_{cause.slug}.md"):
            for name, _ in cause.settings:
                check_name(name, titles + tools, "queue product, or tool in this test, named")


def test_a_line_for_a_tool_links_to_its_documentation():
    titles = {product.title for product in queue_products.products()}
    for cause in causes.causes():
        assert [name for name, line in cause.settings if name not in titles and "](https://" not in line] == []


@pytest.mark.parametrize(
    ("setting", "warning"),
    [
        ("appendonly", "CONFIG SET appendonly yes"),
        ("restart.*noeviction", "CONFIG SET appendonly yes"),
        (r"Retry\b.*interval", "--with-scheduler"),
        ("removeOnFail", "deletes"),
        ("acks_late=True|task_acks_late", "twice|redelivery"),
        ("task_reject_on_worker_lost", "loop"),
        ("`x-[a-z-]+`", "PRECONDITION_FAILED|can't be changed"),
        ("delivery-limit", "dead-letter.exchange`? routes"),
        ("dead_letter_policy", "subscription first"),
        ("dead_letter_policy", "service account needs permission"),
        ("CONFIG SET", "Hosted Redis usually blocks"),
        ("pooler|PgBouncer", "transaction (mode|pooler)"),
        ("retryUntil", "counts from dispatch"),
        ("(in|to|through) (the|a)( quorum)? queue's policy", "other keys"),
        ("removeOnComplete: ", "queue.clean"),
        ("discard_on|deleteWhenMissingModels", "drops it"),
        ("worker_disable_prefetch", "gevent"),
        ("unique_for", "unique!"),
        ("publisher confirms", "persistent, `mandatory`"),
        ("publisher confirms", r"\[durable queues\]\(/troubleshoot/broker-lost-data"),
    ],
)
def test_a_setting_that_can_do_harm_has_its_warning_in_the_same_line(setting, warning):
    lines = [line for cause in causes.causes() for line in (cause.fix, *dict(cause.settings).values())]
    lines += [answer.text for product in queue_products.products() for answer in product.answers.values()]
    risky = [line for line in lines if re.search(setting, line)]
    assert risky
    assert [line for line in risky if not re.search(warning, line)] == []


@pytest.mark.parametrize(
    "warning",
    ["erase", "deletes its (messages|backlog)", "messages are lost", "drops transient", "truncate", "are deleted"],
)
def test_a_warning_about_losing_jobs_is_in_the_first_sentence(warning):
    lines = [line for cause in causes.causes() for line in (cause.fix, *dict(cause.settings).values())]
    risky = [paragraph for line in lines for paragraph in line.split("\n\n") if re.search(warning, paragraph)]
    assert risky
    assert [paragraph for paragraph in risky if not re.search(warning, paragraph.partition(". ")[0])] == []


def test_celery_line_that_names_one_brokers_timeout_covers_the_other_broker():
    for cause in causes.causes():
        line = cause.line_for(causes.stacks()["celery"])
        assert "visibility_timeout" not in line or ("On Redis" in line and "On RabbitMQ" in line), cause.slug


def test_celery_has_a_separate_paragraph_for_each_broker():
    for cause in causes.causes():
        for paragraph in cause.line_for(causes.stacks()["celery"]).split("\n\n"):
            assert not re.search(r"\. \W*On (RabbitMQ|SQS)", paragraph), cause.slug


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("# The worker", "The worker", "must start with a title"),
        ("stack: ", "stak: ", 'field "stak". Use one of: .*stack'),
        ("stack: ", "stack: x", '"x.*Use one of: claim'),
        ("clues: ", "show: ", "must also have these fields: clues"),
        ("## The fix", "## Fix", "must have these sections"),
        ("symptoms: ran-twice", "symptoms: exploded", "symptoms must be among"),
        ("clues: crash", "clues: crsh", "clues must be among .* not crsh"),
        ("broken: [", "broken: ", "must be a link"),
        ("(/playground?", "(/redelivery?", "two playground URLs or two scenario URLs"),
        ("fixed: ", "show: ", "two playground URLs or two scenario URLs"),
        ("- SQS: ", "- SQS ", "each setting"),
        ("- SQS: ", "- Celery: ", "Celery is listed twice"),
        ("- Temporal: ", "- Sidekick: ", '"Sidekick". Use one of: .*Sidekiq'),
        ("- Temporal: ", "- Oban, SQS: ", "SQS can't have a setting"),
    ],
)
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_malformed_file_is_rejected_with_its_name(old, new, message, encoding, tmp_path, monkeypatch):
    file = "extras/troubleshoot/cause_pages/010_my-cause.md"
    (tmp_path / file).parent.mkdir(parents=True)
    (tmp_path / file).write_text(EXAMPLE.replace(old, new, 1), encoding=encoding)
    causes.causes()  # This caches the real products, which a cause refers to.
    monkeypatch.setattr(causes, "LESSONS", tmp_path)
    monkeypatch.setattr(excerpts, "LESSONS", tmp_path)

    with pytest.raises(ContentError, match=f"lessons/{file}: .*{message}"):
        causes.causes.__wrapped__()
