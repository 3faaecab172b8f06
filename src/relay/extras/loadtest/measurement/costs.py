"""Sample each component's resource usage while a steady load runs.

The cost of a load is the difference between two samples. The first is taken just before the load starts. The second is
taken once the load has ended and the backlog is empty.
"""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from dataclasses import dataclass, field

from relay.extras.loadtest.installation import BenchEnvironment
from relay.extras.loadtest.measurement.cpu import ResourceUsage, child_seconds
from relay.extras.loadtest.sink import SINK_MODULE
from relay.store.maintenance.health import HealthStore

SAMPLE_INTERVAL_SECONDS = 0.5

LOAD = "load"
# The sink is the server that stands in for all endpoints. `LOAD` is the load generator.
COMPONENTS = {
    "gateway": ("relay", "gateway"),
    "dispatcher": ("relay", "dispatcher"),
    "sink": (SINK_MODULE,),
    LOAD: ("relay.extras.loadtest.generator.open_loop",),
}
"""The command-line arguments that identify each component's process."""


@dataclass(frozen=True, slots=True)
class UsageSample:
    """Cumulative resource usage, the backlog size, and whether the generator was running."""

    usage: ResourceUsage
    backlog: int
    posting: bool


@dataclass(slots=True)
class UsageRecorder:
    """The samples collected by `record_usage`."""

    samples: list[UsageSample] = field(default_factory=list)

    def usage(self) -> ResourceUsage:
        """Return the resource usage from just before the load started until its backlog was drained.

        Raise `RuntimeError` if no sample was taken while the load generator was running.
        """
        under_load = [index for index, sample in enumerate(self.samples) if sample.posting]
        if not under_load:
            raise RuntimeError("the load ended before resource usage could be sampled")
        after_load = self.samples[under_load[-1] + 1 :]
        drained = next((sample for sample in after_load if not sample.backlog), self.samples[-1])
        before_load = self.samples[max(under_load[0] - 1, 0)]
        return drained.usage.since(before_load.usage)


@contextlib.asynccontextmanager
async def record_usage(env: BenchEnvironment) -> AsyncIterator[UsageRecorder]:
    """Sample resource usage for the duration of the block."""
    recorder = UsageRecorder()
    await env.migrate()
    async with env.database() as database:
        task = asyncio.create_task(_sample_forever(recorder, env, HealthStore(database)))
        try:
            yield recorder
        finally:
            task.cancel()
            await asyncio.wait([task])
    if not task.cancelled():
        task.result()  # Raise the error that ended the sampling.


async def _sample_forever(recorder: UsageRecorder, env: BenchEnvironment, health: HealthStore) -> None:
    cpu_seconds = dict.fromkeys(COMPONENTS, 0.0)
    while True:
        current = {component: child_seconds(*arguments) for component, arguments in COMPONENTS.items()}
        # Keep the last value of a process that has exited.
        cpu_seconds |= {component: seconds for component, seconds in current.items() if seconds is not None}
        usage = await env.usage_with(cpu_seconds, health)
        recorder.samples.append(UsageSample(usage, await health.backlog(), posting=current[LOAD] is not None))
        await asyncio.sleep(SAMPLE_INTERVAL_SECONDS)
