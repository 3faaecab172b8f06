"""Every page of the console, out of the application's own routes, so that a new one is tested without being named.

Owns what stands for the parameters in a route's path, and what a page asks for in its query. A route with a parameter
that nothing stands for fails the tests until something does.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from starlette.routing import Route

from relay.console.app import ROOMS
from tests.support.scene import Scene

EXAMPLES: Mapping[str, Callable[[Scene], list[str]]] = {
    "/console/receipts/{id}": lambda scene: [f"/console/receipts/{each}" for each in scene.receipts.values()],
    "/console/endpoints/{id}": lambda scene: [
        f"/console/endpoints/{scene.endpoints[name]}" for name in scene.looked_at
    ],
    "/console/settings/schemas/{name:path}": lambda scene: [
        f"/console/settings/schemas/{each}" for each in scene.schemas
    ],
}
"""What stands for the parameters, by the beginning of a route's path that has them all."""

_COURSE = f"run={'0' * 32}&as_of=2026-11-30T09:05:00Z&total=2000&done=500&step=2"

QUERIES: Mapping[str, Callable[[Scene], list[str]]] = {
    "/console/dead-letters/redrive/stopped": lambda _: [_COURSE],
    "/console/dead-letters/discard/stopped": lambda _: [_COURSE],
}
"""What is asked for behind the question mark, by the route's path; nothing where a route is not here."""


def patterns() -> list[str]:
    """The path of every route that can be looked at, as it stands there: all but the streams of live parts."""
    found = [route for room in ROOMS for route in room.routes if isinstance(route, Route)]
    paths = {route.path for route in found if "GET" in (route.methods or ())}
    return sorted(path for path in paths if not path.endswith("/live"))


def urls(pattern: str, scene: Scene) -> Iterator[str]:
    """The route with everything that stands for its parameters. Raises `KeyError` where nothing does."""
    queries = QUERIES[pattern](scene) if pattern in QUERIES else [""]
    for path in _paths(pattern, scene):
        yield from (f"{path}?{query}" if query else path for query in queries)


def _paths(pattern: str, scene: Scene) -> list[str]:
    if "{" not in pattern:
        return [pattern]
    begins = next((each for each in EXAMPLES if pattern.startswith(each) and "{" not in pattern[len(each) :]), None)
    if begins is None:
        raise KeyError(f"nothing stands for the parameters of {pattern}, see EXAMPLES in {__name__}")
    return [path + pattern[len(begins) :] for path in EXAMPLES[begins](scene)]
