"""Parsing the `Retry-After` header."""

from datetime import UTC, datetime, timedelta, timezone
from email.utils import format_datetime
from math import isfinite

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.delivery.retry_after import parse

NOW = datetime(2026, 11, 30, 8, 49, 37, tzinfo=UTC)
PIECES = [
    "Mon",
    "Monday",
    "Nov",
    ", ",
    " ",
    "-",
    ":",
    "30",
    "00",
    "99",
    "26",
    "2026",
    "0000",
    "08:51:37",
    "24:60:61",
    "GMT",
]
fragments = st.binary(max_size=12).map(lambda raw: "".join(PIECES[byte % len(PIECES)] for byte in raw))


@pytest.mark.parametrize(
    ("text", "seconds"),
    [("0", 0), ("1", 1), ("120", 120), ("007", 7), ("00", 0), (" 5\t", 5), ("7200", 7200)],
)
def test_digits_are_seconds(text: str, seconds: float) -> None:
    assert parse(text, NOW) == seconds


@pytest.mark.parametrize("digits", [11, 400, 5000])
def test_huge_number_is_capped(digits: int) -> None:
    assert parse("9" * digits, NOW) == 10.0**10


@pytest.mark.parametrize(
    "text",
    [
        "",
        " ",
        "-5",
        "-1",
        "+5",
        "1.",
        "1.5.0",
        "1,5",
        "1e3",
        "0x10",
        "soon",
        "5s",
        "5 6",
        "٣",
        "²",
        "5\n",
        "5;",
        "NaN",
        "inf",
    ],
)
def test_invalid_value_is_ignored(text: str) -> None:
    assert parse(text, NOW) is None


@pytest.mark.parametrize(
    "text",
    [
        "Mon, 30 Nov 2026 08:51:37 GMT",
        "Monday, 30-Nov-26 08:51:37 GMT",
        "Mon Nov 30 08:51:37 2026",
        "Mon, 30 Nov 2026 08:51:37 -0000",
        "Mon, 30 Nov 2026 08:51:37 +0000",
        "Mon, 30 Nov 2026 08:51:37 UTC",
        "Mon, 30 Nov 2026 08:51:37",
        "Mon, 30 Nov 2026 10:51:37 +0200",
        "30 Nov 2026 08:51:37 GMT",
        "mon, 30 nov 2026 08:51:37 gmt",
        "Tue, 30 Nov 2026 08:51:37 GMT",
    ],
)
def test_all_date_formats_give_same_delay(text: str) -> None:
    assert parse(text, NOW) == 120


def test_now_may_be_in_any_time_zone() -> None:
    local = NOW.astimezone(timezone(timedelta(hours=-11)))

    assert parse("Mon, 30 Nov 2026 08:51:37 GMT", local) == 120
    assert parse("Monday, 30-Nov-26 08:51:37 GMT", local) == 120


def test_asctime_day_is_space_padded() -> None:
    assert parse("Tue Dec  1 08:49:37 2026", NOW) == 86_400


@pytest.mark.parametrize(
    "text", ["Sun, 06 Nov 1994 08:49:37 GMT", "Sunday, 06-Nov-94 08:49:37 GMT", "Sun Nov  6 08:49:37 1994"]
)
def test_past_date_gives_zero_delay(text: str) -> None:
    assert parse(text, NOW) == 0


@pytest.mark.parametrize(
    "text",
    [
        "Mon, 31 Nov 2026 08:51:37 GMT",
        "Mon, 30 Nov 2026 24:00:00 GMT",
        "Mon, 30 Nov 2026 08:51:61 GMT",
        "Mon, 30 Foo 2026 08:51:37 GMT",
        "Mon Nov  0 08:51:37 2026",
        "2026-11-30T08:51:37Z",
    ],
)
def test_malformed_date_is_ignored(text: str) -> None:
    assert parse(text, NOW) is None


@settings(max_examples=40)
@given(st.integers(0, 250_000_000_000))
def test_any_imf_fixdate_is_parsed(unix_seconds: int) -> None:
    timestamp = datetime.fromtimestamp(unix_seconds, UTC)

    assert parse(format_datetime(timestamp, usegmt=True), NOW) == max(0.0, (timestamp - NOW).total_seconds())


@settings(max_examples=60)
@given(st.binary(max_size=40).map(lambda raw: raw.decode("latin-1")) | fragments)
def test_parse_never_raises_or_returns_negative(text: str) -> None:
    wait = parse(text, NOW)

    assert wait is None or (isfinite(wait) and wait >= 0)


@pytest.mark.parametrize(("text", "seconds"), [("600.0", 600), ("1.5", 1.5), (" 0.25 ", 0.25)])
def test_decimal_seconds_count(text: str, seconds: float) -> None:
    assert parse(text, NOW) == seconds
