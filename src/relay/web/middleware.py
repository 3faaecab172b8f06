"""ASGI middleware for routing by path and for handling errors.

An unexpected exception is logged and returned as `internal`, without any of its details.
"""

from __future__ import annotations

import logging
from collections.abc import Mapping

from starlette.datastructures import Headers
from starlette.responses import RedirectResponse
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from relay.web.bodies import Disconnected, Intake, send_answer
from relay.web.problems import ErrorCode, Problem, Refused

logger = logging.getLogger(__name__)

BUG = Problem(ErrorCode.INTERNAL, "An internal error occurred. See Relay's log for details.")


def by_path(exact: Mapping[str, ASGIApp], otherwise: ASGIApp) -> ASGIApp:
    """Return an app that routes the paths in `exact` to their apps, and all others to `fallback`."""

    async def dispatch(scope: Scope, receive: Receive, send: Send) -> None:
        chosen = exact.get(scope["path"], otherwise) if scope["type"] == "http" else otherwise
        await chosen(scope, receive, send)

    return dispatch


def beneath(prefix: str, inside: ASGIApp, otherwise: ASGIApp) -> ASGIApp:
    """Return an app that routes `prefix` and its subpaths to `mounted`, and all others to `fallback`.

    A browser that opens `/` is redirected to the prefix.
    """

    async def dispatch(scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] == "http" and _is_a_person_at_the_root(scope):
            await RedirectResponse(f"{prefix}/", 303, {"vary": "accept"})(scope, receive, send)
            return
        is_inside = scope["type"] == "http" and f"{scope['path']}/".startswith(f"{prefix}/")
        await (inside if is_inside else otherwise)(scope, receive, send)

    return dispatch


def _is_a_person_at_the_root(scope: Scope) -> bool:
    return scope["path"] == "/" and scope["method"] == "GET" and "text/html" in Headers(scope=scope).get("accept", "")


class Guard:
    """Middleware that converts a framework app's exceptions to problem documents.

    It also closes connections whose body was not read. The app finds the request's `Intake` in its scope under
    `REQUEST_BODY`.
    """

    INTAKE = "relay.intake"

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] != "http":
            await self._app(scope, receive, send)
            return
        intake = Intake.of(scope, receive)
        scope[self.INTAKE] = intake
        closing = _Closing(intake, send)
        try:
            await self._app(scope, intake.receive, closing.send)
        except Disconnected:
            return
        except Refused as refused:
            await send_answer(refused.problem.answer(), intake, send)
        except Exception:
            logger.exception("request_met_bug")
            if closing.started:
                raise
            await send_answer(BUG.answer(), intake, send)


class _Closing:
    """A `send` wrapper that closes the connection after the response if the request body is unread."""

    __slots__ = ("_intake", "_send", "_unread", "started")

    def __init__(self, intake: Intake, send: Send) -> None:
        self._intake = intake
        self._send = send
        self._unread = False
        self.started = False

    async def send(self, message: Message) -> None:
        if message["type"] == "http.response.start":
            self.started = True
            self._unread = not self._intake.ended
            if self._unread:
                message = {**message, "headers": [*message.get("headers", ()), (b"connection", b"close")]}
        elif self._unread and not message.get("more_body", False):
            await self._send({**message, "more_body": True})
            await self._intake.discard()
            message = {"type": "http.response.body", "body": b""}
        await self._send(message)
