"""One request for a page, and the answers that pages give.

Owns the frame of every handler: who looks, what the form holds, how trouble is shown. Invariants: no handler runs for
whoever is not signed in, none that changes something runs without its form's token; and whatever goes wrong is a page
which says what to do.
"""

from __future__ import annotations

import logging
from collections.abc import Awaitable, Callable, Hashable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import parse_qs, parse_qsl, urlencode

from starlette.requests import Request
from starlette.responses import HTMLResponse, RedirectResponse, Response

from relay.console.calls import Api, ApiRefused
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
from relay.store.auth.signed_requests import SignedRequest
from relay.store.db.errors import StoreUnavailable
from relay.web.auth.caller import Caller
from relay.web.bodies import BodyReader, Disconnected, Intake
from relay.web.middleware import BUG, Guard
from relay.web.problems import ErrorCode, Refused, refuse
from relay.web.queries import require_known

logger = logging.getLogger(__name__)

SIGN_IN = "/console/sign-in"

FORM_BYTES = 256 * 1024
"""The largest form: a schema may stand in one."""

_MOST_FIELDS = 200
_MARK_BYTES = 32
_ONCE = "console"
"""What stands for the source among requests that count once. Their digests are of other things, so a source of that
name meets none of them."""

MADE_FOR = "tenant"
"""The parameter by which a live part says for which tenant it was made."""

_NOT_OUR_FORM = (
    "This form was not sent from Relay's own page in this browser, or was made while you looked at another tenant;"
    " open the page again and repeat it."
)
_SENT_BEFORE = (
    "This form was sent before, so nothing was done now. The first time it may have worked or failed: the audit log,"
    " under Settings, lists what was changed. A secret is not shown again; open the page anew to try once more."
)
_AWAY = "The database did not answer. Try again in a moment."


class SentBefore(Exception):
    """A form that counts once, and came before."""


class Form:
    """What a form holds: every value is text, and one that was left empty is there and empty."""

    def __init__(self, fields: Mapping[str, list[str]]) -> None:
        self._fields = fields

    def text(self, name: str) -> str:
        """The field's value without space around it, empty without one."""
        return self._fields.get(name, [""])[0].strip()

    def raw(self, name: str) -> str:
        """The field's value as it came."""
        return self._fields.get(name, [""])[0]

    def many(self, name: str) -> list[str]:
        """Every value under that name."""
        return list(self._fields.get(name, []))

    def has(self, name: str) -> bool:
        """Whether a box is ticked, or a button of that name was used."""
        return name in self._fields


@dataclass(frozen=True, slots=True)
class Visit:
    """A request of somebody who may look. `api` is the API as that one reaches it."""

    request: Request
    deps: ConsoleDeps
    visitor: Visitor
    caller: Caller
    api: Api
    form: Form

    @property
    def is_operator(self) -> bool:
        """Whether other tenants may be looked at."""
        return Scope.OPERATOR in self.caller.scopes

    @property
    def may_change(self) -> bool:
        """Whether what changes something is offered; the API asks again."""
        return Scope.ADMIN in self.caller.scopes

    def query(self, name: str) -> str | None:
        """A value of the url's query, None where it is not there or empty."""
        return self.request.query_params.get(name) or None

    def page(self, template: str, *, status: int = 200, **view: object) -> Response:
        """A whole page. `title` and what else the template asks for come in the view."""
        response = HTMLResponse(render(template, {**frame_of(self.request, self.deps, self), **view}), status)
        return self.keep(response)

    def say(self, path: str, code: str) -> Response:
        """Go to a page, which says what was done."""
        return self.keep(RedirectResponse(saying(path, code), 303))

    def stream(self, key: Hashable, look: Look, *, every: float, write: Callable[[Any], Iterable[Event]]) -> Response:
        """Server-sent events for as long as the session holds, see `Feeds.stream`; the key is within the tenant."""
        if self.request.method == "HEAD":
            return over()  # nobody would hear the stream, and it would hold the connection
        feeds: Feeds = self.request.app.state.feeds

        async def still_holds() -> bool:
            try:
                caller = (await find_visitor(self.deps, self.request)).caller
            except StoreUnavailable:
                return True  # nothing is told meanwhile either; it is asked again
            return caller is not None and caller.tenant == self.caller.tenant

        return feeds.stream(self.caller.tenant, key, look, every=every, write=write, still_holds=still_holds)

    async def take_once(self) -> None:
        """Let a form that bears a token of its own count once, wherever it comes again. Raises `SentBefore`.

        It is remembered for as long as a session lasts: the cookie that it can be sent with is older, and ends first.
        """
        given = self.form.text("once")
        if not given:
            return
        request = SignedRequest(self.caller.tenant, _ONCE, digest_of(given))
        mark = self.deps.ambient.entropy(_MARK_BYTES)
        if (await self.deps.requests.claim([(request, mark)], seconds=SESSION_SECONDS))[request] != mark:
            raise SentBefore

    def keep(self, response: Response) -> Response:
        """Let a browser that has no token yet keep its own."""
        if self.visitor.is_new:
            keep_cookie(self.request, response, self.visitor.token)
        return response


Handler = Callable[[Visit], Awaitable[Response]]
Endpoint = Callable[[Request], Awaitable[Response]]


def frame_of(request: Request, deps: ConsoleDeps, visit: Visit | None) -> dict[str, Any]:
    """What the frame of every page needs; without a visit nobody is signed in."""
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
    """An endpoint whose bugs are a page, and a line of the log."""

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


def visited(handler: Handler, *knows: str, is_page: bool = True, in_any_tenant: bool = False) -> Endpoint:
    """A route's endpoint out of a handler: for whoever is signed in, with the form that came, trouble as a page.

    `knows` are the parameters of its url: any other is refused, and one that comes twice, so that nothing in a url is
    passed over. Where there is no page nothing is to be known. What is the same `in_any_tenant` takes a form that was
    made while the session looked at another one.
    """

    async def endpoint(request: Request) -> Response:
        deps: ConsoleDeps = request.app.state.deps
        visitor = await find_visitor(deps, request)
        request, was_made_for = _without_tenant(request)
        if visitor.caller is None:
            return sign_in_first(request)
        if was_made_for not in {None, visitor.caller.tenant}:
            return _lead(request, _address(request))
        visit = Visit(request, deps, visitor, visitor.caller, Api(deps.api, visitor.caller), Form({}))
        if request.method not in {"GET", "HEAD"}:
            form = await read_form(request)
            require_own_form(request, visitor, form.text("csrf"), in_any_tenant=in_any_tenant)
            visit = Visit(request, deps, visitor, visit.caller, visit.api, form)
        try:
            if is_page:
                require_known(_asked(request), knows, none="this page has no filter")
            return await handler(visit)
        except ApiRefused as refused:
            return problem_page(request, deps, visit, refused.status, refused.title, refused.detail)
        except Refused as refused:
            return _refusal(request, deps, visit, refused)
        except (*TROUBLES, Disconnected):
            raise
        except Exception:
            logger.exception("request_met_bug")
            return problem_page(request, deps, visit, BUG.kind.status, BUG.kind.title, BUG.detail)

    return guarded(endpoint)


def _without_tenant(request: Request) -> tuple[Request, str | None]:
    """The request without the tenant that a live part of a page was made for; and that, None where it names none.

    A session may look at another one since: a part that was made before must not go on with that one's.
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
    """The parameters of the url that a page has to know, as often as they come; of pages gone by there are many."""
    names = [name for name, _ in request.query_params.multi_items()]
    yield from (name for name in names if name not in {SAID, FROM})
    if FROM in names:
        yield FROM


def sign_in_first(request: Request) -> Response:
    """To the page where one signs in, and from there back."""
    asked = urlencode({"next": _address(request)} if request.method == "GET" else {"said": "session_over"})
    return _lead(request, f"{SIGN_IN}?{asked}")


def _lead(request: Request, address: str) -> Response:
    """Lead the whole page there, whichever part of it asks; a stream ends, upon which its page asks."""
    if _is_stream(request):
        return over()
    if request.headers.get("hx-request"):
        # no 401: a browser would tell of that as of a fault, and there is none
        return Response(headers={"hx-redirect": address})
    return RedirectResponse(address, 303)


async def read_form(request: Request) -> Form:
    """The body as a form. Raises `Refused`."""
    if request.headers.get("content-type", "").partition(";")[0] != "application/x-www-form-urlencoded":
        raise refuse(ErrorCode.CONTENT_TYPE, "a form comes as application/x-www-form-urlencoded")
    intake: Intake = request.scope[Guard.INTAKE]
    bodies: BodyReader = request.app.state.bodies
    body = await bodies.read(intake)
    try:
        fields = parse_qs(body.decode(), keep_blank_values=True, max_num_fields=_MOST_FIELDS, errors="strict")
    except ValueError:
        raise refuse(ErrorCode.MALFORMED, "the form cannot be read") from None
    return Form(fields)


def problem_page(
    request: Request, deps: ConsoleDeps, visit: Visit | None, status: int, title: str, detail: str
) -> Response:
    """A page of what went wrong."""
    view = {**frame_of(request, deps, visit), "title": title, "status": status, "detail": detail}
    return HTMLResponse(render("problem.html", view), status)


def _refusal(request: Request, deps: ConsoleDeps, visit: Visit | None, refused: Refused) -> Response:
    kind = refused.problem.kind
    return problem_page(request, deps, visit, kind.status, kind.title, refused.problem.detail)


async def show_refused(request: Request, error: Exception) -> Response:
    """What is refused before it is known who asks."""
    assert isinstance(error, Refused), error
    return _refusal(request, request.app.state.deps, None, error)


async def show_away(request: Request, error: Exception) -> Response:
    """The database does not answer."""
    logger.warning("call_failed", extra={"fields": {"detail": str(error)}})
    return problem_page(request, request.app.state.deps, None, 503, "Database unavailable", _AWAY)


async def show_not_our_form(request: Request, _: Exception) -> Response:
    """A form that is not this browser's."""
    return problem_page(request, request.app.state.deps, None, 403, "Form refused", _NOT_OUR_FORM)


async def show_sent_before(request: Request, _: Exception) -> Response:
    """A form that came before."""
    return problem_page(request, request.app.state.deps, None, 409, "Sent before", _SENT_BEFORE)


TROUBLES: Mapping[Any, Callable[[Request, Exception], Awaitable[Response]]] = {
    Refused: show_refused,
    StoreUnavailable: show_away,
    NotOurForm: show_not_our_form,
    SentBefore: show_sent_before,
}
"""Who shows what is raised."""
