"""An attempt continues its event's trace, and an invalid `traceparent` is never forwarded."""

import pytest

from relay.domain.delivery.trace_context import (
    TRACE_ENTROPY_BYTES,
    TraceParent,
    child_context,
    next_traceparent,
    parse_traceparent,
)

TRACE, PARENT = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
ENTROPY = bytes(range(1, TRACE_ENTROPY_BYTES + 1))
SPAN = "1112131415161718"


def test_unknown_flags_are_dropped() -> None:
    parsed = [parse_traceparent(f"00-{TRACE}-{PARENT}-{flags}") for flags in ("00", "01", "02", "03", "ff", "fc")]
    assert parsed == [TraceParent(TRACE, PARENT, known) for known in (0, 1, 2, 3, 3, 0)]


def test_future_version_is_parsed_by_first_four_fields() -> None:
    expected = TraceParent(TRACE, PARENT, 1)
    assert parse_traceparent(f"01-{TRACE}-{PARENT}-01") == expected
    assert parse_traceparent(f"cc-{TRACE}-{PARENT}-01-what-the-future-brings") == expected


INVALID = [
    "",
    "00",
    f"ff-{TRACE}-{PARENT}-01",
    f"00-{'0' * 32}-{PARENT}-01",
    f"00-{TRACE}-{'0' * 16}-01",
    f"00-{TRACE.upper()}-{PARENT}-01",
    f"00-{TRACE}-{PARENT}-01-more",
    f"00-{TRACE}-{PARENT}-01 ",
    f"00-{TRACE}-{PARENT}-01\n",
    f"00-{TRACE}-{PARENT}-1",
    f"01-{TRACE}-{PARENT}-01more",
    f"00-{TRACE[1:]}-{PARENT}-01",
    f"0x-{TRACE}-{PARENT}-01",
]


def test_invalid_traceparent_is_ignored() -> None:
    assert [text for text in INVALID if parse_traceparent(text) is not None] == []


def test_attempt_gets_new_span_id_in_events_trace() -> None:
    assert next_traceparent(TraceParent(TRACE, PARENT, 1), ENTROPY) == f"00-{TRACE}-{SPAN}-01"


def test_event_without_trace_starts_unsampled_trace() -> None:
    assert next_traceparent(None, ENTROPY) == f"00-{ENTROPY[:16].hex()}-{SPAN}-02"


def test_new_trace_is_sampled_if_tracing_is_enabled() -> None:
    assert next_traceparent(None, ENTROPY, roots_sampled=True) == f"00-{ENTROPY[:16].hex()}-{SPAN}-03"
    parent = TraceParent(TRACE, PARENT, 2)
    assert next_traceparent(parent, ENTROPY, roots_sampled=True) == f"00-{TRACE}-{SPAN}-02"


def test_sampled_flag_follows_parent() -> None:
    assert [TraceParent(TRACE, PARENT, flags).is_sampled for flags in range(4)] == [False, True, False, True]


def test_generated_traceparent_is_valid() -> None:
    for parent in (None, TraceParent(TRACE, PARENT, 3)):
        assert parse_traceparent(next_traceparent(parent, ENTROPY)) is not None


@pytest.mark.parametrize("roots_sampled", [False, True])
def test_root_header_matches_root_context(roots_sampled: bool) -> None:
    header = next_traceparent(None, ENTROPY, roots_sampled=roots_sampled)
    assert parse_traceparent(header) == child_context(None, ENTROPY, roots_sampled=roots_sampled)
