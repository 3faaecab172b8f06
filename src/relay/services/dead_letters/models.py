"""Request and response models for dead letters. Bulk filters reject unknown fields and nulls to catch mistakes."""

from typing import Annotated, Literal

from pydantic import Field, field_validator

from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.events.receipt import Boundary
from relay.services.customer_uids import TenantUid
from relay.services.fields import (
    CONSUMER_HELP,
    EXAMPLE_DELIVERY,
    EXAMPLE_ENDPOINT,
    NO_CUSTOMER_HELP,
    TENANT_HELP,
    TYPE_HELP,
    Consumer,
    DeliveryText,
    EndpointText,
    FilterText,
    Known,
    PageQuery,
    ReceiptInput,
    ReceiptText,
    Timestamp,
    TimestampInput,
    TypePattern,
    reject_null,
    request_config,
)
from relay.services.receipts.models import TEST_HELP
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel

_SINCE_HELP = "Only dead letters created at or after this RFC 3339 time or UTC date."
_UNTIL_HELP = "Only dead letters created before this RFC 3339 time or UTC date."
_RECEIPT_HELP = "Filter by receipt."
_OMITS_SKIPPED_HELP = (
    "Present, without a `cursor`, if skipped events exist and are left out. To include them, pass `consumer` or the "
    "reason `endpoint_disabled`."
)

DEFAULT_LIMIT = 1_000
MAX_LIMIT = 10_000


class DeadLettersWanted(RequestModel):
    """Selects the dead letters for a bulk operation. An empty object selects all but skipped events."""

    model_config = request_config(
        {"consumer": "ledger", "reason": "exhausted", "type": "invoice.*", "since": "2026-11-30T00:00:00Z"}
    )

    consumer: Consumer | None = Field(None, description=CONSUMER_HELP)
    reason: Known[DeadReason] | None = Field(None, description="Filter by reason.")
    type: TypePattern | None = Field(None, description=TYPE_HELP)
    since: TimestampInput | None = Field(None, description=_SINCE_HELP)
    until: TimestampInput | None = Field(None, description=_UNTIL_HELP)
    receipt_id: ReceiptInput | None = Field(None, description=_RECEIPT_HELP)
    dry_run: Annotated[bool, Field(strict=True)] = Field(
        False, description="Count the matching dead letters without changing them."
    )
    limit: Annotated[int, Field(strict=True, ge=1, le=MAX_LIMIT)] = Field(
        DEFAULT_LIMIT,
        description="Maximum number of dead letters to process. If the response has `more: true`, call again.",
    )

    cursor: Annotated[str, Field(strict=True)] | None = Field(
        None, description="The `next_cursor` of the previous call with the same filter."
    )

    _not_null = field_validator("consumer", "reason", "type", "since", "until", "receipt_id", "cursor", mode="before")(
        reject_null
    )


class DeadLettersCounted(ResponseModel):
    """The number of dead letters processed, and whether more match the filter. A dry run only counts them."""

    dry_run: bool
    count: int = Field(examples=[17])
    more: bool
    next_cursor: str | None = Field(description="Pass this as `cursor` to continue.")
    as_of: Timestamp = Field(
        description="The time of this call, or of the newest dead letter if the clock was ahead. "
        "Pass it as `until` in later calls to exclude newer dead letters."
    )
    maybe_outdated: int = Field(
        default=0,
        exclude_if=lambda count: not count,
        description="Present if dead letters were held back because a `latest_only` endpoint may have a later event.",
    )
    left_alone: dict[str, int] = Field(
        default={},
        exclude_if=lambda counts: not counts,
        description="Present if matches were not resent. It counts them by obstacle: `endpoint_disabled`, "
        "`endpoint_removed`, `source_changed`, `dismissed`, `no_route`, `unfilterable` or `event_missing`.",
    )
    omits_skipped: bool = Field(False, exclude_if=lambda is_set: not is_set, description=_OMITS_SKIPPED_HELP)
    tenants: dict[str, int] = Field(
        default={},
        exclude_if=lambda counts: not counts,
        description="With `tenant=*`, the `count` of each tenant that has one.",
    )
    warnings: list[str] = Field(
        default=[],
        exclude_if=lambda warnings: not warnings,
        description="Present if they can expire while their endpoint is stopped.",
    )


class DeadLetterShown(ResponseModel):
    """An entry in the dead-letter queue. An event that matched no endpoint (`no_route`) has no delivery or consumer."""

    tenant: str = Field(examples=["acct_acme"])
    tenant_uid: TenantUid = None
    receipt_id: ReceiptText
    delivery_id: DeliveryText | None = Field(examples=[EXAMPLE_DELIVERY])
    endpoint_id: EndpointText | None = Field(examples=[EXAMPLE_ENDPOINT])
    consumer: str | None = Field(examples=["ledger"])
    removed: bool = Field(False, description="Whether the endpoint was removed. If so, this cannot be resent.")
    type: str = Field(examples=["invoice.paid"])
    event_id: str = Field(examples=["invoice-4711-paid"])
    test: bool = Field(False, description=TEST_HELP)
    state: Literal["dead"] = Field(description="The list omits discarded dead letters.", examples=["dead"])
    reason: DeadReason
    no_customer: bool = Field(False, exclude_if=lambda is_set: not is_set, description=NO_CUSTOMER_HELP)
    boundary: Boundary = Field(examples=["B3"])
    last_error: str | None = Field(examples=["503 Service Unavailable"])
    attempts: int = Field(examples=[12])
    display_url: str | None = Field(
        description="The URL of the last attempt.", examples=["https://ledger.example.com/hooks/relay"]
    )
    dead_at: Timestamp


class DeadLetterPage(ResponseModel):
    """A page of dead letters, newest first."""

    data: list[DeadLetterShown]
    next_cursor: str | None
    omits_skipped: bool = Field(False, exclude_if=lambda is_set: not is_set, description=_OMITS_SKIPPED_HELP)


class DeadGroupShown(ResponseModel):
    """The dead letters for one endpoint and reason. The `no_route` group has no endpoint."""

    tenant: str = Field(examples=["acct_acme"])
    tenant_uid: TenantUid = None
    endpoint_id: EndpointText | None = Field(examples=[EXAMPLE_ENDPOINT])
    consumer: str | None = Field(examples=["ledger"])
    removed: bool = Field(description="Whether the endpoint was removed. If so, these dead letters cannot be resent.")
    reason: DeadReason
    count: int = Field(examples=[17])
    more: bool = Field(description="Whether `count` was capped. If true, the actual number is higher.")
    oldest_at: Timestamp
    newest_at: Timestamp


class DeadGroupPage(ResponseModel):
    """A page of dead-letter counts by endpoint and reason, ordered by tenant and then by endpoint."""

    data: list[DeadGroupShown]
    next_cursor: str | None
    as_of: Timestamp


class DeadLetterQuery(PageQuery):
    """A filter for listing dead letters."""

    tenant: FilterText | None = Field(None, description=TENANT_HELP)
    consumer: Consumer | None = Field(None, description=CONSUMER_HELP)
    reason: Known[DeadReason] | None = Field(
        None, description="Filter by reason.", json_schema_extra={"example": "exhausted"}
    )
    type: TypePattern | None = Field(None, description=TYPE_HELP)
    since: TimestampInput | None = Field(None, description=_SINCE_HELP)
    until: TimestampInput | None = Field(None, description=_UNTIL_HELP)
    receipt_id: ReceiptInput | None = Field(None, description=_RECEIPT_HELP)
