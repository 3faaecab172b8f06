"""Serve the calls that follow every event without FastAPI, and without a query for their credentials.

A lean route calls the same use case as the general one, with the caller from the cache of credentials. The use case's
own statement finds nothing if that cache is outdated, so a revoked key fails at once.

Only a plain request that succeeds ends here, or one that meets an outage. Any other goes on to the general route, which
authenticates it again and words its error. So a use case must change nothing before it rejects a request.
"""

import re
from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import NamedTuple

from pydantic import BaseModel, ValidationError
from starlette.types import ASGIApp, Receive, Scope, Send

from relay.domain import ids
from relay.gateway.api.authorization import replay_body
from relay.gateway.api.routing import wait_for_disconnect
from relay.services.context import Client
from relay.services.customer_uids import add_uids
from relay.services.deps import ServiceDeps
from relay.services.parsing import parse_id
from relay.services.pull import service as pull
from relay.services.pull.models import LeasesGiven, ReceiveOptions
from relay.services.receipts.acks import acknowledge
from relay.services.receipts.models import AckGiven
from relay.services.receipts.service import get_receipt
from relay.web.anonymous import mark_authenticated
from relay.web.auth.certificates import get_peer
from relay.web.bodies import BodyReader, RequestBody
from relay.web.errors import ProblemError
from relay.web.json_bodies import json_content_type_error
from relay.web.middleware import ErrorMiddleware
from relay.web.responses import JSON, HttpResponse

_MAX_BODY_BYTES = 1024


class LeanRoute(NamedTuple):
    """An operation. `call` gets the path's ID, the request's body, and the source of its later ASGI messages."""

    method: str
    path: re.Pattern[str]
    call: Callable[[Client, str, bytes, Receive], Awaitable[BaseModel]]


def _acknowledge(client: Client, receipt: str, body: bytes, _: Receive) -> Awaitable[BaseModel]:
    return acknowledge(client, parse_id(ids.RECEIPT, receipt), AckGiven.model_validate_json(body))


def _get_receipt(client: Client, receipt: str, _body: bytes, _receive: Receive) -> Awaitable[BaseModel]:
    return get_receipt(client, parse_id(ids.RECEIPT, receipt))


def _receive_deliveries(client: Client, endpoint: str, body: bytes, receive: Receive) -> Awaitable[BaseModel]:
    options = ReceiveOptions.model_validate_json(body)
    return pull.receive(client, parse_id(ids.ENDPOINT, endpoint), options, partial(wait_for_disconnect, receive))


def _ack_leases(client: Client, endpoint: str, body: bytes, _: Receive) -> Awaitable[BaseModel]:
    return pull.ack(client, parse_id(ids.ENDPOINT, endpoint), LeasesGiven.model_validate_json(body))


ROUTES = (
    LeanRoute("POST", re.compile("/v1/receipts/([^/]+)/acks"), _acknowledge),
    LeanRoute("GET", re.compile("/v1/receipts/(rcp_[^/]+)"), _get_receipt),
    LeanRoute("POST", re.compile("/v1/endpoints/([^/]+)/receive"), _receive_deliveries),
    LeanRoute("POST", re.compile("/v1/endpoints/([^/]+)/ack"), _ack_leases),
)


class LeanRoutes:
    """Middleware that serves `ROUTES`. It belongs between `ErrorMiddleware` and `AuthMiddleware`."""

    def __init__(self, app: ASGIApp, *, deps: ServiceDeps, bodies: BodyReader) -> None:
        self._app = app
        self._deps = deps
        self._bodies = bodies

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        found = _find_route(scope)
        client = self._cached_client(scope) if found else None
        if found is None or client is None:
            await self._app(scope, receive, send)
            return
        route, path_id = found
        mark_authenticated(scope)  # Otherwise, a flood of anonymous connections could displace a long poll.
        body = await self._bodies.read(scope[ErrorMiddleware.REQUEST_BODY]) if route.method == "POST" else b""
        try:
            result = await route.call(client, path_id, body, receive)
            await add_uids(client, result)
        except (ProblemError, ValidationError) as error:
            if isinstance(error, ProblemError) and error.problem.kind.status >= 500:
                raise
            if body:
                receive = replay_body(body, receive)
                scope[ErrorMiddleware.REQUEST_BODY] = RequestBody.from_scope(scope, receive)
            await self._app(scope, receive, send)
            return
        response = HttpResponse(200, JSON, result.model_dump_json(by_alias=True).encode())
        await send({"type": "http.response.start", "status": response.status, "headers": response.all_headers()})
        await send({"type": "http.response.body", "body": response.body})

    def _cached_client(self, scope: Scope) -> Client | None:
        """Return the client of a plain request whose caller is in the cache."""
        headers = dict(scope["headers"])
        has_repeated_header = len(headers) < len(scope["headers"])
        has_own_header = b"relay" in b"".join(headers)
        if scope["query_string"] or has_repeated_header or has_own_header or not _has_plain_body(scope, headers):
            return None
        try:
            caller = self._deps.authenticator.cached_caller(get_peer(scope), headers)
        except ProblemError:  # The general route rejects it too, and counts that.
            return None
        return None if caller is None else Client(self._deps, caller, is_cached=True)


def _find_route(scope: Scope) -> tuple[LeanRoute, str] | None:
    for route in ROUTES:
        if scope.get("method") == route.method and (match := route.path.fullmatch(scope["path"])):
            return route, match[1]
    return None


def _has_plain_body(scope: Scope, headers: Mapping[bytes, bytes]) -> bool:
    """Return whether a POST has a small, uncompressed JSON body. No other request's body is read."""
    if scope["method"] != "POST":
        return True
    is_small = 0 < int(headers.get(b"content-length", 0)) <= _MAX_BODY_BYTES
    is_json = json_content_type_error(headers.get(b"content-type", b"")) is None
    return is_small and is_json and b"content-encoding" not in headers
