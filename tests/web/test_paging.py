"""Tests for pages and cursors."""

from uuid import UUID

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.web.errors import ErrorCode, ProblemError
from relay.web.paging import BY_ID, Paginator

ENDPOINTS = Paginator("endpoints", BY_ID)

filters = st.lists(st.none() | st.text(max_size=5), max_size=3)


@given(st.uuids(), st.sampled_from(["endpoints", "deliveries", "x"]), filters)
def test_cursor_round_trips(position: UUID, name: str, values: list[str | None]) -> None:
    assert Paginator(name, BY_ID, values).read_cursor(Paginator(name, BY_ID, values).write_cursor(position)) == position


@given(st.text(max_size=60) | st.text(alphabet="AQGiKrCNp3DftsF2PjYtA2llbmRwb2ludHM-_=", max_size=60))
def test_arbitrary_text_is_not_a_cursor(text: str) -> None:
    with pytest.raises(ProblemError) as raised:
        ENDPOINTS.read_cursor(text)
    assert raised.value.problem.code is ErrorCode.BAD_CURSOR


@given(st.uuids())
def test_cursor_is_bound_to_its_list(position: UUID) -> None:
    with pytest.raises(ProblemError):
        Paginator("deliveries", BY_ID).read_cursor(ENDPOINTS.write_cursor(position))


@given(st.uuids(), filters, filters)
def test_cursor_is_bound_to_its_filter(position: UUID, values: list[str | None], other: list[str | None]) -> None:
    cursor = Paginator("receipts", BY_ID, values).write_cursor(position)
    if values != other:
        with pytest.raises(ProblemError):
            Paginator("receipts", BY_ID, other).read_cursor(cursor)


def test_cursor_has_one_valid_encoding() -> None:
    cursor = ENDPOINTS.write_cursor(UUID(int=7))
    for spelling in (cursor + "=", cursor + " ", cursor[:-1], cursor + "A", cursor + "AAAA", "x" * 100_000):
        with pytest.raises(ProblemError):
            ENDPOINTS.read_cursor(spelling)


def test_page_with_more_rows_has_cursor() -> None:
    rows = [UUID(int=n) for n in (3, 2, 1)]
    items, cursor = ENDPOINTS.page(rows, 2, lambda row: row)
    assert list(items) == rows[:2]
    assert cursor is not None
    assert ENDPOINTS.read_cursor(cursor) == rows[1]


@pytest.mark.parametrize("count", [0, 1, 2])
def test_last_page_has_no_cursor(count: int) -> None:
    rows = [UUID(int=n) for n in range(count)]
    assert ENDPOINTS.page(rows, 2, lambda row: row) == (rows, None)
