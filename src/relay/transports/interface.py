"""The interface that every transport implements."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import NamedTuple, Protocol

from relay.domain.auth.secret import Secret
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import OutboundRequest, SendResult
from relay.domain.egress.policy import EgressPolicy
from relay.domain.egress.rejection import EgressRejection
from relay.domain.endpoints.config import Destination, SignatureProfile


@dataclass(frozen=True, slots=True)
class Platforms:
    """The base URLs of the chat platforms' APIs, without a trailing slash. Each field is named after its transport."""

    telegram: str = "https://api.telegram.org"
    discord: str = "https://discord.com/api"


class ValidUrl(NamedTuple):
    """A normalized endpoint URL, and the prefix for a generated endpoint name."""

    url: str
    name_prefix: str


class PreparedDestination(Protocol):
    """A destination with the precomputed parts of its requests."""

    @property
    def display_url(self) -> str:
        """The request URL without credentials."""

    @property
    def timeout_seconds(self) -> float:
        """The timeout for each attempt."""

    def request(self, claimed: ClaimedDelivery, *, timestamp: int, entropy: bytes) -> OutboundRequest:
        """Build one attempt's request. `timestamp` is in Unix seconds, and `entropy` is for `next_traceparent`."""

    def read(self, result: SendResult) -> SendResult:
        """Interpret an attempt's result and redact credentials from it."""


class TransportDriver(Protocol):
    """A transport's rules for endpoints. `defaults` overrides the defaults of `EndpointConfig`."""

    description: str
    defaults: Mapping[str, object]

    def option_errors(self, given: Mapping[str, object]) -> Iterable[tuple[str, str]]:
        """Return the field name and an error message for each given option that the transport does not support."""

    def validate_url(self, url: str, policy: EgressPolicy, platforms: Platforms) -> ValidUrl | EgressRejection:
        """Check an endpoint URL against the egress policy. Hostnames are not resolved, because DNS can change."""

    def validate_secret(self, text: str | None, signature: SignatureProfile) -> Secret | None:
        """Return the user's secret, or None if Relay should generate one. Raise `InvalidSecret` if it is invalid."""

    def token_fingerprint(self, secret: Secret) -> bytes | None:
        """Return a hash that identifies endpoints with a shared rate limit, or None if endpoints share none."""

    def server_url(self, url: str, platforms: Platforms) -> str:
        """Return a URL on the server that receives an endpoint's requests."""

    def prepare(
        self, destination: Destination, *, user_agent: str, timeout_seconds: float, platforms: Platforms, traces: bool
    ) -> PreparedDestination:
        """Precompute a destination's requests. See `registry.prepare`."""
