"""Validation and defaults for HTTP endpoints."""

# ruff: noqa: ARG002 - all drivers share the same method signatures

from __future__ import annotations

from collections.abc import Iterable, Mapping

from relay.domain.auth.secret import Secret
from relay.domain.egress.policy import EgressPolicy, check_url
from relay.domain.egress.rejection import EgressRejection
from relay.domain.endpoints.config import Destination, SignatureProfile
from relay.domain.endpoints.signing import check_secret
from relay.transports.chat.driver import ChatDriver
from relay.transports.http import request
from relay.transports.interface import Platforms, PreparedDestination, TransportDriver, ValidUrl


class HttpDriver(TransportDriver):
    """The `http` transport. It supports every endpoint option, but rejects chat platform URLs that contain a token."""

    description = "a request to your server"

    def __init__(self, chats: Iterable[ChatDriver]) -> None:
        self.defaults = {}
        self._chats = tuple(chats)

    def option_errors(self, given: Mapping[str, object]) -> Iterable[tuple[str, str]]:
        return ()

    def validate_url(self, url: str, policy: EgressPolicy, platforms: Platforms) -> ValidUrl | EgressRejection:
        target = check_url(policy, url)
        if isinstance(target, EgressRejection):
            return target
        for chat in self._chats:
            if rejection := chat.reject_token_in_url(target, platforms):
                return rejection
        return ValidUrl(target.url, target.host)

    def validate_secret(self, text: str | None, signature: SignatureProfile) -> Secret | None:
        return None if text is None else check_secret(signature, text)

    def token_fingerprint(self, secret: Secret) -> None:
        return None

    def server_url(self, url: str, platforms: Platforms) -> str:
        return url

    def prepare(
        self, destination: Destination, *, user_agent: str, timeout_seconds: float, platforms: Platforms, traces: bool
    ) -> PreparedDestination:
        return request.prepare(destination, user_agent=user_agent, timeout_seconds=timeout_seconds, traces=traces)
