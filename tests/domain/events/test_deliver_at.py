from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.events.deliver_at import InvalidDeliverAt, parse_deliver_at

NOW = datetime(2026, 11, 30, tzinfo=UTC)


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("2026-11-30T01:00:01+01:00", 1),
        ("2026-11-29 19:00:01-05:00", 1),
        ("2026-11-30t00:00:00.500000000z", 0.5),
        ("2026-12-07T00:00:00Z", 7 * 86_400),
    ],
)
def test_future_time(text, seconds):
    assert parse_deliver_at(text, NOW) == NOW + timedelta(seconds=seconds)


@pytest.mark.parametrize("text", ["2026-11-30T00:00:00Z", "0001-01-01T00:00:00+01:00"])
def test_past_time_means_now(text):
    assert parse_deliver_at(text, NOW) is None


@pytest.mark.parametrize(
    "text",
    [
        "2026-12-01T09:00:00",
        "2026-12-01",
        "1796115600",
        1,
        "",
        "2026-11-31T09:00:00Z",
        "2026-12-01T09:00:00+24:00",
        "2026-12-01T09:00:00Z, 2026-12-01T09:00:00Z",
        "2026-12-07T00:00:01Z",
        "9999-12-31T23:59:59-01:00",
    ],
)
def test_ambiguous_or_distant_time_is_rejected(text):
    with pytest.raises(InvalidDeliverAt):
        parse_deliver_at(text, NOW)
