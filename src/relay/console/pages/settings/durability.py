"""The settings' first page: what a 202 stands for, as it is really in force.

Owns that page and the list of its siblings. Invariant: what is shown was asked of the server at that moment, and is not
what somebody once set.
"""

from __future__ import annotations

from dataclasses import dataclass

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import Json
from relay.console.requests import Visit, visited
from relay.store.db.errors import StoreUnavailable
from relay.store.replication.quorum import Sight

PATH = "/console/settings"

PAGES = (
    (PATH, "Durability"),
    (f"{PATH}/keys", "Keys"),
    (f"{PATH}/sources", "Sources"),
    (f"{PATH}/schemas", "Schemas"),
    (f"{PATH}/tenants", "Tenants"),
    (f"{PATH}/audit", "Audit"),
)
"""The pages beneath the settings."""

_OK = "ok"


@dataclass(frozen=True, slots=True)
class Durability:
    """What a 202 waits for, and what the server that is written to says of itself.

    `promise` is the sentence, `shortcoming` why it does not hold, None where it does; `standby_names` is the server's
    own setting, empty where it waits for nobody.
    """

    promise: str
    shortcoming: str | None
    standby_names: str
    streaming: int
    caught_up: int
    fsync: str


def durability_of(sight: Sight, quorum: int) -> Durability:
    """What one look at the server says."""
    if quorum == 1:
        promise = "A 202 waits until the event is on the disk of one machine."
        shortcoming = None if sight.said.fsync == "on" else "the server runs with fsync off"
    else:
        promise = f"A 202 waits until the event is on the disks of {quorum} machines."
        shortcoming = None if sight.proves(quorum) else sight.missing(quorum)
    return Durability(
        promise=promise,
        shortcoming=shortcoming,
        standby_names=sight.said.standby_names,
        streaming=sight.streaming,
        caught_up=sight.standbys,
        fsync=sight.said.fsync,
    )


async def show_durability(visit: Visit) -> Response:
    """The page."""
    _, health = await visit.api.look("/readyz")
    try:
        durability = durability_of(await visit.deps.sight(), visit.deps.quorum)
        heartbeats = await visit.deps.health.heartbeats()
    except StoreUnavailable:
        durability, heartbeats = None, ()
    return visit.page(
        "settings/durability.html",
        title="Settings",
        pages=PAGES,
        health=_checks(health),
        confirmed=health["durability"]["confirmed"],
        of=health["durability"]["of"],
        durability=durability,
        heartbeats=heartbeats,
        made_at=visit.deps.ambient.now().isoformat(),
    )


def _checks(health: Json) -> list[tuple[str, str, bool]]:
    return [(name, said, said == _OK) for name, said in health["checks"].items()]


routes = [Route(PATH, visited(show_durability), methods=["GET"])]
