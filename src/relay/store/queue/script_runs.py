"""Read and store script runs, which record each run of an endpoint's transformation script for a delivery."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from uuid import UUID

import msgspec

from relay.domain.transformations.runs import ScriptRun
from relay.store.db.database import Database

_DECODER = msgspec.json.Decoder(tuple[ScriptRun, ...])


def parse_runs(stored: str | None) -> tuple[ScriptRun, ...]:
    return () if stored is None else _DECODER.decode(stored)


@dataclass(eq=False, slots=True)
class _Write:
    """A run that waits to be stored. `lease` is its delivery's ID and lease token."""

    lease: tuple[UUID, UUID]
    run: ScriptRun
    is_stored: bool = False


class ScriptRuns:
    """A dispatcher's access to script runs.

    It uses one connection at a time, which leaves the pool's other connections free to record delivery outcomes.
    """

    def __init__(self, database: Database) -> None:
        self._database = database
        self._lock = asyncio.Lock()
        self._unwritten: set[_Write] = set()

    async def read(self, deliveries: Sequence[UUID]) -> dict[UUID, tuple[ScriptRun, ...]]:
        async with self._lock:
            rows = await self._database.fetch("read_script_runs", deliveries)
        return {delivery: parse_runs(runs) for delivery, runs in rows}

    async def add(self, lease: tuple[UUID, UUID], run: ScriptRun) -> bool:
        """Store a run durably, or return False if `lease` (the delivery's ID and lease token) was lost.

        Concurrent calls share a commit: the call that gets the lock writes the runs of all waiting calls.
        """
        write = _Write(lease, run)
        self._unwritten.add(write)
        try:
            async with self._lock:
                if write in self._unwritten:  # Otherwise, another call has written it.
                    await self._write(list(self._unwritten))
        finally:
            self._unwritten.discard(write)
        return write.is_stored

    async def _write(self, batch: list[_Write]) -> None:
        deliveries, tokens = zip(*[write.lease for write in batch], strict=True)
        runs = [msgspec.json.encode(write.run).decode() for write in batch]
        rows = await self._database.fetch("add_script_runs", deliveries, tokens, runs)
        held_leases = set(map(tuple, rows))
        for write in batch:
            write.is_stored = write.lease in held_leases
        self._unwritten.difference_update(batch)
