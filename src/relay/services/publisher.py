"""The interface through which use cases append events to the journal. The gateway implements it."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Protocol
from uuid import UUID

from msgspec import Struct
from pydantic import Field

from relay.domain.schemas.name import SchemaName
from relay.domain.vendors.request import VendorRequest
from relay.services.fields import DeliveryText, EndpointText, Idempotent, ReceiptText, Timestamp
from relay.services.readiness import DurabilityShown
from relay.services.response_model import ResponseModel
from relay.store.sources.rejections import Verify
from relay.web.auth.caller import Caller


@dataclass(frozen=True, slots=True)
class NewEvent:
    """An event to publish.

    `idempotency_key` also becomes the event id. `schema` selects the schema to validate against, instead of the newest
    one for the event type.
    """

    type: str
    payload: bytes
    content_type: str = "application/json"
    idempotency_key: str | None = None
    schema: SchemaName | None = None


class NewMessage(Struct, frozen=True):
    """An event to publish by Svix's rules. The caller has validated its fields.

    `event_id` must be unique in the tenant. A repeated `idempotency_key` returns the first event, whatever the content.
    `hops`, `subject` and `ordering_key` are the unchecked values of `Relay-*` headers. `trace_headers` are
    also unchecked.
    """

    type: str
    payload: bytes
    content_type: str
    event_id: str | None = None
    channels: tuple[str, ...] = ()
    idempotency_key: bytes | None = None
    hops: bytes | None = None
    subject: bytes | None = None
    ordering_key: bytes | None = None
    payload_retention_seconds: int | None = None
    script_params: dict[str, object] | None = None
    tags: tuple[str, ...] = ()
    deliver_at: datetime | None = None
    trace_headers: Sequence[tuple[bytes, bytes]] = ()


class Published(Struct, frozen=True):
    """A durably stored message. `is_earlier` is true if an earlier request with the same idempotency key stored it."""

    receipt_id: UUID
    is_earlier: bool


class AcceptedDelivery(ResponseModel):
    """A delivery that was created for an event."""

    id: DeliveryText
    endpoint_id: EndpointText
    consumer: str = Field(examples=["ledger"])


class EventAccepted(ResponseModel):
    """The receipt for a durably stored event, with its deliveries."""

    receipt_id: ReceiptText
    event_id: str = Field(
        description="The Idempotency-Key, CloudEvent id or batch `event_id`. Generated if you send none.",
        examples=["invoice-4711-paid"],
    )
    journal_pos: str = Field(
        description=(
            "The event's position in Relay's event log: a partition and a sequence number. Sequence numbers in a "
            "partition have no gaps."
        ),
        examples=["p06:18442913"],
        json_schema_extra={"pattern": "^p[0-9]{2}:[0-9]+$"},
    )
    received_at: Timestamp
    durability: DurabilityShown = Field(
        description="How many database servers confirmed storing the event, out of how many."
    )
    deliveries: list[AcceptedDelivery]


class Publisher(Protocol):
    """Appends events to the journal.

    All methods return after the quorum has confirmed the event. They raise `ProblemError` on failure.
    """

    async def publish(self, caller: Caller, event: NewEvent) -> Idempotent[EventAccepted]:
        """Validate an event and route it to every subscribed endpoint."""

    async def publish_message(self, caller: Caller, message: NewMessage) -> Published:
        """Like `publish`. Fail with `idempotency_key_reused` if the event id is taken."""

    async def publish_to(self, caller: Caller, event: NewEvent, endpoint: UUID) -> Idempotent[EventAccepted]:
        """Send an event that Relay generated to one endpoint, without validating or routing it."""


class Retrier(Protocol):
    """Verifies a vendor source's rejected requests again, and stores those that now pass as events."""

    async def for_source(self, source_id: UUID, base_url: str) -> Verify:
        """Return a function that verifies with the source's latest secrets. `base_url` is Relay's public address."""


class SourceTester(Protocol):
    """Turns an unsigned request into a vendor source's test event."""

    async def append_test(self, source_id: UUID, request: VendorRequest) -> EventAccepted:
        """Return after the quorum has confirmed the event, or raise `ProblemError`."""
