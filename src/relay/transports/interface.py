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
    slack: str = "https://hooks.slack.com"


class ValidUrl(NamedTuple):
    """A normalized endpoint URL. If the user gives the endpoint no name, Relay generates one from `name_prefix`."""

    url: str
    name_prefix: str


class PreparedDestination(Protocol):
    """An endpoint that is ready for sending. It builds requests and interprets their results."""

    @property
    def display_url(self) -> str:
        """The request URL without credentials."""

    @property
    def timeout_seconds(self) -> float:
        """The timeout for each attempt."""

    def request(self, claimed: ClaimedDelivery, *, timestamp: int, entropy: bytes) -> OutboundRequest:
        """Build the request for one attempt. `timestamp` is Unix seconds; `entropy` is random bytes for trace IDs."""

    def read(self, result: SendResult) -> SendResult:
        """Interpret an attempt's result and redact credentials from it."""


class TransportDriver(Protocol):
    """A transport's validation and request building. `defaults` overrides the defaults of `EndpointConfig`."""

    description: str
    defaults: Mapping[str, object]

    def defaults_for(self, url: str) -> Mapping[str, object]:  # noqa: ARG002 - Only some drivers use the URL.
        """Return the defaults of a new endpoint with this valid URL."""
        return self.defaults

    def option_errors(self, given: Mapping[str, object]) -> Iterable[tuple[str, str]]:
        """Return the field name and an error message for each given option that the transport does not support."""

    def validate_url(self, url: str, policy: EgressPolicy, platforms: Platforms) -> ValidUrl | EgressRejection:
        """Check an endpoint URL against the egress policy. Hostnames are not resolved, because DNS can change."""

    def validate_secret(self, text: str | None, signature: SignatureProfile) -> Secret | None:
        """Return the user's secret, or None if Relay should generate one. Raise `InvalidSecret` if it is invalid."""

    def token_fingerprint(self, secret: Secret) -> bytes | None:
        """Return a hash of the chat token, or None if the transport has no token.

        Endpoints with the same hash share the platform's rate limit, so a 429 for one applies to all of them.
        """

    def server_url(self, url: str, platforms: Platforms) -> str:
        """Return an HTTP URL on the server that receives an endpoint's requests."""

    def prepare(
        self, destination: Destination, *, user_agent: str, timeout_seconds: float, platforms: Platforms, traces: bool
    ) -> PreparedDestination:
        """Precompute the parts of a destination's requests that are the same for every delivery."""
