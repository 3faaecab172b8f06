"""Endpoint configuration.

A configuration that was accepted needs no further syntax checks at send time. Runtime state, such as the circuit
breaker, rate limit and holds, is stored separately in `endpoint_state`.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from uuid import UUID

from relay.domain.auth.secret import Secret
from relay.domain.delivery.backoff import RetryPolicy


class Transport(StrEnum):
    """The protocol used to deliver events to an endpoint."""

    HTTP = "http"
    TELEGRAM = "telegram"
    DISCORD = "discord"


class SignatureProfile(StrEnum):
    """The signature scheme, named after the verification library that the receiver uses."""

    RELAY = "relay"
    STANDARD = "standard"
    STRIPE = "stripe"
    GITHUB = "github"
    NONE = "none"


class AckMode(StrEnum):
    """How an endpoint acknowledges a delivery: with a 2xx response, or with a separate API call."""

    RESPONSE = "response"
    EXPLICIT = "explicit"


class EndpointState(StrEnum):
    """Whether the endpoint is `active`, `paused` by a user, or `disabled` after it reported that it is gone."""

    ACTIVE = "active"
    PAUSED = "paused"
    DISABLED = "disabled"


@dataclass(frozen=True, slots=True)
class Destination:
    """The endpoint data that a dispatcher needs in order to send.

    `revision` increases with every change, so this can be cached until a claim reports a newer one. `previous_secret`
    also signs during the overlap period of a rotation. `timeout_seconds` is None to use the installation's total
    timeout.
    """

    endpoint_id: UUID
    tenant: str
    revision: int
    name: str
    url: str
    transport: Transport
    signature: SignatureProfile
    ack: AckMode
    secret: Secret
    previous_secret: Secret | None
    headers: tuple[tuple[str, str], ...]
    retry: RetryPolicy
    timeout_seconds: float | None


@dataclass(frozen=True, slots=True)
class EndpointConfig:
    """The validated, user-configurable options of an endpoint.

    `rate_per_second` and `burst` configure its token bucket. `max_in_flight` limits its concurrent requests per
    dispatcher process. `retry` holds the user's overrides, or None to use the installation's policy.
    """

    name: str
    url: str
    transport: Transport = Transport.HTTP
    event_types: tuple[str, ...] = ("*",)
    rate_per_second: float = 10.0
    burst: int = 20
    max_in_flight: int = 32
    timeout_seconds: float | None = None
    retry: dict[str, object] | None = None
    ack: AckMode = AckMode.RESPONSE
    signature: SignatureProfile = SignatureProfile.RELAY
    headers: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Endpoint:
    """An endpoint as shown to its tenant, without secrets.

    `closed_by` is the `DeferralReason` that currently blocks deliveries, if any, and `opens_at` is when that block
    expires. `revision` increases with every change to the configuration, state or secret.
    """

    id: UUID
    tenant: str
    revision: int
    config: EndpointConfig
    state: EndpointState
    state_reason: str | None
    closed_by: str | None
    opens_at: datetime | None
    previous_secret_expires_at: datetime | None
    created_at: datetime
    updated_at: datetime
