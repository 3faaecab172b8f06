"""The console over the API, a gateway and a real database, and a browser's memory of cookies and form tokens.

Owns the wiring that the composition root does in the product. `Browser` runs no script: what it can do, everybody can.
"""

from __future__ import annotations

import re
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from functools import partial
from html import unescape
from urllib.parse import urlencode

from starlette.types import ASGIApp

from relay.console import ConsoleDeps, create_console
from relay.console.sessions import COOKIE
from relay.domain.runtime import Ambient
from relay.store.auth.sessions import Sessions
from relay.store.auth.signed_requests import SignedRequests
from relay.store.journal.tail import Tail
from relay.store.replication.quorum import see
from relay.web.middleware import beneath
from tests.api.world import World
from tests.support.asgi import Reply, call
from tests.support.world import real_ambient

HOST = "127.0.0.1:8080"
FORM = ("Content-Type", "application/x-www-form-urlencoded")

_TOKEN = re.compile(r'name="csrf" value="([0-9a-f]{64})"')
_SET_COOKIE = re.compile(rf"{COOKIE}=([^;]*)")
_TAG = re.compile(r"<[^>]*>")


@dataclass(frozen=True, slots=True)
class Page:
    """An answer, as a browser has it."""

    reply: Reply

    @property
    def status(self) -> int:
        """Its status."""
        return self.reply.status

    @property
    def markup(self) -> str:
        """Its source."""
        return self.reply.body.decode()

    @property
    def text(self) -> str:
        """What one reads: without tags, with single spaces."""
        return " ".join(unescape(_TAG.sub(" ", self.markup)).split())

    @property
    def location(self) -> str:
        """Where it leads on."""
        return self.reply.headers["location"]

    @property
    def csrf(self) -> str:
        """The token of its forms; fails if it has none."""
        found = _TOKEN.search(self.markup)
        assert found, self.markup
        return found[1]


@dataclass(slots=True)
class Browser:
    """Keeps the cookie and the token of the forms that it saw last."""

    app: ASGIApp
    host: str = HOST
    cookie: str | None = None
    csrf: str = ""
    headers: list[tuple[str, str]] = field(default_factory=list)

    async def get(self, path: str) -> Page:
        """Open a page, without going on where it leads to."""
        return self._saw(await call(self.app, "GET", path, headers=self._shown()))

    async def post(self, path: str, fields: Mapping[str, str] | None = None, *, csrf: str | None = None) -> Page:
        """Send a form with the token that this browser has, or another one."""
        body = urlencode({"csrf": self.csrf if csrf is None else csrf, **(fields or {})}).encode()
        return self._saw(await call(self.app, "POST", path, headers=[*self._shown(), FORM], body=body))

    async def sign_in(self, key: str) -> Page:
        """Sign in as a person does: open the form, fill it in, send it."""
        await self.get("/console/sign-in")
        page = await self.post("/console/sign-in", {"key": key, "next": "/console/"})
        await self.get("/console/")
        return page

    def _shown(self) -> list[tuple[str, str]]:
        cookie = [] if self.cookie is None else [("Cookie", f"{COOKIE}={self.cookie}")]
        return [("Host", self.host), *cookie, *self.headers]

    def _saw(self, reply: Reply) -> Page:
        set_cookie = _SET_COOKIE.match(reply.headers.get("set-cookie", ""))
        if set_cookie:
            self.cookie = set_cookie[1].strip('"') or None
        page = Page(reply)
        found = _TOKEN.search(reply.body.decode("utf-8", "replace"))
        if found:
            self.csrf = found[1]
        return page


@dataclass(frozen=True, slots=True)
class ConsoleWorld:
    """`relay` is everything behind the console; `app` serves that and the console, as a gateway does."""

    relay: World
    app: ASGIApp

    @classmethod
    @asynccontextmanager
    async def over(cls, dsn: str) -> AsyncIterator[ConsoleWorld]:
        """A process over that database."""
        async with World.over(dsn) as relay:
            yield cls.beside(relay, real_ambient())

    @classmethod
    def beside(cls, relay: World, ambient: Ambient) -> ConsoleWorld:
        """A console with these clocks in front of that."""
        console = create_console(
            ConsoleDeps(
                api=relay.api,
                prover=relay.prover,
                sessions=Sessions(relay.database),
                requests=SignedRequests(relay.database),
                sight=partial(see, relay.database),
                quorum=1,
                tail=Tail(relay.database, relay.barrier),
                health=relay.health,
                ambient=ambient,
                is_draining=relay.draining,
                version="1.2.3",
            )
        )
        return cls(relay, beneath("/console", console, relay.app))

    def browser(self) -> Browser:
        """A browser that was never here."""
        return Browser(self.app)
