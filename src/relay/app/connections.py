"""Calculate how many database connections the workers need, and check that the server allows them.

Each worker opens at most `RELAY_DATABASE_POOL` connections. Relay does not start if the server allows fewer than its
workers may open.
"""

from __future__ import annotations

from relay.app.installation import Installation, away
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.maintenance.health import Health

GATEWAY_OWN = 5
"""Gateway connections that need their own session or must not wait behind API requests. The API gets the rest of
`RELAY_DATABASE_POOL`, through the pooler if there is one.
"""

LEAST = 100
"""The embedded server's lowest `max_connections`, which leaves space for an additional service."""

MOST = 2_000
"""The embedded server's highest `max_connections`. Each connection needs a process and memory for locks."""

SPARE = 25
"""Connections for CLI commands, psql and PostgreSQL's reserved slots."""


def of_dispatchers(settings: Settings) -> int:
    """Return the maximum number of connections from one machine's dispatchers."""
    return settings.workers * settings.database_pool


def of_gateways(settings: Settings) -> int:
    """Return the maximum number of direct connections from one machine's gateways."""
    return settings.workers * (settings.database_pool if settings.api_pooler_url is None else GATEWAY_OWN)


def of_everything(settings: Settings) -> int:
    """Return the maximum number of direct connections from the workers of `relay up`."""
    return of_gateways(settings) + of_dispatchers(settings)


def of_server(settings: Settings) -> int:
    """Return `max_connections` for the embedded server. Raise `CannotRun` if it would be too high.

    The result includes 25% headroom, because a killed worker's connections briefly overlap with its replacement's.
    """
    asked = of_everything(settings)
    allowed = max(LEAST, asked + asked // 4 + SPARE)
    if allowed > MOST:
        raise CannotRun(
            f"{_asked(asked, settings)}, which is more than the embedded server supports. Lower one of these "
            "settings, or set DATABASE_URL to an external server."
        )
    return allowed


async def check_connections(database: Database, asked: int, settings: Settings) -> None:
    """Raise `CannotRun` unless the server allows this many concurrent connections."""
    try:
        allowed = await Health(database).connections_allowed()
    except StoreUnavailable as fault:
        raise away(fault) from fault
    if asked > allowed.connections:
        raise CannotRun(
            f"{_asked(asked, settings)}, but the database allows {allowed.connections}. Raise its "
            f"{allowed.limit}, or lower one of these settings."
        )


async def check_all_connections(installation: Installation, settings: Settings) -> None:
    """Raise `CannotRun` unless the server allows the connections of all workers of `relay up`."""
    async with installation.database("relay up", 1) as database:
        await check_connections(database, of_everything(settings), settings)


def _asked(connections: int, settings: Settings) -> str:
    return (
        f"With RELAY_WORKERS at {settings.workers} and RELAY_DATABASE_POOL at {settings.database_pool},"
        f" {connections} database connections may be open at once"
    )
