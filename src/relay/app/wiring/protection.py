"""Export the state of the backups and the standbys as metrics.

This runs apart from the backup task, which may have stopped.
"""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from relay.app.wiring.runtime import background_task
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import BackupsMeasured, Listener, RedundancyMeasured
from relay.store.backup.status import BackupStore
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.replication.quorum import read_redundancy

INTERVAL_SECONDS = 60.0


@asynccontextmanager
async def monitor_protection(database: Database, quorum: int, runtime: Runtime, emit: Listener) -> AsyncIterator[None]:
    async with background_task(
        _monitor(database, quorum, runtime, emit), name="reading the state of backups and standbys"
    ):
        yield


async def _monitor(database: Database, quorum: int, runtime: Runtime, emit: Listener) -> None:
    while True:
        with suppress(StoreUnavailable):  # Readiness checks report the outage. The last values are kept.
            status = await BackupStore(database).status()
            emit(BackupsMeasured(status.monitored_age, failing=status.is_failing))
            redundancy = await read_redundancy(database, quorum)
            emit(RedundancyMeasured(lost=redundancy.is_lost))
        await runtime.sleep(INTERVAL_SECONDS)
