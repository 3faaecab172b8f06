"""Propagate W3C Trace Context from an event to its delivery attempts.

Relay always sends a valid version 00 `traceparent`. It continues the event's trace if the event had a valid one. A
trace that Relay starts is sampled, because a receiver's default sampler records nothing otherwise.
See Trace Context Level 2, sections 3.2 and 3.4.
"""

import re
from dataclasses import dataclass
from typing import NamedTuple
from uuid import UUID

TRACE_ENTROPY_BYTES = 24
"""Random bytes needed per span: 16 for a new trace ID and 8 for the span's own ID."""

# version-traceid-parentid-flags, and any fields that a later version adds.
_TRACEPARENT = re.compile(r"([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?", re.DOTALL)
_SAMPLED = 0b01
_SAMPLED_AND_RANDOM = 0b11


@dataclass(frozen=True, slots=True)
class TraceParent:
    """A valid `traceparent` header, with lowercase hexadecimal IDs. Only the sampled and random flags are kept."""

    trace_id: str
    parent_id: str
    flags: int

    def __str__(self) -> str:
        return f"00-{self.trace_id}-{self.parent_id}-{self.flags:02x}"

    @property
    def is_sampled(self) -> bool:
        return bool(self.flags & _SAMPLED)


def parse_traceparent(text: str) -> TraceParent | None:
    """Parse a `traceparent` header, or return None if it is invalid. In that case, ignore `tracestate` as well.

    For versions above 00, only the first 55 characters are read, as the W3C standard requires.
    """
    match = _TRACEPARENT.fullmatch(text)
    if match is None:
        return None
    version, trace_id, parent_id, flags, rest = match.groups()
    if version == "ff" or (version == "00" and rest is not None) or not (trace_id.strip("0") and parent_id.strip("0")):
        return None
    return TraceParent(trace_id, parent_id, int(flags, 16) & _SAMPLED_AND_RANDOM)


def child_context(parent: TraceParent | None, entropy: bytes) -> TraceParent:
    """Return the context for a child span of `parent`, or for the root span of a new trace.

    `entropy` must be `TRACE_ENTROPY_BYTES` random bytes.
    """
    random_hex = entropy.hex()
    if parent is None:
        return TraceParent(random_hex[:32], random_hex[32:48], _SAMPLED)  # Older parsers reject the random flag.
    return TraceParent(parent.trace_id, random_hex[32:48], parent.flags)


def next_traceparent(parent: TraceParent | None, entropy: bytes, *, exports_spans: bool) -> str:
    """Return an attempt's `traceparent` header. Relay's span replaces `parent` only if Relay exports spans."""
    if parent is None:
        # This equals `child_context`, without building a `TraceParent`.
        return f"00-{entropy[:16].hex()}-{entropy[16:24].hex()}-01"
    return str(child_context(parent, entropy) if exports_spans else parent)


class PublishSpan(NamedTuple):
    """The span for writing a request's events to the journal.

    `after_seconds` and `until_seconds` are its start and end, relative to the request's arrival. `event_type`,
    `event_id` and `receipt_id` are None if the request had several events.
    """

    after_seconds: float
    until_seconds: float
    events: int
    tenant: str
    source: str
    event_type: str | None = None
    event_id: str | None = None
    receipt_id: UUID | None = None
    forwarded: tuple[tuple[str, str], ...] = ()


class RequestTrace(NamedTuple):
    """The tracing data of an ingest request."""

    scheme: str
    path: str
    status: int
    # The client's span.
    caller: TraceParent | None
    # Relay's span for handling the request.
    server: TraceParent
    # The span whose context is stored with the events and propagated to their deliveries.
    producer: TraceParent
    # None if no event was stored.
    published: PublishSpan | None
