"""Collect span data while an ingest request is served.

Each event is stored with the trace context of the span that published it, so that its delivery attempts can link to
that span. With tracing disabled, events keep the client's trace context.
"""

from uuid import UUID

from relay.domain.delivery.trace_context import (
    TRACE_ENTROPY_BYTES,
    PublishSpan,
    RequestTrace,
    TraceParent,
    child_context,
    parse_traceparent,
)
from relay.gateway.ingest.parsing.headers import TRACEPARENT, Forwarded, Headers
from relay.web.auth.caller import Caller

SPAN_BYTES = 8
ENTROPY_BYTES = TRACE_ENTROPY_BYTES + SPAN_BYTES


class RequestTracer:
    """Collects the spans of one request. `entropy` is `ENTROPY_BYTES` random bytes for the trace and span ids."""

    __slots__ = ("_client", "_producer", "_published", "_server")

    def __init__(self, headers: Headers, entropy: bytes) -> None:
        value = headers.get(TRACEPARENT)
        # The contexts of three nested spans: the client's (if it sent one), this request's, and the publish span.
        self._client = None if value is None else parse_traceparent(value.decode("latin-1").strip())
        self._server = child_context(self._client, entropy[:TRACE_ENTROPY_BYTES])
        span = entropy[TRACE_ENTROPY_BYTES:].hex()
        self._producer = TraceParent(self._server.trace_id, span, self._server.flags)
        self._published: PublishSpan | None = None

    def forwarded_context(self, context: Forwarded) -> Forwarded:
        """Return the client's trace headers, with `traceparent` changed to refer to the publish span."""
        others = [(name, value) for name, value in context if name != "traceparent"]
        return (("traceparent", str(self._producer)), *others)

    def record_publish(self, after: float, until: float, caller: Caller, count: int) -> None:
        """Record the span for storing `count` events. `after` and `until` are seconds since the request arrived."""
        self._published = PublishSpan(after, until, count, caller.tenant, caller.source)

    def record_event(self, event_type: str, event_id: str, receipt_id: UUID, forwarded: Forwarded) -> None:
        """Add the details of a single event to the publish span."""
        assert self._published is not None, "record_publish must be called before record_event"
        self._published = self._published._replace(
            event_type=event_type, event_id=event_id, receipt_id=receipt_id, forwarded=forwarded
        )

    def finish(self, scheme: str, path: str, status: int) -> RequestTrace:
        return RequestTrace(scheme, path, status, self._client, self._server, self._producer, self._published)
