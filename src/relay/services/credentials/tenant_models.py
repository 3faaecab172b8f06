"""Request and response models for tenants."""

from __future__ import annotations

import json
from typing import Annotated, Any

from pydantic import AfterValidator, Field, field_validator

from relay.domain.auth.portal import PortalSettings
from relay.domain.auth.source_names import MAX_NAME_LENGTH
from relay.domain.auth.tenants import (
    MAX_APPLICATION_NAME_LENGTH,
    MAX_PAYLOAD_RETENTION_SECONDS,
    MAX_UID_LENGTH,
    TenantKind,
    Unrouted,
    check_stored_uid,
)
from relay.domain.emails.addresses import ADDRESS, MAX_ADDRESS_LENGTH, MAX_ADDRESSES, check_address
from relay.domain.emails.changes import DEFAULT_NOTIFY_AFTER_SECONDS, MAX_NOTIFY_AFTER_SECONDS
from relay.services.credentials.models import Name, TenantId
from relay.services.fields import FilterText, PageQuery, Text, Timestamp, reject_null, request_config
from relay.services.portal.models import PortalChange, PortalShown
from relay.services.request_model import RequestModel, could_fit_in
from relay.services.response_model import ResponseModel
from relay.store.auth.tenants import TenantRow
from relay.web import timestamps

MAX_METADATA_BYTES = 4_096
MAX_METADATA_DEPTH = 8
MAX_LIMIT = 1_000_000


def _check_nested(value: object, depth: int) -> None:
    if depth > MAX_METADATA_DEPTH:
        raise ValueError(f"Input must be nested at most {MAX_METADATA_DEPTH} levels deep")
    if isinstance(value, str) and "\0" in value:
        raise ValueError("Input must not contain a NUL character")
    if isinstance(value, dict | list):
        for each in (*value, *value.values()) if isinstance(value, dict) else value:
            _check_nested(each, depth + 1)


def check_storable(value: dict[str, Any]) -> dict[str, Any]:
    _check_nested(value, 0)
    try:
        size = len(json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode())
    except ValueError:
        raise ValueError("Input must contain only valid Unicode and finite numbers") from None
    if size > MAX_METADATA_BYTES:
        raise ValueError(f"Input must be at most {MAX_METADATA_BYTES} bytes of JSON")
    return value


JsonObject = Annotated[dict[str, Any], AfterValidator(check_storable), could_fit_in(MAX_METADATA_BYTES)]
Uid = Annotated[
    Text, Field(min_length=1, max_length=MAX_UID_LENGTH, examples=["cus_42"]), AfterValidator(check_stored_uid)
]
Flag = Annotated[bool, Field(strict=True)]
Address = Annotated[
    Text,
    Field(max_length=MAX_ADDRESS_LENGTH, json_schema_extra={"pattern": f"^{ADDRESS}$"}),
    AfterValidator(check_address),
]


class TenantLimits(RequestModel):
    """A tenant's limits. Null means unlimited. In a change, an omitted limit keeps its value."""

    model_config = request_config(
        {"events_per_second": 100, "max_endpoints": 20}, nullable=("events_per_second", "max_endpoints")
    )

    events_per_second: Annotated[float, Field(strict=True, gt=0, le=MAX_LIMIT, allow_inf_nan=False)] | None = Field(
        None, description="The maximum rate of accepted events."
    )
    max_endpoints: Annotated[int, Field(strict=True, ge=0, le=MAX_LIMIT)] | None = Field(
        None, description="The maximum number of endpoints."
    )


class _TenantFields(RequestModel):
    kind: TenantKind | None = Field(
        None,
        description=(
            "Only an operator can create an organization or convert a tenant. An organization's key creates customers."
        ),
    )
    uid: Uid | None = Field(
        None,
        description=(
            "The organization's own id for a customer, unique in that organization. It works wherever the customer's "
            "id does. It cannot be `*`, start with `acct_`, or contain spaces or slashes."
        ),
    )
    metadata: JsonObject | None = Field(None, description="Any JSON object of up to 4 KiB. It is replaced as a whole.")
    endpoint_defaults: JsonObject | None = Field(
        None,
        description=(
            "An organization's default options for new endpoints, also in its customers. A change keeps the defaults "
            "that it omits, and null removes one."
        ),
    )
    unrouted: Unrouted | None = Field(
        None,
        description=(
            "What happens to an event without subscribers. The default is `close` for customers and `dead_letter` for "
            "other tenants."
        ),
    )
    limits: TenantLimits | None = Field(
        None, description="Set by an operator for any tenant, or by an organization for its customers."
    )
    operational_events: Flag | None = Field(
        None, description="Whether a standard tenant receives `relay.` events. An organization always does."
    )
    strict_schemas: Flag | None = Field(None, description="Whether to reject an event if its event type has no schema.")
    portal: PortalChange | None = Field(None, description="An organization's portal settings. Null resets all of them.")
    restrict_customer_keys: Flag | None = Field(
        None, description="Whether the keys of an organization's customers have the same caps as portal sessions."
    )
    notification_emails: Annotated[list[Address], Field(max_length=MAX_ADDRESSES)] | None = Field(
        None,
        description=(
            "The addresses to email when this tenant's endpoints fail, are disabled or recover. An organization's "
            "addresses also hear when a widespread failure of its customers starts and ends."
        ),
    )
    notify_after_seconds: Annotated[int, Field(strict=True, ge=1, le=MAX_NOTIFY_AFTER_SECONDS)] | None = Field(
        None,
        description=(
            "How long an endpoint fails before an email is sent. Null means the organization's value, or else "
            f"{DEFAULT_NOTIFY_AFTER_SECONDS:,}."
        ),
    )
    payload_retention_seconds: Annotated[int, Field(strict=True, ge=1, le=MAX_PAYLOAD_RETENTION_SECONDS)] | None = (
        Field(
            None,
            description=(
                "The age at which payloads and stored responses are erased, also those of existing events. Null means "
                "the organization's value, or else as long as the event is kept."
            ),
        )
    )
    svix_payload_retention: Flag | None = Field(
        None, description="Whether an organization honors Svix's `payloadRetentionPeriod` and `payloadRetentionHours`."
    )

    _not_null = field_validator(
        "kind",
        "metadata",
        "unrouted",
        "operational_events",
        "strict_schemas",
        "restrict_customer_keys",
        "svix_payload_retention",
        mode="before",
    )(reject_null)


_NULLABLE = (
    "uid",
    "endpoint_defaults",
    "limits",
    "portal",
    "notification_emails",
    "notify_after_seconds",
    "payload_retention_seconds",
)


class TenantNew(_TenantFields):
    """The parameters for creating a tenant."""

    model_config = request_config({"id": "acct_acme", "name": "Acme"}, nullable=_NULLABLE)

    id: TenantId | None = Field(
        None, description="Generated if omitted. Only an operator can choose it. Ids cannot be reused."
    )
    name: Name

    _id_not_null = field_validator("id", mode="before")(reject_null)


class TenantChange(_TenantFields):
    """Changes to a tenant. Omitted fields keep their values."""

    model_config = request_config({"strict_schemas": True}, nullable=_NULLABLE)

    name: Annotated[Text, Field(min_length=1, max_length=MAX_APPLICATION_NAME_LENGTH)] | None = Field(
        None, description=f"The current name, or a new one of up to {MAX_NAME_LENGTH} printable characters."
    )

    _name_not_null = field_validator("name", mode="before")(reject_null)


class LimitsShown(ResponseModel):
    """A tenant's limits. Null means unlimited."""

    events_per_second: float | None = Field(examples=[100])
    max_endpoints: int | None = Field(examples=[20])


class TenantShown(ResponseModel):
    """A tenant."""

    id: str = Field(examples=["acct_acme"])
    name: str = Field(examples=["Acme"])
    kind: TenantKind = Field(examples=["standard"])
    parent: str | None = Field(description="A customer's organization.")
    uid: str | None = Field(description="The organization's own id for a customer.")
    metadata: dict[str, Any]
    endpoint_defaults: dict[str, Any] | None
    unrouted: Unrouted = Field(examples=["dead_letter"])
    limits: LimitsShown
    operational_events: bool
    strict_schemas: bool
    portal: PortalShown | None = Field(description="Null unless the tenant is an organization.")
    restrict_customer_keys: bool
    notification_emails: list[str] = Field(examples=[["ops@example.com"]])
    notify_after_seconds: int | None = Field(description="Null if the organization's value or the default applies.")
    payload_retention_seconds: int | None = Field(description="Null if the organization's value applies, or none.")
    svix_payload_retention: bool
    created_at: Timestamp

    @classmethod
    def of(cls, tenant: TenantRow) -> TenantShown:
        config = tenant.config
        is_organization = config.kind is TenantKind.ORGANIZATION
        return cls(
            id=tenant.id,
            name=config.name,
            kind=config.kind,
            parent=config.parent,
            uid=config.uid,
            metadata=dict(config.metadata),
            endpoint_defaults=None if config.endpoint_defaults is None else dict(config.endpoint_defaults),
            unrouted=config.unrouted,
            limits=LimitsShown(events_per_second=config.events_per_second, max_endpoints=config.max_endpoints),
            operational_events=config.operational_events or is_organization,
            strict_schemas=config.strict_schemas,
            portal=PortalShown.of(config.portal or PortalSettings()) if is_organization else None,
            restrict_customer_keys=config.restrict_customer_keys,
            notification_emails=list(config.notification_emails),
            notify_after_seconds=config.notify_after_seconds,
            payload_retention_seconds=config.payload_retention_seconds,
            svix_payload_retention=config.svix_payload_retention,
            created_at=timestamps.write(tenant.created_at),
        )


class TenantPage(ResponseModel):
    """A page of tenants, ordered by id."""

    data: list[TenantShown]
    next_cursor: str | None


class TenantQuery(PageQuery):
    """A filter for listing tenants."""

    kind: TenantKind | None = Field(None, description="Filter by kind.")
    search: FilterText | None = Field(
        None, description="Only tenants whose id, uid or name contains this text, in any case."
    )
