"""The interface between the dispatcher and a "connector", which sends one endpoint's deliveries.

A transport needs a connector if an attempt is more than one fixed HTTP request, as with Kafka or SQS. It then has a
module or package named `connector`, which is its only part that may do I/O. The transport's driver imports that module
inside the `connect` function that it passes to `prepare_messages`, so unused client libraries are never loaded.
"""

import asyncio
from collections.abc import Callable, Collection
from typing import Protocol

from relay.domain.auth.secret import Secret
from relay.domain.delivery.request import OutboundRequest, SendResult


class SendFailed(Exception):
    """An expected failure. If it escapes from `Connector.send`, `result` becomes the attempt's result."""

    def __init__(self, result: SendResult) -> None:
        super().__init__(result.detail)
        self.result = result


class Network(Protocol):
    """A connector's only way to reach a server. It applies the egress policy and the proxy to every address."""

    @property
    def shutdown(self) -> asyncio.Event:
        """An event that is set when the dispatcher stops sending."""

    def clock(self) -> float:
        """Return monotonic seconds, the unit of a deadline."""

    async def request(self, request: OutboundRequest) -> SendResult:
        """Send a request with Relay's HTTP sender. The caller sets its timeout, TLS options and `public_only`."""

    async def access_token(self, *, user_agent: str, deadline: float) -> Secret:
        """Return the current token of the endpoint's `oauth2` option. Raises `SendFailed`."""

    def reject_token(self, token: Secret) -> None:
        """Have a token replaced because the server rejected it. This happens at most once a minute."""

    async def connect[AnyProtocol: asyncio.Protocol](
        self, protocol: Callable[[], AnyProtocol], host: str, port: int, *, tls: bool, standard_ports: Collection[int]
    ) -> tuple[asyncio.Transport, AnyProtocol]:
        """Open a connection like `loop.create_connection`, with the endpoint's TLS options. Raises `SendFailed`.

        `standard_ports` are allowed in addition to `RELAY_ALLOWED_PORTS`.
        """


class Connector[Outgoing](Protocol):
    """The sender for one revision of one endpoint. It connects on demand, also after losing its connection."""

    async def send(self, outgoing: Outgoing, /, *, deadline: float) -> SendResult:
        """Make one attempt, concurrently with others. Build the result with `relay.domain.delivery.results`.

        If this overruns `deadline`, the dispatcher cancels it and records a timeout. It also drops the connections and
        replaces the connector, so that a buffered message is not written after a later one.
        """

    async def close(self) -> None:
        """Stop background tasks and disconnect. This runs once, after the last attempt, with a short time limit."""
