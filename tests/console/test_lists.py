"""Claims about filters in urls and the way between pages."""

from __future__ import annotations

import pytest
from starlette.datastructures import QueryParams

from relay.console.calls import ApiRefused
from relay.console.lists import MOST_BACK, Asked, moment, wrong_fields

FIELDS = ("type", "since")


def asked(query: str) -> Asked:
    return Asked.read("/console/events", QueryParams(query), FIELDS, moments=["since"])


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("2026-11-30", "2026-11-30T00:00:00Z"),
        ("2026-11-30 09:05", "2026-11-30T09:05:00Z"),
        ("2026-11-30T09:05:07.25", "2026-11-30T09:05:07.25Z"),
        ("2026-11-30T09:05:00+01:00", "2026-11-30T09:05:00+01:00"),
        ("2026-11-30T09:05:00Z", "2026-11-30T09:05:00Z"),
        ("yesterday", "yesterday"),
        ("٢٠٢٦-11-30", "٢٠٢٦-11-30"),
    ],
)
def test_a_time_without_an_offset_is_utc_and_what_is_none_is_left_to_the_api(typed: str, meant: str) -> None:
    assert moment(typed) == meant


def test_a_page_is_named_by_its_url() -> None:
    page = asked("type=a.b&since=2026-11-30&from=one&from=two")
    assert page.query == {"type": "a.b", "since": "2026-11-30T00:00:00Z", "cursor": "two"}
    assert page.url(page.trail) == "/console/events?type=a.b&since=2026-11-30&from=one&from=two"


def test_the_ways_lead_to_the_neighbours() -> None:
    page = asked("type=a.b&from=one&from=two")
    ways = page.ways("three")
    assert ways.newest == "/console/events?type=a.b"
    assert ways.newer == "/console/events?type=a.b&from=one"
    assert ways.older == "/console/events?type=a.b&from=one&from=two&from=three"


def test_the_newest_page_has_no_newer_and_the_last_no_older_one() -> None:
    ways = asked("").ways(None)
    assert (ways.newest, ways.newer, ways.older) == (None, None, None)


def test_an_url_stays_one_however_far_somebody_goes() -> None:
    page = asked("")
    for number in range(3 * MOST_BACK):
        older = page.ways(f"cursor-{number}").older
        assert older is not None
        page = asked(older.partition("?")[2])
    assert len(page.trail) == MOST_BACK
    assert page.query["cursor"] == f"cursor-{3 * MOST_BACK - 1}"


def test_what_the_api_says_stands_beside_its_field() -> None:
    refused = ApiRefused(400, {"code": "bad_filter", "title": "", "detail": "type: no; not so: ever; since: when?"})
    assert wrong_fields(refused, FIELDS) == {"type": "no; not so: ever", "since": "when?"}


def test_what_is_about_no_field_is_said_anyway() -> None:
    refused = ApiRefused(400, {"code": "bad_filter", "title": "", "detail": "unknown here: 'x'"})
    assert wrong_fields(refused, FIELDS) == {"": "unknown here: 'x'"}


def test_another_trouble_is_no_fault_of_a_filter() -> None:
    refused = ApiRefused(404, {"code": "not_found", "title": "", "detail": "away"})
    with pytest.raises(ApiRefused):
        wrong_fields(refused, FIELDS)
