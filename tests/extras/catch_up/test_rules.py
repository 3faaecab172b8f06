"""The selection of events for GitHub to redeliver."""

from datetime import UTC, datetime, timedelta

import pytest

from relay.extras.catch_up.rules import (
    Attempt,
    MissedEvent,
    Selection,
    deduplication_window,
    points_to,
    select_missed,
    timed_out_before_move,
)

SINCE = datetime(2026, 1, 1, tzinfo=UTC)


def select(*statuses, first_hour=0, **options):
    """Select among one event's attempts, which are given oldest first and are an hour apart."""
    attempts = [
        Attempt(number, "guid", SINCE + timedelta(hours=first_hour + number), number > 0, status, "issues", "opened")
        for number, status in enumerate(statuses)
    ]
    return select_missed("hook", attempts[::-1], Selection(SINCE, "github", **options))


@pytest.mark.parametrize(
    ("statuses", "missed"), [([0], 1), ([301], 1), ([503, 401], 1), ([204], 0), ([0, 200], 0), ([200, 500], 0)]
)
def test_event_without_a_2xx_is_missed(statuses, missed):
    assert len(select(*statuses)) == missed
    assert len(select(*statuses, after_restore=True)) == 1


def test_redelivery_does_not_keep_an_event_in_the_period():
    assert select(0, 0, 0, first_hour=-1) == []


@pytest.mark.parametrize(
    ("statuses", "selected_ids"), [([0, 200], [1]), ([0, 500, 200, 200], [2]), ([200, 500], []), ([0, 500], [])]
)
def test_restore_selects_an_older_event_whose_redelivery_succeeded_in_the_period(statuses, selected_ids):
    missed = select(*statuses, first_hour=-1, after_restore=True)
    assert [event.original.id for event in missed] == selected_ids
    assert select(*statuses, first_hour=-1) == []


def test_latest_attempt_decides_whether_an_event_is_too_large():
    assert [select(*each)[0].is_too_large for each in ((0, 413), (413, 0))] == [True, False]


def test_patterns_select_types():
    assert [len(select(0, patterns=[each])) for each in ("github.issues.*", "*.opened", "github.push")] == [1, 1, 0]


@pytest.mark.parametrize("moved_at", [0, 1, 37, 100])
@pytest.mark.parametrize("later_url", ["https://hooks.example.com/in/abc", ""])
def test_move_is_found_with_few_requests(moved_at, later_url):
    events = [
        MissedEvent("hook", Attempt(n, str(n), SINCE, False, 0, "push", status="timed out"), ()) for n in range(100)
    ]
    requested = []

    def url_of(event):
        requested.append(event)
        return "https://example.com/github" if event.original.id < moved_at else later_url

    assert timed_out_before_move([*select(500), *events], url_of) == events[:moved_at]
    assert len(requested) <= 8


def test_retention_shortens_the_window():
    assert [deduplication_window(each).days for each in (1, 30)] == [1, 8]


@pytest.mark.parametrize(
    ("path", "expected"), [("/in/abc", True), ("/relay/in/abc/?a=1", True), ("/in/abcd", False), ("/?a=/in/abc", False)]
)
def test_webhook_is_recognized_by_its_path(path, expected):
    assert points_to(f"https://hooks.example.com{path}", "http://127.0.0.1:8080/in/abc") is expected
