"""One connection to a broker. Requests are written at once, and the broker responds to them in order.

Each frame starts with its length in four bytes. A response then has its request's correlation ID, also in four bytes.
"""

import asyncio
import ssl
from collections import deque
from io import BytesIO
from typing import Any, cast

from aiokafka.protocol.admin import ApiVersionRequest, SaslAuthenticateRequest, SaslHandShakeRequest
from aiokafka.protocol.api import Request
from aiokafka.protocol.metadata import MetadataRequest
from aiokafka.protocol.produce import ProduceRequest

from relay.domain.delivery import results
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.transports.connector import SendFailed
from relay.transports.kafka.connector.errors import check_code, protocol_error, reading

CLIENT_ID = "relay"

MAX_RESPONSE_BYTES = 2**20
"""The largest response is the topic's metadata, with about 50 bytes per partition."""

# Older versions create missing topics, drop headers or report no login errors. Kafka 1.0 has all of these.
_OLDEST_VERSIONS = {MetadataRequest: 4, ProduceRequest: 3, SaslHandShakeRequest: 1, SaslAuthenticateRequest: 0}


class Connection(asyncio.Protocol):
    """Matches responses to requests. Every failure raises `SendFailed`."""

    _transport: asyncio.Transport

    def __init__(self) -> None:
        # The oldest and newest version that the broker supports for each type of request.
        self._versions: dict[int, tuple[int, int]] = {}
        self._pending: deque[tuple[int, asyncio.Future[bytes]]] = deque()
        self._correlation_id = 0
        self._buffer = bytearray()
        self._failure: SendResult | None = None
        self._is_retired = False
        self._retirement: asyncio.TimerHandle | None = None

    @property
    def is_usable(self) -> bool:
        return not (self._is_retired or self._failure or self._transport.is_closing())

    async def negotiate_versions(self) -> None:
        response = await self.request(ApiVersionRequest())
        check_code(response.error_code)
        self._versions = {key: (oldest, newest) for key, oldest, newest in response.api_versions or ()}

    async def request(self, request: Request) -> Any:  # noqa: ANN401 - aiokafka has no type annotations
        """Send a request and return its decoded response. The caller bounds the wait."""
        if self._failure or self._transport.is_closing():
            raise SendFailed(self._failure or _describe_loss(None))
        versioned = self._choose_version(request)
        self._correlation_id = (self._correlation_id + 1) % 2**31
        frame = versioned.build_request_header(self._correlation_id, CLIENT_ID).encode() + versioned.encode()
        received: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()
        self._pending.append((self._correlation_id, received))
        self._transport.write(len(frame).to_bytes(4) + frame)
        response = BytesIO(await received)
        with reading("its fields"):
            versioned.parse_response_header(response)
            return versioned.RESPONSE_TYPE.decode(response)

    def retire_after(self, seconds: float) -> None:
        """Become unusable after this time, and then close after the last pending response."""
        self._retirement = asyncio.get_running_loop().call_later(seconds, self._retire)

    def close(self, failure: SendResult | None = None) -> None:
        """Disconnect and drop unsent data. `failure` is the result of the pending requests."""
        self._failure = self._failure or failure
        self._transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)

    def data_received(self, data: bytes) -> None:
        self._buffer += data
        try:
            self._read_responses()
        except SendFailed as error:
            self.close(error.result)
        if self._is_retired and not self._pending:
            self.close()

    def connection_lost(self, exc: Exception | None) -> None:
        self._failure = self._failure or _describe_loss(exc)
        if self._retirement is not None:
            self._retirement.cancel()
        while self._pending:
            _, received = self._pending.popleft()
            if not received.cancelled():
                received.set_exception(SendFailed(self._failure))

    def _read_responses(self) -> None:
        buffer = self._buffer
        while len(buffer) >= 4:
            end = 4 + int.from_bytes(buffer[:4])
            if end > MAX_RESPONSE_BYTES:
                raise protocol_error("it is too long; check the port, and use kafkas:// if the port requires TLS")
            if len(buffer) < end:
                return
            response = bytes(buffer[4:end])
            del buffer[:end]
            if not self._pending or self._pending[0][0] != int.from_bytes(response[:4]):
                raise protocol_error("it does not match the request")
            _, received = self._pending.popleft()
            if not received.cancelled():
                received.set_result(response)

    def _choose_version(self, request: Request) -> Any:  # noqa: ANN401 - aiokafka has no type annotations
        _, newest = self._versions.get(request.API_KEY, (-1, -1))
        if newest < _OLDEST_VERSIONS.get(type(request), -1):
            raise SendFailed(results.misconfigured("the server is not a broker with Kafka 1.0 or newer"))
        try:
            return request.prepare(self._versions)
        except NotImplementedError as error:
            raise SendFailed(results.misconfigured(f"the broker is too new for Relay: {error}")) from error

    def _retire(self) -> None:
        self._is_retired = True
        if not self._pending:
            self.close()


def _describe_loss(error: Exception | None) -> SendResult:
    # With TLS 1.3, a server rejects the client's certificate only after the client has finished its handshake.
    if isinstance(error, ssl.SSLError):
        return results.failed(ErrorClass.TLS_FAILED, f"the TLS connection failed ({error.reason})")
    return results.failed(ErrorClass.RESET, "the connection closed before the broker responded")
