"""List the console's pages from its routes, so that new pages are tested automatically.

A route with a path parameter fails the tests until it has an entry in `EXAMPLES`.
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
"""Example paths, keyed by the route prefix that contains all of the route's parameters."""

_COURSE = f"run={'0' * 32}&as_of=2026-11-30T09:05:00Z&total=2000&done=500&step=2"

QUERIES: Mapping[str, Callable[[Scene], list[str]]] = {
    "/console/dead-letters/redrive/stopped": lambda _: [_COURSE],
    "/console/dead-letters/discard/stopped": lambda _: [_COURSE],
}
"""Query strings for the routes that need one."""


def patterns() -> list[str]:
    """Return the path pattern of every GET route, except event streams."""
    found = [route for room in ROOMS for route in room.routes if isinstance(route, Route)]
    paths = {route.path for route in found if "GET" in (route.methods or ())}
    return sorted(path for path in paths if not path.endswith("/live"))


def urls(pattern: str, scene: Scene) -> Iterator[str]:
    """Yield the example URLs of a route. Raise `KeyError` if its parameters have no example."""
    queries = QUERIES[pattern](scene) if pattern in QUERIES else [""]
    for path in _paths(pattern, scene):
        yield from (f"{path}?{query}" if query else path for query in queries)


def _paths(pattern: str, scene: Scene) -> list[str]:
    if "{" not in pattern:
        return [pattern]
    begins = next((each for each in EXAMPLES if pattern.startswith(each) and "{" not in pattern[len(each) :]), None)
    if begins is None:
        raise KeyError(f"No example for the parameters of {pattern}. Add one to EXAMPLES in {__name__}.")
    return [path + pattern[len(begins) :] for path in EXAMPLES[begins](scene)]
