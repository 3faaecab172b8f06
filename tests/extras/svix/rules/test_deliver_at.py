"""A `deliverAt` in any format is accepted if it cannot mean a later time."""

from datetime import UTC, datetime, timedelta

import pytest

from relay.extras.svix.rules.deliver_at import asks_for_no_wait

NOW = datetime(2026, 6, 20, 12, tzinfo=UTC)
FORMATS = (
    "%Y-%m-%dT%H:%M:%S",
    "%Y-%m-%d %H:%M",
    "%Y-%m-%d",
    "%Y%m%d",
    "%Y%m%dT%H%M%SZ",
    "%Y-%m-%dT%H:%M:%S.%f%z",
    "%Y-%m-%dT%H:%M:%S+01:00[Europe/Paris]",
    "%Y-%m-%d %H:%M:%S +0000 UTC",
    "%Y/%m/%d",
    "%m/%d/%Y, %I:%M %p",
    "%d.%m.%Y",
    "%a, %d %b %Y %H:%M:%S GMT",
    "%a %b %d %Y %H:%M:%S GMT+0100 (Central European Standard Time)",
    "%a %b %d %H:%M:%S %Y",
)


@pytest.mark.parametrize("days", [-4000, -2, 1, 30, 4000])
def test_only_a_past_time_passes(days):
    time = NOW + timedelta(days)
    seconds = int(time.timestamp())
    for value in (*map(time.strftime, FORMATS), seconds, seconds + 0.5, str(seconds), seconds * 1000, seconds * 10**9):
        assert asks_for_no_wait(value, NOW) is (days < 0), value


@pytest.mark.parametrize(
    "value", ["", " ", 0, -1, False, {}, [], "null", "0000-00-00 00:00:00", "0001-01-01T00:00:00", "2020", "2020-01"]
)
def test_placeholder_passes(value):
    assert asks_for_no_wait(value, NOW)


@pytest.mark.parametrize(
    "value", ["2026-06-20T01:00:00", "01/07/2026", "2026", "tomorrow 1930", "1/5/27 1930", True, [1], "9" * 400]
)
def test_value_that_may_be_ahead_does_not_pass(value):
    assert not asks_for_no_wait(value, NOW)


@pytest.mark.parametrize("value", [60, "86400", 86_400_000, "260701", "202607011200"])
def test_delay_or_compact_date_is_not_read_as_a_unix_time(value):
    assert not asks_for_no_wait(value, NOW)
