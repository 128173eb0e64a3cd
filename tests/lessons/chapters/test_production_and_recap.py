"""Check that the two closing chapters keep the topics of the source lesson."""

import pytest

from lessons.catalog import contents, excerpts

TOPICS = {
    "production": [
        *("SKIP LOCKED", "BullMQ", "persistence", "RabbitMQ", "SQS", "Kafka"),
        *("waiting jobs", "age of the oldest job", "failure rate", "dead-letter queue", "backlog"),
        *("SIGTERM", "idempotent", "stale", "password", "validate", "@zudojs/queue", "zudo-scheduler"),
    ],
    "recap": [
        *("lease", "at-least-once", "exponential backoff", "jitter", "dead-letter queue", "idempotency key"),
        *("outbox", "FOR UPDATE SKIP LOCKED", "subscriber", "poison message", "exactly-once", "backend-files"),
    ],
}


@pytest.mark.parametrize("slug", TOPICS)
def test_chapter_covers_the_source_lessons_topics(slug):
    text = excerpts.read_source(f"{contents.chapter(slug).folder}/text.md").lower()

    assert [topic for topic in TOPICS[slug] if topic.lower() not in text] == []
