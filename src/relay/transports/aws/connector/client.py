"""Sign calls to one AWS service and send them."""

from collections.abc import Awaitable, Callable
from typing import NamedTuple, Protocol
from urllib.parse import urlsplit

from relay.domain.delivery.request import OutboundRequest, RequestOptions, SendResult
from relay.domain.egress.masking import MASK
from relay.domain.egress.url import ParsedUrl, parse_url
from relay.domain.endpoints.config import HttpMethod
from relay.transports.aws.responses import ERROR_TEXT_FIELDS, MAX_RESPONSE_BYTES, Response, read_response
from relay.transports.aws.route import Server
from relay.transports.aws.sigv4 import AccessKey, Call, Signer


class Attempt(NamedTuple):
    """The sender and the deadline that one attempt's calls share. `timestamp` is Unix seconds, for signatures."""

    send: Callable[[OutboundRequest], Awaitable[SendResult]]
    clock: Callable[[], float]
    deadline: float
    timestamp: int

    @property
    def remaining_seconds(self) -> float:
        return self.deadline - self.clock()


class KeySource(Protocol):
    """A supplier of access keys."""

    async def get(self, attempt: Attempt, /) -> AccessKey:
        """Return a current key. Raises `SendFailed`."""

    def discard(self, expired: AccessKey, /) -> None:
        """Have the next `get` replace this key, if it can."""


class Client:
    """A client for one server and one identity."""

    def __init__(self, server: Server, keys: KeySource) -> None:
        self.server = server
        self._keys = keys
        self._signer: Signer | None = None
        confirms_in_header = server.service == "s3"  # S3 confirms a write with an `ETag` header.
        self._options = {
            method: RequestOptions(
                method, server.tls, snippet_bytes=MAX_RESPONSE_BYTES, keep_success_headers=confirms_in_header
            )
            for method in HttpMethod
        }

    async def call(self, call: Call, attempt: Attempt) -> Response:
        """Send a call, and repeat it once if its key has expired. Raises `SendFailed` if there is no key."""
        key = await self._keys.get(attempt)
        response = await self._send(call, key, attempt)
        if key.session_token is not None and response.code.startswith("ExpiredToken"):
            self._keys.discard(key)
            response = await self._send(call, await self._keys.get(attempt), attempt)
        return response

    async def _send(self, call: Call, key: AccessKey, attempt: Attempt) -> Response:
        server, seconds = self.server, attempt.remaining_seconds
        if self._signer is None or self._signer.key is not key:
            self._signer = Signer(key, service=server.service, region=server.region, host=_host_header(server.origin))
        request = OutboundRequest(
            url=server.origin + call.path,
            display_url=server.origin,
            headers=self._signer.sign(call, attempt.timestamp),
            body=call.body,
            timeout_seconds=seconds,
            silence_seconds=seconds,
            options=self._options[call.method],
            public_only=server.public_only,
        )
        response = read_response(await attempt.send(request))
        return response if response.is_complete_success else _redact(response, key)


def _host_header(origin: str) -> str:
    """Return the `Host` header after the sender's normalization. The sender rejects an origin that is invalid."""
    parsed = parse_url(origin)
    return urlsplit(parsed.url).netloc if isinstance(parsed, ParsedUrl) else ""


def _redact(response: Response, key: AccessKey) -> Response:
    """Remove the key from an error's text. The error code stays whole, because it decides the outcome."""
    fields = dict(response.fields)
    for name in fields.keys() & set(ERROR_TEXT_FIELDS):
        for secret in filter(None, (key.session_token, key.secret)):
            fields[name] = fields[name].replace(secret.expose(), MASK)
    return response._replace(fields=fields)
