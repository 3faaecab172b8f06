"""Test URL filters and pagination links."""

import pytest
from starlette.datastructures import QueryParams

from relay.extras.console.lists import MAX_CURSORS, ListRequest, filter_errors, to_rfc3339
from relay.services.parsing import bad_filter
from relay.services.receipts.service import ReceiptQuery
from relay.web.errors import ErrorCode, ProblemError, reject

FIELDS = ("type", "since")


def parse_query(query: str) -> ListRequest:
    return ListRequest.read("/console/events", QueryParams(query), FIELDS, time_fields=["since"])


@pytest.mark.parametrize(
    ("typed", "expected"),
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
def test_time_defaults_to_utc_and_invalid_time_passes_through(typed: str, expected: str) -> None:
    assert to_rfc3339(typed) == expected


def test_filters_and_cursors_round_trip_through_url() -> None:
    page = parse_query("type=a.b&since=2026-11-30&from=one&from=two")
    assert page.params(ReceiptQuery) == ReceiptQuery(type="a.b", since="2026-11-30T00:00:00Z", cursor="two")
    assert page.url(page.cursors) == "/console/events?type=a.b&since=2026-11-30&from=one&from=two"


def test_links_point_to_adjacent_pages() -> None:
    page = parse_query("type=a.b&from=one&from=two")
    links = page.links("three")
    assert links.newest == "/console/events?type=a.b"
    assert links.newer == "/console/events?type=a.b&from=one"
    assert links.older == "/console/events?type=a.b&from=one&from=two&from=three"


def test_single_page_has_no_pagination_links() -> None:
    links = parse_query("").links(None)
    assert (links.newest, links.newer, links.older) == (None, None, None)


def test_cursor_history_in_url_is_bounded() -> None:
    page = parse_query("")
    for number in range(3 * MAX_CURSORS):
        older = page.links(f"cursor-{number}").older
        assert older is not None
        page = parse_query(older.partition("?")[2])
    assert len(page.cursors) == MAX_CURSORS
    assert page.params(ReceiptQuery).cursor == f"cursor-{3 * MAX_CURSORS - 1}"


def test_filter_errors_are_mapped_to_fields() -> None:
    rejection = bad_filter("type", "no; since: when?")
    assert filter_errors(rejection, FIELDS) == {"type": "no; since: when?"}


def test_error_without_field_is_kept() -> None:
    rejection = reject(ErrorCode.BAD_FILTER, "Unknown parameter 'x'.")
    assert filter_errors(rejection, FIELDS) == {"": "Unknown parameter 'x'."}


def test_other_rejections_are_reraised() -> None:
    rejection = reject(ErrorCode.NOT_FOUND, "away")
    with pytest.raises(ProblemError):
        filter_errors(rejection, FIELDS)
