"""Wrap page handlers with authentication, form parsing and error pages.

A handler runs only for a signed-in user, and a form submission also needs a valid CSRF token. Every error is rendered
as a page.
"""

from __future__ import annotations

import logging
from collections.abc import Awaitable, Callable, Hashable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, TypeVar
from urllib.parse import parse_qs, parse_qsl, urlencode
from uuid import UUID

from starlette.requests import Request
from starlette.responses import HTMLResponse, RedirectResponse, Response

from relay.console.deps import ConsoleDeps
from relay.console.feeds import MEDIA_TYPE, Event, Feeds, Look, over
from relay.console.lists import FROM
from relay.console.notices import SAID, notice, saying
from relay.console.rendering import render
from relay.console.sessions import (
    SESSION_SECONDS,
    NotOurForm,
    Visitor,
    find_visitor,
    keep_cookie,
    new_token,
    require_own_form,
)
from relay.domain.auth.credentials import Scope, digest_of
from relay.services.context import Client
from relay.services.parsing import parse_id
from relay.store.auth.signed_requests import SignedRequest
from relay.store.db.errors import StoreUnavailable
from relay.web.auth.caller import Caller, require
from relay.web.bodies import BodyReader, Disconnected, Intake
from relay.web.middleware import BUG, Guard
from relay.web.problems import ErrorCode, Refused, refuse
from relay.web.queries import require_known

T = TypeVar("T")

logger = logging.getLogger(__name__)

SIGN_IN = "/console/sign-in"

FORM_BYTES = 256 * 1024
"""Maximum size of a form, which may contain a schema."""

_MOST_FIELDS = 200
_MARK_BYTES = 32
_ONCE = "console"
"""The source name under which one-time form tokens are recorded. A real source of this name has different digests."""

MADE_FOR = "tenant"
"""The query parameter that names the tenant for which a live section was rendered."""

_NOT_OUR_FORM = (
    "This form did not come from a Relay page in this browser, or you switched tenants after opening it. "
    "Reload the page and try again."
)
_SENT_BEFORE = (
    "This form was already submitted, so nothing was changed this time. Check the audit log under Settings to "
    "see whether the first submission succeeded. Secrets are shown only once. To try again, reload the page."
)
_AWAY = "The database did not respond. Try again shortly."


class SentBefore(Exception):
    """A one-time form was submitted again."""


class Form:
    """A submitted form. Missing fields read as empty strings."""

    def __init__(self, fields: Mapping[str, list[str]]) -> None:
        self._fields = fields

    def text(self, name: str) -> str:
        """Return a field's value without surrounding whitespace."""
        return self._fields.get(name, [""])[0].strip()

    def raw(self, name: str) -> str:
        return self._fields.get(name, [""])[0]

    def many(self, name: str) -> list[str]:
        return list(self._fields.get(name, []))

    def filled(self, *names: str) -> dict[str, str]:
        """Return those of the named fields that are not empty."""
        return {name: self.text(name) for name in names if self.text(name)}

    def has(self, name: str) -> bool:
        """Return whether a checkbox was selected or a button was pressed."""
        return name in self._fields


@dataclass(frozen=True, slots=True)
class Visit:
    """A request from a signed-in user. `client` calls the services with that user's permissions."""

    request: Request
    deps: ConsoleDeps
    visitor: Visitor
    caller: Caller
    client: Client
    form: Form

    @property
    def is_operator(self) -> bool:
        return Scope.OPERATOR in self.caller.scopes

    @property
    def may_change(self) -> bool:
        """Return whether to offer actions that change data. The services check the scope again."""
        return Scope.ADMIN in self.caller.scopes

    def query(self, name: str) -> str | None:
        """Return a query parameter, or None if it is missing or empty."""
        return self.request.query_params.get(name) or None

    def path_id(self, prefix: str) -> UUID:
        """Return the id in the path. Raise `Refused` (`not_found`) if it is malformed."""
        return parse_id(prefix, self.request.path_params["id"])

    def page(self, template: str, *, status: int = 200, **view: object) -> Response:
        """Render a full page. `view` must include `title`."""
        response = HTMLResponse(render(template, {**frame_of(self.request, self.deps, self), **view}), status)
        return self.keep(response)

    def say(self, path: str, code: str) -> Response:
        return self.keep(RedirectResponse(saying(path, code), 303))

    def stream(self, key: Hashable, look: Look, *, every: float, write: Callable[[Any], Iterable[Event]]) -> Response:
        """Stream events while the session is valid. `key` is scoped to the tenant. See `Feeds.stream`."""
        if self.request.method == "HEAD":
            return over()  # A HEAD response has no body, and a stream would keep the connection open.
        feeds: Feeds = self.request.app.state.feeds

        async def still_holds() -> bool:
            try:
                caller = (await find_visitor(self.deps, self.request)).caller
            except StoreUnavailable:
                return True  # No data is sent during an outage, and the check is repeated later.
            return caller is not None and caller.tenant == self.caller.tenant

        return feeds.stream(self.caller.tenant, key, look, every=every, write=write, still_holds=still_holds)

    async def take_once(self) -> None:
        """Raise `DuplicateSubmission` if any process has already seen the form's one-time token.

        The token is remembered for the length of a session, so it outlives any cookie that could submit it.
        """
        given = self.form.text("once")
        if not given:
            return
        request = SignedRequest(self.caller.tenant, _ONCE, digest_of(given))
        mark = self.deps.ambient.entropy(_MARK_BYTES)
        if (await self.deps.requests.claim([(request, mark)], seconds=SESSION_SECONDS))[request] != mark:
            raise SentBefore

    def keep(self, response: Response) -> Response:
        """Set the cookie if the browser has none yet."""
        if self.visitor.is_new:
            keep_cookie(self.request, response, self.visitor.token)
        return response


Handler = Callable[[Visit], Awaitable[Response]]
Endpoint = Callable[[Request], Awaitable[Response]]


async def if_found(call: Awaitable[T]) -> T | None:
    """Return the result of a service call, or None if the resource does not exist."""
    try:
        return await call
    except Refused as rejection:
        if rejection.problem.code is not ErrorCode.NOT_FOUND:
            raise
        return None


def frame_of(request: Request, deps: ConsoleDeps, visit: Visit | None) -> dict[str, Any]:
    """Return the values that the page layout needs. `visit` is None if the user is not signed in."""
    caller = None if visit is None else visit.caller
    return {
        "path": request.url.path,
        "version": deps.version,
        "notice": notice(request.query_params.get(SAID)),
        "once": new_token(deps),
        "csrf": "" if visit is None else visit.visitor.form_token,
        "may_change": visit is not None and visit.may_change,
        "is_anonymous": visit is not None and visit.visitor.is_anonymous,
        "actor": None if caller is None else caller.actor,
        "tenant": None if caller is None else caller.tenant,
        "home": None if caller is None else caller.home,
    }


def guarded(endpoint: Endpoint) -> Endpoint:
    """Wrap an endpoint so that an unexpected exception is logged and rendered as an error page."""

    async def safe(request: Request) -> Response:
        try:
            return await endpoint(request)
        except (*TROUBLES, Disconnected):
            raise
        except Exception:
            logger.exception("request_met_bug")
            title, detail = BUG.kind.title, BUG.detail
            return problem_page(request, request.app.state.deps, None, BUG.kind.status, title, detail)

    return safe


def visited(
    handler: Handler, *knows: str, is_page: bool = True, form_scope: Scope = Scope.ADMIN, in_any_tenant: bool = False
) -> Endpoint:
    """Turn a page handler into a route endpoint.

    `parameters` are the allowed query parameters. Unknown or repeated ones are rejected, unless `is_page` is false. A
    form submission requires `form_scope`, so that a 403 takes precedence over validation errors. `in_any_tenant`
    accepts a form that was rendered before the session switched tenants.
    """

    async def endpoint(request: Request) -> Response:
        deps: ConsoleDeps = request.app.state.deps
        visitor = await find_visitor(deps, request)
        request, was_made_for = _without_tenant(request)
        if visitor.caller is None:
            return sign_in_first(request)
        if was_made_for not in {None, visitor.caller.tenant}:
            return _lead(request, _address(request))
        visit = Visit(request, deps, visitor, visitor.caller, Client(deps.services, visitor.caller), Form({}))
        is_submission = request.method not in {"GET", "HEAD"}
        if is_submission:
            form = await read_form(request)
            require_own_form(request, visitor, form.text("csrf"), in_any_tenant=in_any_tenant)
            visit = Visit(request, deps, visitor, visit.caller, visit.client, form)
        try:
            if is_page:
                require_known(_asked(request), knows, none="This page takes no parameters.")
            if is_submission:
                require(visit.caller, form_scope)
            return await handler(visit)
        except Refused as refused:
            return _refusal(request, deps, visit, refused)
        except (*TROUBLES, Disconnected):
            raise
        except Exception:
            logger.exception("request_met_bug")
            return problem_page(request, deps, visit, BUG.kind.status, BUG.kind.title, BUG.detail)

    return guarded(endpoint)


def _without_tenant(request: Request) -> tuple[Request, str | None]:
    """Remove the tenant parameter, and return the request and the parameter's value.

    A live section must not continue with another tenant's data after the session switches tenants.
    """
    asked = parse_qsl(request.scope["query_string"].decode("latin-1"), keep_blank_values=True)
    tenant = next((value for name, value in asked if name == MADE_FOR), None)
    if tenant is None:
        return request, None
    rest = urlencode([(name, value) for name, value in asked if name != MADE_FOR]).encode()
    return Request({**request.scope, "query_string": rest}, request.receive), tenant


def _is_stream(request: Request) -> bool:
    return MEDIA_TYPE in request.headers.get("accept", "")


def _address(request: Request) -> str:
    return request.url.path + (f"?{request.url.query}" if request.url.query else "")


def _asked(request: Request) -> Iterator[str]:
    """Yield the name of each query parameter to validate. Repeated cursors count once."""
    names = [name for name, _ in request.query_params.multi_items()]
    yield from (name for name in names if name not in {SAID, FROM})
    if FROM in names:
        yield FROM


def sign_in_first(request: Request) -> Response:
    """Redirect to the sign-in page, which returns to the current page afterward."""
    asked = urlencode({"next": _address(request)} if request.method == "GET" else {"said": "session_over"})
    return _lead(request, f"{SIGN_IN}?{asked}")


def _lead(request: Request, address: str) -> Response:
    """Redirect the whole page, even for an htmx request. A stream ends instead, which makes its page reload."""
    if _is_stream(request):
        return over()
    if request.headers.get("hx-request"):
        # Browsers would log a 401 as an error.
        return Response(headers={"hx-redirect": address})
    return RedirectResponse(address, 303)


async def read_form(request: Request) -> Form:
    """Parse the body as a form. Raise `Refused` if it is invalid."""
    if request.headers.get("content-type", "").partition(";")[0] != "application/x-www-form-urlencoded":
        raise refuse(ErrorCode.CONTENT_TYPE, "Send the form as application/x-www-form-urlencoded.")
    intake: Intake = request.scope[Guard.INTAKE]
    bodies: BodyReader = request.app.state.bodies
    body = await bodies.read(intake)
    try:
        fields = parse_qs(body.decode(), keep_blank_values=True, max_num_fields=_MOST_FIELDS, errors="strict")
    except ValueError:
        raise refuse(ErrorCode.MALFORMED, "The form could not be parsed.") from None
    return Form(fields)


def problem_page(
    request: Request, deps: ConsoleDeps, visit: Visit | None, status: int, title: str, detail: str
) -> Response:
    view = {**frame_of(request, deps, visit), "title": title, "status": status, "detail": detail}
    return HTMLResponse(render("error.html", view), status)


def _refusal(request: Request, deps: ConsoleDeps, visit: Visit | None, refused: Refused) -> Response:
    kind = refused.problem.kind
    return problem_page(request, deps, visit, kind.status, kind.title, refused.problem.detail)


async def show_refused(request: Request, error: Exception) -> Response:
    """Render a rejection that occurred before the user was identified."""
    assert isinstance(error, Refused), error
    return _refusal(request, request.app.state.deps, None, error)


async def show_away(request: Request, error: Exception) -> Response:
    logger.warning("call_failed", extra={"fields": {"detail": str(error)}})
    return problem_page(request, request.app.state.deps, None, 503, "Database unavailable", _AWAY)


async def show_not_our_form(request: Request, _: Exception) -> Response:
    return problem_page(request, request.app.state.deps, None, 403, "Form rejected", _NOT_OUR_FORM)


async def show_sent_before(request: Request, _: Exception) -> Response:
    return problem_page(request, request.app.state.deps, None, 409, "Already submitted", _SENT_BEFORE)


TROUBLES: Mapping[Any, Callable[[Request, Exception], Awaitable[Response]]] = {
    Refused: show_refused,
    StoreUnavailable: show_away,
    NotOurForm: show_not_our_form,
    SentBefore: show_sent_before,
}
