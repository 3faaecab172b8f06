"""Validation and defaults for HTTP endpoints."""

# ruff: noqa: ARG002 - all drivers share the same method signatures

from collections.abc import Iterable

from relay.domain.egress.policy import EgressPolicy, check_url
from relay.domain.egress.rejection import EgressRejection
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.destination import Destination
from relay.transports.chat.driver import ChatDriver
from relay.transports.http import request
from relay.transports.interface import (
    OPTIONAL_FIELDS,
    CustomerUse,
    Platforms,
    PreparedDestination,
    TransportDriver,
    ValidUrl,
)


class HttpDriver(TransportDriver):
    """The `http` transport. It supports every endpoint option, but rejects chat platform URLs that contain a token."""

    name = "http"
    label = "HTTP"
    description = "a request to your server"
    schemes = ("https", "http")
    url_format = "https://HOST/PATH"
    options = tuple(OPTIONAL_FIELDS)
    signatures = tuple(SignatureProfile)
    customer_use = CustomerUse.ALL
    is_webhook = True

    def __init__(self, chats: Iterable[ChatDriver]) -> None:
        self.defaults = {}
        self._chats = tuple(chats)

    def validate_url(self, url: str, policy: EgressPolicy, platforms: Platforms) -> ValidUrl | EgressRejection:
        target = check_url(policy, url)
        if isinstance(target, EgressRejection):
            return target
        for chat in self._chats:
            if rejection := chat.reject_token_in_url(target, platforms):
                return rejection
        return ValidUrl(target.url, target.host)

    def server_url(self, url: str, platforms: Platforms) -> str:
        return url

    def prepare(
        self, destination: Destination, *, user_agent: str, timeout_seconds: float, platforms: Platforms, traces: bool
    ) -> PreparedDestination:
        return request.prepare(destination, user_agent=user_agent, timeout_seconds=timeout_seconds, traces=traces)
