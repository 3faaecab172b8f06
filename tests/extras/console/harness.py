"""An in-process console with the API, a gateway and a real database, and a minimal browser for it.

`Browser` keeps cookies and CSRF tokens but runs no JavaScript, so anything that it can do works without scripts.
"""

import asyncio
import re
import time
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from html import unescape
from urllib.parse import urlencode

from starlette.types import ASGIApp

from relay.domain.runtime import Runtime
from relay.extras.console import ConsoleDeps, IdentityProvider, create_console
from relay.extras.console.deps import BulkLimits
from relay.extras.console.sessions import COOKIE
from relay.services.receipts.models import ReceiptDetail
from relay.store.auth.sessions import Sessions
from relay.store.receipts.statuses import EventStatuses
from relay.store.replication.quorum import fetch_replication_status
from relay.web.middleware import mount
from tests.gateway.api.harness import Harness
from tests.support.asgi import Reply, call
from tests.support.questions import answer_to
from tests.support.runtime import real_runtime

HOST = "127.0.0.1:8080"
FORM = ("Content-Type", "application/x-www-form-urlencoded")

_TOKEN = re.compile(r'name="csrf" value="([0-9a-f]{64})"')
_SET_COOKIE = re.compile(rf"{COOKIE}=([^;]*)")
_TAG = re.compile(r"<[^>]*>")


SPEEDUP = 50


def fast_runtime() -> Runtime:
    """Return clocks that shorten the polling intervals of live pages."""
    return replace(
        real_runtime(),
        monotonic=lambda: time.monotonic() * SPEEDUP,
        sleep=lambda seconds: asyncio.sleep(seconds / SPEEDUP),
    )


def parse_receipt(document):
    """Convert the API's JSON for a receipt into the service's model."""
    return ReceiptDetail.model_validate({**document, "schema_": document["schema"]})


def text_of(markup: str) -> str:
    """Strip the tags and collapse the whitespace."""
    return " ".join(unescape(_TAG.sub(" ", markup)).split())


def values_of(markup: str, attribute: str) -> list[str]:
    """Return the attribute's value on every element that has it."""
    return [unescape(value) for value in re.findall(rf'\s{attribute}="([^"]*)"', markup)]


@dataclass(frozen=True, slots=True)
class Page:
    """A response from the console, with helpers to inspect its HTML."""

    reply: Reply

    @property
    def status(self) -> int:
        return self.reply.status

    @property
    def markup(self) -> str:
        return self.reply.body.decode()

    @property
    def text(self) -> str:
        """The page's text, without tags and with whitespace collapsed."""
        return text_of(self.markup)

    def values(self, attribute: str) -> list[str]:
        """Return the attribute's value on every element that has it."""
        return values_of(self.markup, attribute)

    @property
    def seen(self) -> str:
        """The version that all of the page's forms submit, to detect a concurrent change."""
        (version,) = set(re.findall(r'name="seen" value="([^"]*)"', self.markup))
        return unescape(version)

    def texts(self, marker: str) -> list[str]:
        """Return the text of every element whose start tag contains `marker`, such as `class="empty"`."""
        found = re.findall(rf"<(\w+)\s[^>]*{re.escape(marker)}[^>]*>(.*?)</\1>", self.markup, re.DOTALL)
        return [text_of(content) for _, content in found]

    def form(self, field_name: str) -> dict[str, str]:
        """Return the values that a browser would submit for the form that has this field."""
        forms = re.findall(r"<form\b.*?</form>", self.markup, re.DOTALL)
        (form,) = (each for each in forms if f' name="{field_name}"' in each)
        fields = {}
        for tag in re.findall(r"<input\b[^>]*>", form):
            is_box = values_of(tag, "type") in (["checkbox"], ["radio"])
            if " checked" in tag or not is_box:
                fields |= dict.fromkeys(values_of(tag, "name"), [*values_of(tag, "value"), "on" if is_box else ""][0])
        for name, text in re.findall(r'<textarea[^>]* name="(\w+)"[^>]*>\n?(.*?)</textarea>', form, re.DOTALL):
            fields[name] = unescape(text).replace("\n", "\r\n")
        for name, options in re.findall(r'<select[^>]* name="(\w+)"[^>]*>(.*?)</select>', form, re.DOTALL):
            fields[name] = values_of("".join(re.findall(r"<option[^>]* selected", options)) or options, "value")[0]
        return fields

    @property
    def alert(self) -> str:
        """The text of the page's only error message."""
        (text,) = self.texts('role="alert"')
        return text

    @property
    def states(self) -> list[str]:
        """The style of each status label: `good`, `wait`, `warn` or `bad`."""
        return re.findall(r'class="state (\w+)"', self.markup)

    @property
    def is_empty(self) -> bool:
        """Whether a placeholder stands in for an empty list."""
        return '<p class="empty">' in self.markup

    @property
    def location(self) -> str:
        """The target of the redirect."""
        return self.reply.headers["location"]

    @property
    def csrf(self) -> str:
        """The CSRF token of the page's forms. Fails if there is none."""
        found = _TOKEN.search(self.markup)
        assert found, self.markup
        return found[1]


@dataclass(slots=True)
class Browser:
    """A client that keeps the session cookie and the most recent CSRF token."""

    app: ASGIApp
    host: str = HOST
    cookie: str | None = None
    csrf: str = ""
    headers: list[tuple[str, str]] = field(default_factory=list)

    async def get(self, path: str) -> Page:
        """Request a page without following redirects."""
        return self._remember(await call(self.app, "GET", path, headers=self._request_headers()))

    async def post(self, path: str, fields: Mapping[str, str] | None = None, *, csrf: str | None = None) -> Page:
        """Submit a form, by default with the browser's current CSRF token."""
        body = urlencode({"csrf": self.csrf if csrf is None else csrf, **(fields or {})}).encode()
        return self._remember(await call(self.app, "POST", path, headers=[*self._request_headers(), FORM], body=body))

    async def save(self, path: str, fields: Mapping[str, str]) -> Page:
        """Submit a form, and answer its question if it has one."""
        page = await self.post(path, fields)
        return await self.post(path, {**fields, **answer_to(page)}) if answer_to(page) else page

    async def sign_in(self, key: str) -> Page:
        """Open the sign-in form and submit it with the key."""
        await self.get("/console/sign-in")
        page = await self.post("/console/sign-in", {"key": key, "next": "/console/"})
        await self.get("/console/settings/schemas")  # A cheap page that has the new session's CSRF token.
        return page

    def _request_headers(self) -> list[tuple[str, str]]:
        cookie = [] if self.cookie is None else [("Cookie", f"{COOKIE}={self.cookie}")]
        return [("Host", self.host), *cookie, *self.headers]

    def _remember(self, reply: Reply) -> Page:
        set_cookie = _SET_COOKIE.match(reply.headers.get("set-cookie", ""))
        if set_cookie:
            self.cookie = set_cookie[1].strip('"') or None
        page = Page(reply)
        found = _TOKEN.search(reply.body.decode("utf-8", "replace"))
        if found:
            self.csrf = found[1]
        return page


@dataclass(frozen=True, slots=True)
class ConsoleHarness:
    """A console under test. `relay` is its backend, and `app` serves both, as a gateway does."""

    relay: Harness
    app: ASGIApp

    @classmethod
    @asynccontextmanager
    async def start(cls, dsn: str) -> AsyncIterator[ConsoleHarness]:
        """Start a console and its backend on the database."""
        async with Harness.start(dsn) as relay:
            yield cls.wrapping(relay)

    @classmethod
    def wrapping(
        cls,
        relay: Harness,
        runtime: Runtime | None = None,
        *,
        bulk: BulkLimits | None = None,
        identity_provider: IdentityProvider | None = None,
    ) -> ConsoleHarness:
        """Create a console in front of an existing backend."""
        console = create_console(
            ConsoleDeps(
                services=relay.api.state.deps,
                sessions=Sessions(relay.database),
                read_replication_status=partial(fetch_replication_status, relay.database),
                quorum=1,
                statuses=EventStatuses(relay.database),
                runtime=runtime or fast_runtime(),
                is_draining=relay.draining,
                version="1.2.3",
                identity_provider=identity_provider,
                bulk=bulk or BulkLimits(),
            )
        )
        return cls(relay, mount("/console", console, relay.app))

    def browser(self) -> Browser:
        """Return a browser without cookies."""
        return Browser(self.app)
