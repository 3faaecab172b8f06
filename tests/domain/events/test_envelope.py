"""Journal positions have one text form, and envelopes are immutable."""

from datetime import UTC, datetime
from uuid import UUID

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.events.envelope import PARTITIONS, Envelope, JournalPosition


def test_position_has_two_digit_partition() -> None:
    assert str(JournalPosition(7, 18_442_913)) == "p07:18442913"


@settings(max_examples=20)
@given(st.integers(0, PARTITIONS - 1), st.integers(1, 2**63 - 1))
def test_position_round_trips(partition: int, number: int) -> None:
    position = JournalPosition(partition, number)
    assert JournalPosition.parse(str(position)) == position


def test_invalid_position_is_rejected() -> None:
    for text in [
        "",
        "p7:1",
        "p16:1",
        "p99:1",
        "p07:0",
        "p07:01",
        "p07:-1",
        "p07:9223372036854775808",
        "P07:1",
        "p07:1\n",
        "p07",
        "p\u0660\u0667:1",
    ]:
        with pytest.raises(ValueError, match=r"p\d\d:\d"):
            JournalPosition.parse(text)


def test_envelope_is_immutable() -> None:
    now = datetime(2026, 1, 1, tzinfo=UTC)
    envelope = Envelope(
        UUID(int=1), "evt", "t", None, "acct_default", "anonymous", now, "application/json", b"{}", bytes(32)
    )
    with pytest.raises(AttributeError):
        setattr(envelope, "type", "other")  # noqa: B010 - a type checker would reject the assignment
