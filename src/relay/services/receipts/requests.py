"""Reconstruct the requests of a delivery's attempts, with credentials masked.

Storing each request's headers would multiply the writes per delivery. Instead, the code that built the request runs
again on the stored event, the attempt and the endpoint's current configuration.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from uuid import UUID

from relay import __version__
from relay.domain.delivery.headers import PUBLIC_HEADERS
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.delivery.request import ErrorClass
from relay.domain.delivery.trace_context import TRACE_ENTROPY_BYTES
from relay.domain.egress.masking import MASK, mask_tokens
from relay.domain.endpoints.config import Destination
from relay.services.deps import ServiceDeps
from relay.services.receipts.models import PUBLISH, RequestShown
from relay.store.history.receipts import AttemptView, DeliveryEvent, DeliveryView
from relay.transports.http.redaction import mask_signatures
from relay.transports.message import Message
from relay.transports.registry import DRIVERS, prepare


async def reconstruct_requests(
    deps: ServiceDeps, delivery: DeliveryView, event: DeliveryEvent | None, attempts: Sequence[AttemptView]
) -> list[RequestShown | None]:
    """Return each attempt's request, or None if it made none or the data to rebuild it is gone."""
    unknown: list[RequestShown | None] = [None] * len(attempts)
    if event is None or event.is_erased or not attempts:
        return unknown
    destination = (await deps.destinations.read([delivery.endpoint_id])).get(delivery.endpoint_id)
    if not isinstance(destination, Destination) or DRIVERS[destination.transport].is_pulled:
        return unknown
    prepared = prepare(
        _masked(destination), user_agent=f"Relay/{__version__}", timeout_seconds=0, platforms=deps.platforms
    )

    def rebuild(attempt: AttemptView) -> RequestShown | None:
        if not _was_sent(attempt):
            return None
        claimed = _claim(delivery, event, attempt, destination.revision)
        request = prepared.request(claimed, timestamp=int(attempt.at.timestamp()), entropy=b"1" * TRACE_ENTROPY_BYTES)
        is_message = isinstance(request, Message)
        headers = tuple(request.attributes.items()) if isinstance(request, Message) else request.headers
        return RequestShown(
            method=PUBLISH if is_message else destination.method,
            url=mask_tokens(attempt.display_url or prepared.display_url),
            headers=_shown_headers(headers),
            body_is_payload=DRIVERS[destination.transport].is_webhook,
            endpoint_changed=event.endpoint_updated_at > attempt.at,
        )

    return [rebuild(attempt) for attempt in attempts]


def _was_sent(attempt: AttemptView) -> bool:
    if attempt.error_class is not None:
        return attempt.error_class != ErrorClass.MESSAGE_UNSUPPORTED
    return attempt.status_code is not None or attempt.outcome_class == OutcomeClass.SUCCESS


def _masked(destination: Destination) -> Destination:
    headers = {
        name.lower(): (name, value if name.lower() in PUBLIC_HEADERS else MASK) for name, value in destination.headers
    }
    if destination.oauth2 is not None:
        headers["authorization"] = ("Authorization", f"Bearer {MASK}")
    return replace(destination, headers=tuple(headers.values()))


def _claim(delivery: DeliveryView, event: DeliveryEvent, attempt: AttemptView, revision: int) -> ClaimedDelivery:
    return ClaimedDelivery(
        id=delivery.id,
        lease_token=UUID(int=0),
        receipt_id=delivery.receipt_id,
        endpoint_id=delivery.endpoint_id,
        endpoint_revision=revision,
        sign_with_previous=False,
        attempt=attempt.attempt,
        generation=attempt.generation,
        generation_attempt=attempt.attempt,
        generation_age=0,
        claimed_at=attempt.at,
        event_id=event.event_id,
        type=event.type,
        received_at=event.received_at,
        position=event.position,
        content_type=event.content_type,
        payload=b"",  # Among the headers, only the signature depends on the payload, and it is masked.
        payload_sha256=event.payload_sha256,
        forwarded=event.forwarded,
        hops=event.hops,
    )


def _shown_headers(headers: Sequence[tuple[str, str]]) -> dict[str, str]:
    """Mask the signatures, and omit `traceparent`, whose random span id is not stored."""
    return {
        name: mask_signatures(value.encode()).decode() if "signature" in name.lower() else value
        for name, value in headers
        if name != "traceparent"
    }
