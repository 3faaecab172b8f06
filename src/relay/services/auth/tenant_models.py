"""Request and response models for tenants.

Most fields are generated from `SETTINGS`, which declares each tenant setting once. The API nests the settings named in
`LIMITS` under `limits`, and has the others at the top level.
"""

import json
from collections.abc import Callable, Iterable
from dataclasses import fields
from typing import Annotated, Any

from pydantic import AfterValidator, BaseModel, Field, field_validator

from relay.domain.auth.portal import PortalSettings
from relay.domain.auth.references import MAX_UID_LENGTH, check_stored_uid
from relay.domain.auth.source_names import MAX_NAME_LENGTH
from relay.domain.auth.tenants import (
    LIMITS,
    MAX_APPLICATION_NAME_LENGTH,
    SETTINGS,
    Setting,
    TenantConfig,
    TenantKind,
    nest_limits,
)
from relay.domain.notices.addresses import ADDRESS, MAX_ADDRESS_LENGTH, MAX_ADDRESSES, check_address
from relay.services.auth.models import Name, TenantId
from relay.services.auth.portal_models import PortalChange, PortalShown
from relay.services.declared_fields import add_fields, validated_type
from relay.services.endpoints.transformations.models import Code
from relay.services.fields import FilterText, PageQuery, Text, Timestamp, reject_null, request_config
from relay.services.request_model import RequestModel, could_fit_in
from relay.services.response_model import ResponseModel
from relay.store.auth.tenants import TenantRow
from relay.web import timestamps

MAX_METADATA_BYTES = 4_096
MAX_METADATA_DEPTH = 8


def _check_nested(value: object, depth: int) -> None:
    if depth > MAX_METADATA_DEPTH:
        raise ValueError(f"Input must be nested at most {MAX_METADATA_DEPTH} levels deep")
    if isinstance(value, str) and "\0" in value:
        raise ValueError("Input must not contain a NUL character")
    if isinstance(value, dict | list):
        children = (*value, *value.values()) if isinstance(value, dict) else value
        for child in children:
            _check_nested(child, depth + 1)


def check_storable(value: dict[str, Any]) -> dict[str, Any]:
    """Return a JSON object unchanged. Raise `ValueError` if it is too large or deep, or PostgreSQL cannot store it."""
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
Address = Annotated[
    Text,
    Field(max_length=MAX_ADDRESS_LENGTH, json_schema_extra={"pattern": f"^{ADDRESS}$"}),
    AfterValidator(check_address),
]


_TOP_LEVEL = [name for name in SETTINGS if name not in LIMITS]
# The order of the fields in the models. `limits` goes before `events_per_second`, one of the settings that it nests.
_FIELD_ORDER = ["id", *(field.name for field in fields(TenantConfig)), "created_at", "warnings"]
_FIELD_ORDER.insert(_FIELD_ORDER.index("events_per_second"), "limits")
_EXAMPLE_LIMITS: dict[str, Any] = {"events_per_second": 100, "max_endpoints": 20}


def _request_field(setting: Setting) -> tuple[object, object]:
    return validated_type(setting) | None, Field(None, description=f"{setting.description} {setting.api_note}".strip())


def _response_field(setting: Setting) -> tuple[object, object]:
    description = "Null if the organization's value or the default applies." if setting.fallback else None
    examples = [_EXAMPLE_LIMITS[setting.name]] if setting.name in _EXAMPLE_LIMITS else None
    value_type = setting.value_type | None if setting.nullable else setting.value_type
    return value_type, Field(description=description, examples=examples)


def _with_settings[M: BaseModel](
    make_field: Callable[[Setting], object], names: Iterable[str]
) -> Callable[[type[M]], type[M]]:
    """Return a class decorator that adds a field from `make_field` for each of the named settings."""
    added = {name: make_field(SETTINGS[name]) for name in names}

    def decorate(model: type[M]) -> type[M]:
        order = sorted([*model.model_fields, *added], key=_FIELD_ORDER.index)
        return add_fields(model, added, order)

    return decorate


@_with_settings(_request_field, LIMITS)
class TenantLimits(RequestModel):
    """A tenant's limits. Null means unlimited. In a change, an omitted limit keeps its value."""

    model_config = request_config(_EXAMPLE_LIMITS, nullable=LIMITS)


@_with_settings(_request_field, _TOP_LEVEL)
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
            "that it omits, and null removes one. Existing endpoints keep their options. A customer can have its own "
            "`signature`, `hmac`, `event_id_header` and `event_type_header`."
        ),
    )
    limits: TenantLimits | None = Field(
        None, description="Set by an operator for any tenant, or by an organization for its customers."
    )
    portal: PortalChange | None = Field(None, description="An organization's portal settings. Null resets all of them.")
    chat_transformation: Code | None = Field(
        None,
        description=(
            "An organization's JavaScript that writes the messages of its customers' chats, unless a chat has an "
            "enabled script of its own. It also applies to existing chats. Customers cannot read it. Null removes it."
        ),
    )
    notification_emails: Annotated[list[Address], Field(max_length=MAX_ADDRESSES)] | None = Field(
        None,
        description=(
            "The addresses that get this tenant's notices, such as when an endpoint fails or recovers. A standard "
            "tenant's admin key can set this field and `notify_after_seconds`."
        ),
    )

    _not_null = field_validator(
        "kind",
        "metadata",
        *(name for name in _TOP_LEVEL if not SETTINGS[name].nullable),
        mode="before",
        check_fields=False,
    )(reject_null)


_NULLABLE = (
    "uid",
    "endpoint_defaults",
    "limits",
    "portal",
    "chat_transformation",
    "notification_emails",
    *(name for name in _TOP_LEVEL if SETTINGS[name].nullable),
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


@_with_settings(_response_field, LIMITS)
class LimitsShown(ResponseModel):
    """A tenant's limits. Null means unlimited."""


@_with_settings(_response_field, _TOP_LEVEL)
class TenantShown(ResponseModel):
    """A tenant."""

    id: str = Field(examples=["acct_acme"])
    name: str = Field(examples=["Acme"])
    kind: TenantKind = Field(examples=["standard"])
    parent: str | None = Field(description="A customer's organization.")
    uid: str | None = Field(description="The organization's own id for a customer.")
    metadata: dict[str, Any]
    endpoint_defaults: dict[str, Any] | None
    limits: LimitsShown
    portal: PortalShown | None = Field(description="Null unless the tenant is an organization.")
    chat_transformation: str | None = Field(description="An organization's script for its customers' chats.")
    notification_emails: list[str] = Field(examples=[["ops@example.com"]])
    created_at: Timestamp
    warnings: list[str] = Field(
        description="After a change to `endpoint_defaults`: whether retries get shorter, how many endpoints have an "
        "old value, and what to run. After a change to `chat_transformation`: how to resend failed messages.",
        examples=[[]],
    )

    @classmethod
    def of(cls, tenant: TenantRow) -> TenantShown:
        config = tenant.config
        is_organization = config.kind is TenantKind.ORGANIZATION
        settings = {name: getattr(config, name) for name in SETTINGS}
        settings["operational_events"] |= is_organization  # An organization always receives them.
        return cls(
            id=tenant.id,
            name=config.name,
            kind=config.kind,
            parent=config.parent,
            uid=config.uid,
            metadata=dict(config.metadata),
            endpoint_defaults=None if config.endpoint_defaults is None else dict(config.endpoint_defaults),
            portal=PortalShown.of(config.portal or PortalSettings()) if is_organization else None,
            chat_transformation=config.chat_transformation,
            notification_emails=list(config.notification_emails),
            created_at=timestamps.write(tenant.created_at),
            warnings=[],
            **nest_limits(settings),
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
