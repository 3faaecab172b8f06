"""Wrap page handlers with authentication, form parsing and error pages.

A handler runs only for a token of one of the organization's customers. The token is never sent automatically, so forms
need no CSRF protection. A GET without a token returns the shell, an outer document whose JavaScript then loads the page
with the token.
"""

import logging
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from urllib.parse import urlencode
from uuid import UUID

from starlette.requests import Request
from starlette.responses import HTMLResponse, RedirectResponse, Response
from starlette.routing import Route

from relay.domain.auth.credentials import Scope
from relay.domain.auth.portal import PortalSettings
from relay.extras.portal import wording
from relay.extras.portal.rendering import PREFIX, html, render, security_headers, shell
from relay.extras.portal.services.sessions import load_portal, portal_client
from relay.extras.ui.one_time_forms import ONCE, DuplicateSubmission, add_tokens, claim_token, release_token
from relay.extras.ui.outcomes import read_flash
from relay.extras.ui.posted_forms import read_fields
from relay.services.context import Client
from relay.services.parsing import not_found, parse_id
from relay.web.anonymous import mark_authenticated
from relay.web.auth.caller import Permission, require_permission
from relay.web.bodies import Disconnected
from relay.web.errors import INTERNAL_ERROR, Problem, ProblemError

logger = logging.getLogger(__name__)

ROOT = f"{PREFIX}/{{organization}}"
FORM_BYTES = 256 * 1024
PAGE_SIZE = 25

_OPTIONAL_PARTS = ("header", "background", "font")
"""The parts of the portal that a link can turn off, as in `?without=header,font`."""

_CHANGE_PERMISSION = Permission(Scope.ADMIN, portal=True)


@dataclass(frozen=True, slots=True)
class Visit:
    """A request from a signed-in customer. `client` calls the services with the session's permissions."""

    request: Request
    settings: PortalSettings
    client: Client
    form: Mapping[str, str]
    picker_notes: dict[str, str] = field(default_factory=dict)
    """A hint for each picker (a form's list of choices) that has too many choices to offer them all."""

    @property
    def base(self) -> str:
        """The path of the organization's portal."""
        return f"{PREFIX}/{self.client.caller.organization}"

    def query(self, name: str) -> str | None:
        """Return a query parameter, or None if it is missing or empty."""
        return self.request.query_params.get(name, "").strip() or None

    def path_id(self, prefix: str) -> UUID:
        """Return the id in the path. Raise `ProblemError` (`not_found`) if it is malformed."""
        return parse_id(prefix, self.request.path_params["id"])

    def page_links(self, next_cursor: str | None) -> dict[str, str | None]:
        """Return the URLs of this list's first and next pages.

        A search can stop before its page is full. The browser then fills that page from the URL under "rest", whose
        `resume` parameter says where the search continues.
        """
        path, params = self.request.url.path, self.request.query_params
        filters = {name: value for name, value in params.items() if value}
        for name in ("cursor", "resume", "notice"):
            filters.pop(name, None)
        return {
            "first": f"{path}?{urlencode(filters)}" if self.query("cursor") else None,
            "next": next_cursor and f"{path}?{urlencode({**filters, 'cursor': next_cursor})}",
            "rest": next_cursor and f"{path}?{urlencode({**params, 'resume': next_cursor})}",
        }

    def render(self, template: str, errors: Mapping[str, str] | None = None, **view: object) -> Response:
        """Render a page. `errors` maps the name of a form field to its message, and "" to a general message."""
        session = self.client.caller.portal
        assert session is not None, "only portal tokens are accepted"
        markup = render(
            template,
            self.settings,
            base=self.base,
            session=session,
            may_change=not session.read_only,
            seconds_left=(session.expires_at - self.client.deps.runtime.now()).total_seconds(),
            notice=read_flash(wording.FLASH_MESSAGES, self.query("notice")),
            errors=errors or {},
            picker_notes=self.picker_notes,
            **view,
        )
        markup = add_tokens(markup, self.client.deps.runtime)
        return HTMLResponse(markup, 422 if errors else 200, security_headers(self.settings))

    def redirect(self, path: str, notice: str = "") -> Response:
        """Redirect to a path in the organization's portal. `notice` is a key of `wording.FLASH_MESSAGES`."""
        url = f"{self.base}{path}?notice={notice}" if notice else f"{self.base}{path}"
        return RedirectResponse(url, 303, security_headers(self.settings))


Handler = Callable[[Visit], Awaitable[Response]]


def once(handler: Handler) -> Handler:
    """Wrap the handler of a form that creates or sends something, and then redirects, so that the form acts once."""

    async def handle(visit: Visit) -> Response:
        token = visit.form.get(ONCE, "")
        await claim_token(visit.client, token)
        try:
            response = await handler(visit)
        except ProblemError as rejection:
            if rejection.problem.kind.status < 500:  # After a server error, the form may have acted.
                await release_token(visit.client, token)
            raise
        if not isinstance(response, RedirectResponse):
            await release_token(visit.client, token)
        return response

    return handle


def page(method: str, path: str, handler: Handler, *, is_form: bool = False) -> Route:
    """Return the route of a page. Read-only sessions cannot POST, or open a page that `is_form`."""

    async def endpoint(request: Request) -> Response:
        settings, organization = None, request.path_params["organization"]
        token = request.headers.get("authorization", "").partition("Bearer ")[2]
        is_shell = method == "GET" and not token
        try:
            settings = await load_settings(request)
            if is_shell:
                return _shell_page(request, settings)
            client = await portal_client(request.app.state.deps, organization, token)
            mark_authenticated(request.scope)
            if is_form or method == "POST":
                require_permission(client.caller, _CHANGE_PERMISSION)
            form = await read_form(request) if method == "POST" else {}
            return await handler(Visit(request, settings, client, form))
        except ProblemError as rejection:
            problem = rejection.problem
        except DuplicateSubmission:
            return html("error.html", settings, 409, base=f"{PREFIX}/{organization}", message=wording.ALREADY_SUBMITTED)
        except Disconnected:
            raise
        except Exception:
            logger.exception("request_met_bug")
            problem = INTERNAL_ERROR
        return _error_page(problem, organization, settings, is_shell=is_shell)

    return Route(f"{ROOT}{path}", endpoint, methods=[method])


async def load_settings(request: Request) -> PortalSettings:
    """Return the settings of the organization in the path. Raise `ProblemError` (`not_found`) if there is none."""
    settings = await load_portal(request.app.state.deps, request.path_params["organization"])
    if settings is None:
        raise not_found("portal")
    return settings


async def read_form(request: Request) -> dict[str, str]:
    """Return the last value of each posted field, trimmed. Raise `ProblemError` if the form is invalid."""
    return {name: values[-1].replace("\r\n", "\n").strip() for name, values in (await read_fields(request)).items()}


def _shell_page(request: Request, settings: PortalSettings) -> Response:
    without = request.query_params.get("without", "").replace(",", " ").split()
    if not set(without).issubset(_OPTIONAL_PARTS):
        return shell("", settings, 400, f"The link's 'without' parameter can list only {', '.join(_OPTIONAL_PARTS)}.")
    return shell(f"{PREFIX}/{request.path_params['organization']}", settings, without=without, theme=_theme(request))


def _theme(request: Request) -> str:
    """Return the theme that a link chooses with `theme` or Svix's `darkMode`, or "" if it chooses none."""
    theme = request.query_params.get("theme", "")
    if theme in {"light", "dark"}:
        return theme
    return {"false": "light", "true": "dark"}.get(request.query_params.get("darkMode", ""), "")


def _error_page(problem: Problem, organization: str, settings: PortalSettings | None, *, is_shell: bool) -> Response:
    status, message = problem.kind.status, wording.problem_message(problem)
    if is_shell:
        return shell("", settings, status, message)
    return html("error.html", settings, status, base=f"{PREFIX}/{organization}", message=message)
