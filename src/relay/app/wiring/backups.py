"""Export the stored status of backups as metrics. This runs apart from the backup task, which may have stopped."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from relay.app.wiring.runtime import background_task
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import BackupsMeasured, Listener
from relay.store.backup.status import BackupStore
from relay.store.db.errors import StoreUnavailable

INTERVAL_SECONDS = 60.0


@asynccontextmanager
async def monitor_backups(store: BackupStore, runtime: Runtime, emit: Listener) -> AsyncIterator[None]:
    async with background_task(_monitor(store, runtime, emit), name="reading the backup status"):
        yield


async def _monitor(store: BackupStore, runtime: Runtime, emit: Listener) -> None:
    while True:
        with suppress(StoreUnavailable):  # Readiness checks report the outage. The last values are kept.
            status = await store.status()
            emit(BackupsMeasured(status.monitored_age, failing=status.is_failing))
        await runtime.sleep(INTERVAL_SECONDS)
