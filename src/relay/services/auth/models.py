"""Request and response models for API keys."""

from typing import Annotated, Any

from pydantic import AfterValidator, Field, field_validator, model_validator

from relay.domain import ids
from relay.domain.auth.credentials import SOURCE_SCOPES, Scope
from relay.domain.auth.references import UID, check_reference
from relay.domain.auth.source_names import MAX_NAME_LENGTH, TENANT_ID, check_name, check_tenant_id
from relay.services.customer_uids import TenantUid
from relay.services.fields import (
    EndpointInput,
    EndpointText,
    KeyText,
    SourceName,
    Text,
    Timestamp,
    TimestampInput,
    reject_null,
    request_config,
    without_duplicates,
)
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel
from relay.store.auth.credentials import KeyRow
from relay.web import timestamps

Name = Annotated[Text, Field(min_length=1, max_length=MAX_NAME_LENGTH), AfterValidator(check_name)]
TenantId = Annotated[
    Text,
    AfterValidator(check_tenant_id),
    Field(json_schema_extra={"pattern": f"^{TENANT_ID}$", "examples": ["acct_acme"]}),
]
TenantReference = Annotated[
    Text,
    AfterValidator(check_reference),
    Field(json_schema_extra={"pattern": f"^{UID}$", "examples": ["acct_acme"]}),
]
Scopes = Annotated[list[Scope], Field(min_length=1, max_length=20), AfterValidator(without_duplicates)]

OWNER_HELP = (
    "The owning tenant. Defaults to yours. An organization can name one of its customers, by id or uid. An operator "
    "can name any tenant."
)


class KeyNew(RequestModel):
    """The parameters for creating an API key."""

    model_config = request_config({"name": "on-call", "scopes": ["admin"]}, nullable=("expires_at",))

    name: Name | None = Field(
        None,
        description=(
            "Unique within the tenant. It identifies the key in the audit log. Required, except for a `consume` key, "
            "which gets a generated name by default."
        ),
    )
    scopes: Scopes = Field(
        description=(
            "The key's permissions. `support` reads, resends, tests and recovers. `portal` creates portal sessions and "
            "names customers. `admin` includes every scope but `operator`, which grants `admin` access to every "
            "tenant. `consume` requires `endpoint`, and cannot be combined with other scopes."
        )
    )
    source: SourceName | None = Field(
        None,
        description=(
            "The source that the key authenticates as. If omitted, the key itself is recorded as the source "
            "of its events."
        ),
    )
    endpoint: EndpointInput | None = Field(
        None, description="The endpoint that a `consume` key can use. Removing the endpoint revokes the key."
    )
    tenant: TenantReference | None = Field(None, description=OWNER_HELP)
    expires_at: TimestampInput | None = Field(
        None,
        description="When the key stops working. It defaults to the expiry of your own key, and cannot be later.",
    )

    _not_null = field_validator("name", "source", "endpoint", "tenant", mode="before")(reject_null)

    @model_validator(mode="after")
    def _check_together(self) -> KeyNew:
        if self.source is not None and not SOURCE_SCOPES.issuperset(self.scopes):
            raise ValueError(
                "A source's key can have only the ingest and read scopes. Create a separate key for administration"
            )
        if (Scope.CONSUME in self.scopes) != (self.endpoint is not None):
            raise ValueError("The consume scope and endpoint require each other. Set both or neither")
        if self.endpoint is not None and (len(self.scopes) > 1 or self.source is not None):
            raise ValueError("A consume key cannot have another scope or a source. Create a separate key")
        return self


class KeyShown(ResponseModel):
    """An API key."""

    id: KeyText
    tenant: str = Field(examples=["acct_default"])
    tenant_uid: TenantUid = None
    name: str = Field(examples=["on-call"])
    scopes: list[Scope] = Field(examples=[["admin"]])
    source: str | None
    endpoint: EndpointText | None
    created_at: Timestamp
    expires_at: Timestamp | None
    last_used_at: Timestamp | None = Field(description="When the key last authenticated, to within about a minute.")

    @classmethod
    def of(cls, key: KeyRow) -> KeyShown:
        return cls(**_key(key))


class KeyCreated(KeyShown):
    """A new API key and its secret, which is not shown again."""

    secret: str = Field(examples=["rlk_3Zq0dU7u..."])


class KeyPage(ResponseModel):
    """A page of keys, newest first."""

    data: list[KeyShown]
    next_cursor: str | None


def created_key(key: KeyRow, secret: str) -> KeyCreated:
    return KeyCreated(**_key(key), secret=secret)


def _key(key: KeyRow) -> dict[str, Any]:
    return {
        "id": ids.write(ids.KEY, key.id),
        "tenant": key.tenant,
        "name": key.name,
        "scopes": list(key.scopes),
        "source": key.source,
        "endpoint": None if key.endpoint is None else ids.write(ids.ENDPOINT, key.endpoint),
        "created_at": timestamps.write(key.created_at),
        "expires_at": timestamps.write_optional(key.expires_at),
        "last_used_at": timestamps.write_optional(key.last_used_at),
    }
