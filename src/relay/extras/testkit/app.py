"""The test receiver's ASGI application.

Each complete request to a mode path, such as `/ok`, is recorded exactly once. It is recorded before the response is
sent, so a client that has received the response can always find the request in the log.

A mode is a simulated behavior, which the path's first segment selects. The control routes, such as `/received`, inspect
and configure the receiver.
"""

import asyncio
from collections import OrderedDict
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from urllib.parse import parse_qsl

from starlette.types import Receive, Scope, Send

from relay.domain.auth.secret import Secret
from relay.extras.testkit.acks import Acknowledger
from relay.extras.testkit.arrivals import Arrival, ArrivalLog, IncomingRequest
from relay.extras.testkit.chat.router import ChatRouter, redact_path
from relay.extras.testkit.control import ControlRequest, ControlRoutes, StreamedJson
from relay.extras.testkit.keyring import Keyring
from relay.extras.testkit.modes import InvalidOption, ModeRequest, Reply, plan_reply, problem
from relay.extras.testkit.responses import perform, send_response
from relay.extras.testkit.verification import VerificationFailure, verify

MAX_BODY_BYTES = 64 * 1024 * 1024
MAX_COUNTED_PATHS = 10_000
_MAX_OPTIONS = 50


class _Disconnected(Exception):
    """The client disconnected before its request was complete."""


class _TooLarge(Exception):
    """The body exceeds `MAX_BODY_BYTES`."""


@dataclass(slots=True)
class _Request:
    method: str
    path: str
    query: str
    headers: list[tuple[bytes, bytes]]
    body: bytes

    @property
    def segments(self) -> tuple[str, ...]:
        return tuple(filter(None, self.path.split("/")))

    def options(self) -> Mapping[str, str]:
        """Return the last value of each query option. Raise `InvalidOption` if there are too many."""
        if not self.query:
            return {}
        try:
            return dict(parse_qsl(self.query, keep_blank_values=True, max_num_fields=_MAX_OPTIONS))
        except ValueError:
            raise InvalidOption(f"The query has more than {_MAX_OPTIONS} options.") from None


class ReceiverApp:
    """The test receiver's ASGI application. It must be used from a single event loop.

    - `clock` returns Unix seconds.
    - `keyring` holds the signing secrets for `/verify`.
    - `relay_url` and `api_key` are used by `/ack-later` to acknowledge deliveries.
    - `keep_bodies` records every request's body, as `?body=1` does for one URL.
    - `on_arrival` is called on the event loop for each recorded request, and must not block.
    """

    def __init__(
        self,
        *,
        clock: Callable[[], float],
        keyring: Keyring,
        relay_url: str,
        api_key: Secret | None,
        keep_bodies: bool = False,
        on_arrival: Callable[[Arrival], None] | None = None,
    ) -> None:
        self._clock = clock
        self._log = ArrivalLog()
        self.keyring = keyring
        self._acknowledger = Acknowledger(relay_url, api_key)
        self._keep_bodies = keep_bodies
        self._on_arrival = on_arrival
        self._request_counts: OrderedDict[str, int] = OrderedDict()  # By path, for modes such as `/toggle`.
        self._chats = ChatRouter(clock)
        self._control = ControlRoutes(self._log, keyring, self._acknowledger, self._reset)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        try:
            request = await _read(scope, receive)
        except _Disconnected:
            self._log.count_incomplete()
            return
        except _TooLarge:
            self._log.count_incomplete()
            await send_response(problem(413, "too_large", f"The body exceeds {MAX_BODY_BYTES} bytes."), send)
            return
        await self._respond(request, scope, receive, send)

    async def close(self) -> None:
        """Cancel background work. Call this after the last request."""
        await self._acknowledger.close()

    async def _respond(self, request: _Request, scope: Scope, receive: Receive, send: Send) -> None:
        segments = request.segments
        try:
            options = request.options()
            control_reply = self._control.respond(ControlRequest(request.method, segments, options, request.body))
            control_reply = control_reply or self._chats.handle_control(request.method, segments, options)
        except InvalidOption as error:
            await send_response(problem(400, "bad_option", str(error)), send)
            return
        if isinstance(control_reply, StreamedJson):
            await _send_document(control_reply, send)
            return
        # Each handler returns None for a path that is not its own.
        reply: Reply | None = control_reply or self._handle_chat_message(request, segments, options)
        reply = reply or self._handle_delivery(request, segments, options)
        if reply is None:
            reply = problem(404, "no_such_mode", "Unknown mode. GET / lists the modes.")
        await perform(reply, self._acknowledger, scope, receive, send)

    def _reset(self) -> None:
        self._request_counts.clear()
        self._chats.clear()

    def _handle_chat_message(
        self, request: _Request, segments: tuple[str, ...], options: Mapping[str, str]
    ) -> Reply | None:
        """Handle and record a request to a chat service, or return None for any other path."""
        reply = self._chats.handle_message(request.method, segments, options, request.body)
        if reply is not None:
            redacted = replace(request, path=redact_path(request.path))
            self._record(redacted, options, self._clock(), reply.status, failure=None)
        return reply

    def _handle_delivery(
        self, request: _Request, segments: tuple[str, ...], options: Mapping[str, str]
    ) -> Reply | None:
        """Choose the reply to a delivery and record it, or return None for an unknown mode."""
        now = self._clock()
        failure: VerificationFailure | None = None
        headers = dict(request.headers)
        mode, rest = segments[0], segments[1:]

        def verify_request() -> VerificationFailure | None:
            """Check the signature if the mode asks for it, and keep the result for the log."""
            nonlocal failure
            failure = verify(headers, request.body, self.keyring.secrets_for("/".join(rest)), now=now)
            return failure

        try:
            count = self._count_request(request.path)
            reply = plan_reply(mode, ModeRequest(request.path, rest, options, headers, count, verify_request))
        except InvalidOption as error:
            reply = problem(400, "bad_option", str(error))
        if reply is not None:
            self._record(request, options, now, reply.status, failure)
        return reply

    def _count_request(self, path: str) -> int:
        """Return the number of requests to the path, including this one. Keep at most `MAX_COUNTED_PATHS` paths."""
        count = self._request_counts.get(path, 0) + 1
        self._request_counts[path] = count
        if len(self._request_counts) > MAX_COUNTED_PATHS:
            self._request_counts.popitem(last=False)
        return count

    def _record(
        self,
        request: _Request,
        options: Mapping[str, str],
        now: float,
        status: int | None,
        failure: VerificationFailure | None,
    ) -> None:
        arrival = self._log.add(
            IncomingRequest(
                at=now,
                method=request.method,
                path=request.path,
                query=request.query,
                headers=request.headers,
                body=request.body,
                status=status,
                refusal=None if failure is None else failure.reason,
                keep_body=self._keep_bodies or options.get("body") == "1",
            )
        )
        if self._on_arrival is not None:
            self._on_arrival(arrival)


async def _read(scope: Scope, receive: Receive) -> _Request:
    """Read a complete request. May raise `_Disconnected` or `_TooLarge`."""
    message = await receive()
    body: bytes = message.get("body", b"")
    if message.get("more_body"):
        chunks, size = [body], len(body)
        while message.get("more_body"):
            message = await receive()
            chunks.append(message.get("body", b""))
            size += len(chunks[-1])
            if size > MAX_BODY_BYTES:
                raise _TooLarge
        body = b"".join(chunks)
    if message["type"] == "http.disconnect":
        raise _Disconnected
    return _Request(scope["method"], scope["path"], scope["query_string"].decode("latin-1"), scope["headers"], body)


async def _send_document(document: StreamedJson, send: Send) -> None:
    """Send a document in chunks, yielding to the event loop between them."""
    await send({"type": "http.response.start", "status": document.status, "headers": [*document.headers]})
    for chunk in document.chunks:
        await send({"type": "http.response.body", "body": chunk, "more_body": True})
        await asyncio.sleep(0)
    await send({"type": "http.response.body"})
