"""Build each FastAPI route on first use. A route takes milliseconds to build, and a process uses few of them."""

import re
from collections.abc import Callable, Iterable
from functools import cached_property

from starlette.routing import BaseRoute, Match
from starlette.types import Receive, Scope, Send


class LazyRoute(BaseRoute):
    """A stand-in for the route that `build` returns. It is built when a request's path matches `pattern`."""

    def __init__(self, pattern: re.Pattern[str], build: Callable[[], BaseRoute]) -> None:
        self._pattern = pattern
        self._build = build

    @cached_property
    def built(self) -> BaseRoute:
        return self._build()

    def matches(self, scope: Scope) -> tuple[Match, Scope]:
        return self.built.matches(scope) if self._pattern.match(scope["path"]) else (Match.NONE, {})

    async def handle(self, scope: Scope, receive: Receive, send: Send) -> None:
        await self.built.handle(scope, receive, send)


def built_routes(routes: Iterable[BaseRoute]) -> list[BaseRoute]:
    """Return the routes with each stand-in replaced by its route."""
    return [route.built if isinstance(route, LazyRoute) else route for route in routes]
