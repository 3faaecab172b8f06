"""ASGI middleware for routing by path and for handling errors.

An unexpected exception is logged and returned as `internal`, without any of its details.
"""

import logging
from collections.abc import Awaitable, Mapping

from starlette.datastructures import Headers
from starlette.responses import RedirectResponse
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from relay.web.bodies import Disconnected, RequestBody, send_response
from relay.web.errors import INTERNAL_ERROR, ProblemError
from relay.web.version import version_headers

logger = logging.getLogger(__name__)


def route_by_path(exact: Mapping[str, ASGIApp], fallback: ASGIApp) -> ASGIApp:
    """Return an app that routes the paths in `exact` to their apps, and all others to `fallback`."""

    def dispatch(scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        app = exact.get(scope["path"], fallback) if scope["type"] == "http" else fallback
        return app(scope, receive, send)

    return dispatch


def route_by_prefix(prefix: str, mounted: ASGIApp, fallback: ASGIApp) -> ASGIApp:
    """Return an app that routes `prefix` and its subpaths to `mounted`, and all others to `fallback`."""
    directory = f"{prefix}/"

    def dispatch(scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        is_mounted = scope["type"] == "http" and f"{scope['path']}/".startswith(directory)
        return (mounted if is_mounted else fallback)(scope, receive, send)

    return dispatch


def mount(prefix: str, mounted: ASGIApp, fallback: ASGIApp) -> ASGIApp:
    """Like `route_by_prefix`, but also redirect a browser that opens `/` to the prefix."""
    routed = route_by_prefix(prefix, mounted, fallback)

    async def dispatch(scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] == "http" and _is_browser_at_root(scope):
            await RedirectResponse(f"{prefix}/", 303, {"vary": "accept"})(scope, receive, send)
            return
        await routed(scope, receive, send)

    return dispatch


def _is_browser_at_root(scope: Scope) -> bool:
    is_root = scope["path"] == "/" and scope["method"] in ("GET", "HEAD")
    return is_root and "text/html" in Headers(scope=scope).get("accept", "")


class ErrorMiddleware:
    """Middleware that turns exceptions into problem documents, and closes connections with an unread body.

    It names the version in the response to an authenticated request. It stores the request's `RequestBody` in the ASGI
    scope under the key `REQUEST_BODY`.
    """

    REQUEST_BODY = "relay.intake"

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] != "http":
            await self._app(scope, receive, send)
            return
        request_body = RequestBody.from_scope(scope, receive)
        scope[self.REQUEST_BODY] = request_body
        sender = _ClosingSender(scope, request_body, send)
        try:
            await self._app(scope, request_body.receive, sender.send)
        except Disconnected:
            return
        except ProblemError as error:
            await send_response(error.problem.to_response().with_headers(version_headers(scope)), request_body, send)
        except Exception:
            logger.exception("request_met_bug")
            if sender.started:
                raise
            await send_response(INTERNAL_ERROR.to_response().with_headers(version_headers(scope)), request_body, send)


class _ClosingSender:
    """A `send` wrapper that closes the connection after the response if the request body is unread."""

    __slots__ = ("_is_body_unread", "_request_body", "_scope", "_send", "started")

    def __init__(self, scope: Scope, request_body: RequestBody, send: Send) -> None:
        self._scope = scope
        self._request_body = request_body
        self._send = send
        self._is_body_unread = False
        self.started = False

    async def send(self, message: Message) -> None:
        if message["type"] == "http.response.start":
            self.started = True
            self._is_body_unread = not self._request_body.ended
            headers = [*message.get("headers", ()), *version_headers(self._scope)]
            if self._is_body_unread:
                headers.append((b"connection", b"close"))
            message = {**message, "headers": headers}
        elif self._is_body_unread and not message.get("more_body", False):
            # Keep the response open while the body is discarded. Closing with unread data could reset the connection
            # before the client has read the response.
            await self._send({**message, "more_body": True})
            await self._request_body.discard()
            message = {"type": "http.response.body", "body": b""}
        await self._send(message)
