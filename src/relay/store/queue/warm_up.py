"""Do a connection's one-time work at startup, so that the first event does not wait for it.

asyncpg looks up each type on its first use, and PostgreSQL plans the first claim query with cold caches. Each of these
takes about as long as ten writes to the journal. A warm-up only saves time, so a failure, such as a locked table, does
not stop the service.
"""

import logging
from collections.abc import Iterator
from contextlib import AsyncExitStack, contextmanager
from uuid import UUID

from relay.store.db import statements
from relay.store.db.calls import Connection
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.queue.claims import ClaimStore
from relay.store.queue.limits import DEFAULT_LIMITS

logger = logging.getLogger(__name__)


async def warm_up_gateway(appends: Database, *, connections: int = 1, leases: bool = False) -> None:
    """Warm up several of the pool's connections. Set `leases` if appends offer deliveries to a local dispatcher.

    An append moves to another connection whenever a periodic read has its usual one, and all later events wait for it.
    """
    fast_paths = ["append_one_event", "append_and_lease"] if leases else ["append_one_event"]
    with _log_failure():
        async with AsyncExitStack() as borrowed:
            for _ in range(connections):
                connection = await borrowed.enter_async_context(appends.transaction())
                await _prepare(connection, "append_events")
                for name in fast_paths:  # Only a run plans a statement. Without a current version, it writes nothing.
                    nulls = dict.fromkeys(statements.load()[name].parameter_names)
                    await connection.fetch(*statements.bind(name, **nulls))


async def warm_up_dispatcher(claims: Database, records: Database) -> None:
    with _log_failure():
        await ClaimStore(claims, DEFAULT_LIMITS).claim([], batch=1, token=UUID(int=0), lease_seconds=0.0)
        async with records.transaction() as connection:
            await _prepare(connection, "destinations", "record_successes")


@contextmanager
def _log_failure() -> Iterator[None]:
    try:
        yield
    except StoreUnavailable as error:
        logger.warning("warm_up_failed", extra={"fields": {"detail": str(error)}})


async def _prepare(connection: Connection, *names: str) -> None:
    """Prepare statements. Call it in a transaction, or else the idle connection would keep their table locks.

    They are unnamed, so that a connection pooler such as PgBouncer does not keep them.
    """
    for name in names:
        await connection.prepare(statements.text(name), name="")
