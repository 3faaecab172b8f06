"""Sample each component's resource usage while a steady load runs.

The cost of a load is the difference between the last sample before its first request and the first sample after its
last request in which the backlog is empty.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from dataclasses import dataclass, field

from relay.store.maintenance.health import Health
from relay.tools.loadtest.installation import Installation
from relay.tools.loadtest.measurement.cpu import Spent, child_seconds

EVERY_SECONDS = 0.5

LOAD = "load"
PARTIES = {
    "gateway": ("relay", "gateway"),
    "dispatcher": ("relay", "dispatcher"),
    "sink": ("relay.tools.loadtest.sink",),
    LOAD: ("relay.tools.loadtest.generator.open_loop",),
}
"""The command-line arguments that identify each component's process."""


@dataclass(frozen=True, slots=True)
class Sample:
    """Cumulative resource usage, the backlog size, and whether the generator was running."""

    spent: Spent
    owed: int
    posting: bool


@dataclass(slots=True)
class Watch:
    """The samples collected by `record_usage`."""

    samples: list[Sample] = field(default_factory=list)

    def spent(self) -> Spent:
        """Return the usage from just before the load started until its backlog was drained.

        Raise `RuntimeError` if no sample saw the generator.
        """
        posting = [place for place, each in enumerate(self.samples) if each.posting]
        if not posting:
            raise RuntimeError("the load was too short to sample")
        after = self.samples[posting[-1] + 1 :]
        last = next((each for each in after if not each.owed), self.samples[-1])
        return last.spent.since(self.samples[max(posting[0] - 1, 0)].spent)


@contextlib.asynccontextmanager
async def watching(ground: Installation) -> AsyncIterator[Watch]:
    """Sample resource usage for the duration of the block."""
    watch = Watch()
    await ground.migrate()
    database = await ground.looking()
    task = asyncio.create_task(_look(watch, ground, Health(database)))
    try:
        yield watch
    finally:
        task.cancel()
        await asyncio.wait([task])
        await database.close()
    if not task.cancelled():
        task.result()


async def _look(watch: Watch, ground: Installation, health: Health) -> None:
    seen = dict.fromkeys(PARTIES, 0.0)
    while True:
        now = {party: child_seconds(*arguments) for party, arguments in PARTIES.items()}
        # Keep the last value of a process that has exited.
        seen |= {party: seconds for party, seconds in now.items() if seconds is not None}
        spent = await ground.spent_by(seen, health)
        watch.samples.append(Sample(spent, await health.owed(), now[LOAD] is not None))
        await asyncio.sleep(EVERY_SECONDS)
