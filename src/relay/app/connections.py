"""Calculate how many database connections the workers need, and check that the server allows them.

Each worker opens at most `RELAY_DATABASE_POOL` connections. Relay does not start if the server allows fewer than its
workers may open.
"""

from relay.app.installation import Installation, database_errors
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.db.database import Database
from relay.store.maintenance.health import HealthStore

GATEWAY_DIRECT_CONNECTIONS = 5
"""The number of database connections per gateway worker that always bypass the connection pooler.

These connections need session state or must not wait behind API requests.
"""

MIN_EMBEDDED_CONNECTIONS = 100
"""The minimum `max_connections` for the embedded database. It leaves enough connections for an extra gateway or
dispatcher.
"""

MAX_EMBEDDED_CONNECTIONS = 2_000
"""The maximum `max_connections` for the embedded database. Each connection costs a process and memory for locks."""

SPARE_CONNECTIONS = 25
"""The number of connections set aside for CLI commands, psql and PostgreSQL's reserved slots."""


def dispatcher_connections(settings: Settings) -> int:
    """Return the maximum number of database connections that one machine's dispatchers use."""
    return settings.workers * settings.database_pool


def gateway_connections(settings: Settings) -> int:
    """Return the maximum number of direct (not via a pooler) database connections from one machine's gateways."""
    return settings.workers * (
        settings.database_pool if settings.api_pooler_url is None else GATEWAY_DIRECT_CONNECTIONS
    )


def total_connections(settings: Settings) -> int:
    """Return the maximum number of direct (not via a pooler) database connections from the `relay up` workers."""
    return gateway_connections(settings) + dispatcher_connections(settings)


def embedded_max_connections(settings: Settings) -> int:
    """Return `max_connections` for the embedded server. Raise `CannotRun` if the workers need too many connections."""
    needed = total_connections(settings)
    # Add 25%, because a killed worker's connections may still be open when its replacement connects.
    allowed = max(MIN_EMBEDDED_CONNECTIONS, needed + needed // 4 + SPARE_CONNECTIONS)
    if allowed > MAX_EMBEDDED_CONNECTIONS:
        raise CannotRun(
            f"{_describe_demand(needed, settings)}, which is more than the embedded server supports. "
            "Lower one of these settings, or set DATABASE_URL to an external server."
        )
    return allowed


async def check_connections(database: Database, needed: int, settings: Settings) -> None:
    """Raise `CannotRun` unless the database allows `needed` concurrent connections."""
    with database_errors():
        allowed = await HealthStore(database).connections_allowed()
    if needed > allowed.connections:
        raise CannotRun(
            f"{_describe_demand(needed, settings)}, but the database allows {allowed.connections}. Raise its "
            f"{allowed.limit}, or lower one of these settings."
        )


async def check_all_connections(installation: Installation, settings: Settings) -> None:
    """Raise `CannotRun` unless the database allows enough connections for all the workers that `relay up` starts."""
    async with installation.database("relay up", 1) as database:
        await check_connections(database, total_connections(settings), settings)


def _describe_demand(connections: int, settings: Settings) -> str:
    return (
        f"With RELAY_WORKERS at {settings.workers} and RELAY_DATABASE_POOL at {settings.database_pool},"
        f" {connections} database connections may be open at once"
    )
