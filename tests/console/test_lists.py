"""Test URL filters and pagination links."""

from __future__ import annotations

import pytest
from starlette.datastructures import QueryParams

from relay.console.lists import MOST_BACK, Asked, moment, wrong_fields
from relay.services.receipts.service import ReceiptQuery
from relay.web.problems import ErrorCode, Refused, refuse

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
    assert page.params(ReceiptQuery) == ReceiptQuery(type="a.b", since="2026-11-30T00:00:00Z", cursor="two")
    assert page.url(page.cursors) == "/console/events?type=a.b&since=2026-11-30&from=one&from=two"


def test_the_ways_lead_to_the_neighbours() -> None:
    page = asked("type=a.b&from=one&from=two")
    ways = page.links("three")
    assert ways.newest == "/console/events?type=a.b"
    assert ways.newer == "/console/events?type=a.b&from=one"
    assert ways.older == "/console/events?type=a.b&from=one&from=two&from=three"


def test_the_newest_page_has_no_newer_and_the_last_no_older_one() -> None:
    ways = asked("").links(None)
    assert (ways.newest, ways.newer, ways.older) == (None, None, None)


def test_an_url_stays_one_however_far_somebody_goes() -> None:
    page = asked("")
    for number in range(3 * MOST_BACK):
        older = page.links(f"cursor-{number}").older
        assert older is not None
        page = asked(older.partition("?")[2])
    assert len(page.cursors) == MOST_BACK
    assert page.params(ReceiptQuery).cursor == f"cursor-{3 * MOST_BACK - 1}"


def test_what_the_api_says_stands_beside_its_field() -> None:
    refused = refuse(ErrorCode.BAD_FILTER, "type: no; not so: ever; since: when?")
    assert wrong_fields(refused, FIELDS) == {"type": "no; not so: ever", "since": "when?"}


def test_what_is_about_no_field_is_said_anyway() -> None:
    refused = refuse(ErrorCode.BAD_FILTER, "unknown here: 'x'")
    assert wrong_fields(refused, FIELDS) == {"": "unknown here: 'x'"}


def test_another_trouble_is_no_fault_of_a_filter() -> None:
    refused = refuse(ErrorCode.NOT_FOUND, "away")
    with pytest.raises(Refused):
        wrong_fields(refused, FIELDS)
