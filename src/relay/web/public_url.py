"""Serve Relay at `RELAY_PUBLIC_URL`, which may have a path prefix.

All other code reads and writes paths as if there were no prefix, such as `/console/events`. `PublicUrlMiddleware`
removes the prefix from each request, unless the proxy already has, and adds it to the response's links, redirects and
cookies. To build an absolute URL, start with `base_url`.
"""

import re
from urllib.parse import urlsplit

from msgspec.structs import replace
from starlette.datastructures import URL, Headers, MutableHeaders
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from relay.web import errors
from relay.web.bodies import WHOLE_RESPONSE

_SCOPE_KEY = "relay.public_url"
_PAGES = ("/console", "/portal", "/docs")
_BATCHES = ("/v1/events", "/v1/events/batch")
"""The paths at which a successful response can contain problem documents (JSON errors whose `type` is a link)."""

# Each pattern ends where the prefix belongs. Users' text cannot match, because HTML and JSON escape its quotes.
_ROOT_PATH = re.compile(rb"^(?=/(?!/))")  # The start of "/console", but not of "//example.com".
_IN_HEADER = {b"location": _ROOT_PATH, b"hx-redirect": _ROOT_PATH, b"set-cookie": re.compile(rb"; Path=(?=/)")}
# Matches ` href="` and similar attributes before such a path.
_IN_MARKUP = re.compile(rb'\s(?:href|src|action|formaction|hx-get|hx-post|data-stream|data-url|data-base)="(?=/(?!/))')
_IN_PROBLEM = re.compile(rb'"type":"(?=/docs#)')


def public_url(scope: Scope) -> str | None:
    """Return `RELAY_PUBLIC_URL` without a trailing slash, or None if it is unset."""
    return scope.get(_SCOPE_KEY)


def base_url(scope: Scope) -> str:
    """Return `RELAY_PUBLIC_URL`, or else the origin that the request was sent to.

    The client controls that origin, so return the result only to that client.
    """
    if configured := public_url(scope):
        return configured
    url = URL(scope=scope)
    scheme = "https" if Headers(scope=scope).get("x-forwarded-proto") == "https" else url.scheme
    return f"{scheme}://{url.netloc}"


class PublicUrlMiddleware:
    """ASGI middleware that translates between Relay's own paths and those under `url`.

    With `has_portal_origin`, the portal is at the root of its own origin, so its links get no prefix.
    """

    def __init__(self, app: ASGIApp, url: str, *, has_portal_origin: bool) -> None:
        parts = urlsplit(url)
        self._app = app
        self._url = url
        self._prefix = parts.path
        self._origin = (b"origin", f"{parts.scheme}://{parts.netloc}".encode())
        self._is_https = parts.scheme == "https"
        self._has_portal_origin = has_portal_origin

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        scope[_SCOPE_KEY] = self._url
        prefix = self._prefix
        if _is_under(scope["path"], prefix):
            scope["path"] = scope["path"].removeprefix(prefix) or "/"
        elif self._has_portal_origin and _is_under(scope["path"], "/portal"):
            prefix = ""
        if self._origin in scope["headers"]:
            # The CSRF check compares `Origin` with `Host`, which the proxy may have replaced. So rewrite the public
            # origin to match `Host`. `Host` itself must not change, because anonymous access depends on it.
            host = dict(scope["headers"]).get(b"host", b"")
            host_origin = (b"origin", b"http://" + host)
            scope["headers"] = [host_origin if header == self._origin else header for header in scope["headers"]]
        await self._app(scope, receive, _PublicSender(send, scope["path"], prefix, is_https=self._is_https).send)


def _is_under(path: str, prefix: str) -> bool:
    return f"{path}/".startswith(f"{prefix}/")


class _PublicSender:
    """A `send` wrapper that adds the prefix to one response's links, redirects and cookies.

    It relies on each page or server-sent event being a single ASGI message.
    """

    __slots__ = ("_held_start", "_is_https", "_links", "_path", "_prefix", "_send")

    def __init__(self, send: Send, path: str, prefix: str, *, is_https: bool) -> None:
        self._send = send
        self._path = path
        self._prefix = prefix
        self._is_https = is_https
        self._links: re.Pattern[bytes] | None = None  # Where the body needs the prefix, or None to leave it unchanged.
        self._held_start: Message | None = None  # The headers, held back until the body's new length is known.

    async def send(self, message: Message) -> None:
        if message["type"] == "http.response.start":
            await self._start(message)
        elif message["type"] == WHOLE_RESPONSE:  # Relay's own ASGI extension sends a response in one message.
            response = message["response"]
            if links := self._link_pattern(response.status, response.media_type):
                message["response"] = replace(response, body=self._add_prefix(links, response.body))
            await self._send(message)
        else:
            await self._body(message)

    async def _start(self, message: Message) -> None:
        message["headers"] = [(name, self._header(name, value)) for name, value in message.get("headers", ())]
        headers = dict(message["headers"])
        self._links = self._link_pattern(message["status"], headers.get(b"content-type", b""))
        if self._links and b"content-length" in headers:
            self._held_start = message
        else:
            await self._send(message)

    async def _body(self, message: Message) -> None:
        if self._links:
            message["body"] = self._add_prefix(self._links, message.get("body", b""))
        if start := self._held_start:
            self._held_start = None
            MutableHeaders(scope=start)["content-length"] = str(len(message["body"]))
            await self._send(start)
        await self._send(message)

    def _link_pattern(self, status: int, media_type: bytes) -> re.Pattern[bytes] | None:
        """Return the pattern that finds the body's links, or None to leave the body unchanged.

        The media type alone is not enough, because a stored payload can have any media type and must never change.
        """
        if (status >= 400 and media_type == errors.MEDIA_TYPE) or self._path in _BATCHES:
            return _IN_PROBLEM
        is_page = self._path.startswith(_PAGES) and media_type.startswith((b"text/html", b"text/event-stream"))
        return _IN_MARKUP if is_page else None

    def _header(self, name: bytes, value: bytes) -> bytes:
        if name == b"set-cookie" and self._is_https and b"; Secure" not in value:
            value += b"; Secure"
        return self._add_prefix(_IN_HEADER[name], value) if name in _IN_HEADER else value

    def _add_prefix(self, links: re.Pattern[bytes], text: bytes) -> bytes:
        return links.sub(lambda found: found[0] + self._prefix.encode(), text)
