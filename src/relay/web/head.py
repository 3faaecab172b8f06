"""Serve HEAD requests with GET routes. The HTTP server leaves out the body."""

from starlette.types import ASGIApp, Receive, Scope, Send

_WAS_HEAD = "relay.was_head"


def head_as_get(app: ASGIApp) -> ASGIApp:
    """Wrap `app`, so that a HEAD request has the route and the permission of the same GET request."""

    async def dispatch(scope: Scope, receive: Receive, send: Send) -> None:
        if scope.get("method") == "HEAD":
            scope = {**scope, "method": "GET", _WAS_HEAD: True}
        await app(scope, receive, send)

    return dispatch


def is_head(scope: Scope) -> bool:
    """Return whether the client sent HEAD. A route must then not produce a stream."""
    return scope["method"] == "HEAD" or _WAS_HEAD in scope
