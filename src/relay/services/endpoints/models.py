"""Request and response models for endpoints. Limits that depend on settings are checked in `validation`."""

from __future__ import annotations

from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BaseModel, ConfigDict, Field, SecretStr, field_validator, model_validator

from relay.domain.delivery.headers import check_custom_headers, shown_headers
from relay.domain.endpoints.config import AckMode, Endpoint, EndpointState, SignatureProfile, Transport
from relay.domain.events.routing import check_pattern
from relay.domain.ids import ENDPOINT, write
from relay.services.fields import EndpointText, Timestamp, reject_null, request_config
from relay.web import timestamps

LONGEST_NAME = 100
MOST_PATTERNS = 100
MOST_PER_SECOND = 100_000
LEAST_PER_SECOND = 0.001
LEAST_TIMEOUT_SECONDS = 0.05
_DAY = 86_400.0


def _check_name(text: str) -> str:
    if text != text.strip() or not text.isprintable():
        raise ValueError("Use printable characters, without leading or trailing spaces")
    return text


def _check_headers(headers: dict[str, str]) -> dict[str, str]:
    return dict(check_custom_headers(headers))


def _once_each(patterns: list[str]) -> list[str]:
    return list(dict.fromkeys(patterns))


Text = Annotated[str, Field(strict=True)]
Name = Annotated[Text, Field(min_length=1, max_length=LONGEST_NAME), AfterValidator(_check_name)]
Patterns = Annotated[
    list[Annotated[Text, AfterValidator(check_pattern)]],
    Field(min_length=1, max_length=MOST_PATTERNS),
    AfterValidator(_once_each),
]
Rate = Annotated[float, Field(strict=True, ge=LEAST_PER_SECOND, le=MOST_PER_SECOND)]
Burst = Annotated[int, Field(strict=True, ge=1, le=MOST_PER_SECOND)]
InFlight = Annotated[int, Field(strict=True, ge=1)]
CustomHeaders = Annotated[dict[Text, Text], AfterValidator(_check_headers)]
Timeout = Annotated[float, Field(strict=True, ge=LEAST_TIMEOUT_SECONDS)]


class RetryRule(BaseModel):
    """An endpoint's retry policy: either a preset, or values that override the defaults."""

    model_config = request_config({"preset": "patient"})

    preset: Literal["patient"] | None = None
    max_attempts: Annotated[int, Field(strict=True, ge=1, le=1000)] | None = None
    base_seconds: Annotated[float, Field(strict=True, ge=0.001, le=_DAY)] | None = None
    max_seconds: Annotated[float, Field(strict=True, ge=0.001, le=7 * _DAY)] | None = None
    window_seconds: Annotated[float, Field(strict=True, ge=0.001, le=90 * _DAY)] | None = None

    @field_validator("*", mode="before")
    @classmethod
    def _not_null(cls, value: object) -> object:
        return reject_null(value)

    @model_validator(mode="after")
    def _preset_alone(self) -> RetryRule:
        if not self.model_fields_set:
            raise ValueError("Set a preset or at least one value, or use null for the defaults")
        if self.preset is not None and len(self.model_fields_set) > 1:
            raise ValueError("A preset cannot be combined with other values")
        if self.base_seconds is not None and self.max_seconds is not None and self.base_seconds > self.max_seconds:
            raise ValueError("base_seconds must not exceed max_seconds")
        return self


class EndpointNew(BaseModel):
    """The parameters for creating an endpoint. Only `url` is required."""

    model_config = ConfigDict(
        extra="forbid",
        json_schema_extra={
            "examples": [
                {"url": "https://ledger.example.com/hooks/relay", "name": "ledger", "event_types": ["invoice.*"]}
            ]
        },
    )

    url: Text = Field(
        description=(
            "Where to send events. It must use HTTPS unless the installation allows HTTP. For a chat, use "
            "`telegram://` with a chat id or @channel, or `discord://` with a webhook id."
        )
    )
    name: Name | None = Field(None, description="Unique within the tenant. Generated from the URL's host if omitted.")
    transport: Transport = Field(Transport.HTTP, description="Inferred from the URL's scheme if omitted.")
    event_types: Patterns = Field(
        ["*"], description="The event types to subscribe to: exact types, prefixes such as `invoice.*`, or `*` for all."
    )
    rate_per_second: Rate = Field(
        10.0,
        description="The sustained request rate across all dispatchers.",
    )
    burst: Burst = Field(20, description="How many requests can be sent at once after an idle period.")
    max_in_flight: InFlight | None = Field(
        None,
        description=(
            "Maximum concurrent requests per dispatcher process. Defaults to `RELAY_ENDPOINT_CONCURRENCY` (32), "
            "or to 1 for a chat."
        ),
    )
    retry: RetryRule | None = Field(None, description="The retry policy. Null uses the installation's default.")
    ack: AckMode = Field(
        AckMode.RESPONSE,
        description=(
            "How the endpoint acknowledges an event: with a 2xx (`response`), or with a later call to `POST "
            "/v1/receipts/{id}/acks` (`explicit`)."
        ),
    )
    signature: SignatureProfile = Field(
        SignatureProfile.RELAY,
        description="The signature format, which determines the library that can verify requests. `none` for a chat.",
    )
    headers: CustomHeaders = Field(
        {}, description="Additional request headers, such as Authorization. Not supported for chats."
    )
    secret: SecretStr | None = Field(
        None,
        description=(
            "The signing secret. Generated if omitted. For a chat, this is the bot or webhook token, and it is "
            "required."
        ),
    )
    timeout_seconds: Timeout | None = Field(
        None,
        description=(
            "The timeout for a whole attempt and for inactivity. Null uses the installation's defaults (10 s and 5 s)."
        ),
    )


class EndpointChange(BaseModel):
    """Changes to an endpoint. Omitted fields keep their values. Only `retry` and `timeout_seconds` accept null."""

    model_config = request_config(
        {"event_types": ["invoice.*", "refund.*"], "retry": {"preset": "patient"}},
        nullable=("retry", "timeout_seconds"),
    )

    url: Text | None = None
    name: Name | None = None
    event_types: Patterns | None = None
    rate_per_second: Rate | None = None
    burst: Burst | None = None
    max_in_flight: InFlight | None = None
    retry: RetryRule | None = None
    ack: AckMode | None = None
    signature: SignatureProfile | None = None
    headers: CustomHeaders | None = None
    timeout_seconds: Timeout | None = None

    @field_validator(
        "url", "name", "event_types", "rate_per_second", "burst", "max_in_flight", "ack", "signature", "headers",
        mode="before",
    )  # fmt: skip
    @classmethod
    def _not_null(cls, value: object) -> object:
        return reject_null(value)


class EndpointShown(BaseModel):
    """An endpoint."""

    id: EndpointText
    name: str = Field(examples=["ledger"])
    url: str = Field(examples=["https://ledger.example.com/hooks/relay"])
    transport: Transport
    event_types: list[str] = Field(examples=[["invoice.*"]])
    rate_per_second: float = Field(examples=[10.0])
    burst: int = Field(examples=[20])
    max_in_flight: int = Field(examples=[32])
    retry: dict[str, Any] | None
    ack: AckMode
    signature: SignatureProfile
    headers: dict[str, str] = Field(
        description="Values that may be credentials appear as `***`. Sending `***` back keeps the stored value."
    )
    timeout_seconds: float | None
    state: EndpointState
    state_reason: str | None
    closed_by: str | None = Field(description="The limit that currently blocks deliveries, as in `waiting_for`.")
    opens_at: Timestamp | None = Field(description="When that limit lifts. Null if it does not lift at a known time.")
    previous_secret_expires_at: Timestamp | None
    created_at: Timestamp
    updated_at: Timestamp

    @classmethod
    def of(cls, endpoint: Endpoint) -> EndpointShown:
        return cls(**_shown(endpoint))


class EndpointCreated(EndpointShown):
    """A new endpoint and its secret, which is not shown again."""

    secret: str = Field(examples=["whsec_C2FVsBQI..."])


class SecretGiven(BaseModel):
    """The new token for a chat endpoint. For other endpoints, Relay generates the secret."""

    model_config = request_config({})

    secret: SecretStr | None = Field(None, description="The new bot or webhook token.")

    @field_validator("secret", mode="before")
    @classmethod
    def _not_null(cls, value: object) -> object:
        return reject_null(value)


class SecretRotated(BaseModel):
    """The new secret, which is not shown again. Requests are also signed with the previous secret until it expires. A
    chat's previous token stops being used immediately.
    """

    id: EndpointText
    secret: str = Field(examples=["whsec_C2FVsBQI..."])
    previous_secret_expires_at: Timestamp | None = Field(examples=["2026-12-01T09:05:00.120Z"])


class EndpointPage(BaseModel):
    """A page of endpoints, newest first."""

    data: list[EndpointShown]
    next_cursor: str | None


def created(endpoint: Endpoint, secret: str) -> EndpointCreated:
    return EndpointCreated(**_shown(endpoint), secret=secret)


def _shown(endpoint: Endpoint) -> dict[str, Any]:
    config = endpoint.config
    return {
        "id": write(ENDPOINT, endpoint.id),
        "name": config.name,
        "url": config.url,
        "transport": config.transport,
        "event_types": list(config.event_types),
        "rate_per_second": config.rate_per_second,
        "burst": config.burst,
        "max_in_flight": config.max_in_flight,
        "retry": config.retry,
        "ack": config.ack,
        "signature": config.signature,
        "headers": shown_headers(config.headers),
        "timeout_seconds": config.timeout_seconds,
        "state": endpoint.state,
        "state_reason": endpoint.state_reason,
        "closed_by": endpoint.closed_by,
        "opens_at": timestamps.write_optional(endpoint.opens_at),
        "previous_secret_expires_at": timestamps.write_optional(endpoint.previous_secret_expires_at),
        "created_at": timestamps.write(endpoint.created_at),
        "updated_at": timestamps.write(endpoint.updated_at),
    }
