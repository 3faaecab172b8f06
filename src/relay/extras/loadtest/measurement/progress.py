"""Sample progress, backlog and memory while a load runs.

A sample is taken each time the load generator prints a progress line. The backlog is counted only after each quarter of
the load, so sampling adds just four database queries.
"""

import asyncio
import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from relay.extras.loadtest.installation import BenchEnvironment
from relay.extras.loadtest.measurement.memory import MemoryUsage, summarize_memory, tree_mib
from relay.extras.loadtest.processes import ChildProcess
from relay.extras.loadtest.sink import Sink

QUARTERS = 4
MAX_SAMPLES = 240

IN_FLIGHT_SECONDS = 0.25
"""The normal delivery time. A backlog of up to this many seconds of traffic does not count as growing."""

MAX_GROWTH_RATIO = 1.5
"""A backlog counts as flat if it ends at most this many times as large as it was halfway through the load."""


@dataclass(frozen=True, slots=True)
class BacklogTrend:
    """The backlog at the end of each quarter of a load test."""

    owed: tuple[int, ...]
    """The number of pending deliveries to reachable endpoints."""
    under_way: int
    """The number of deliveries expected to be in flight at any time."""
    unanswered: tuple[int, ...] = ()
    """The number of requests still waiting for the gateway's response. They are not yet part of the backlog."""

    @property
    def is_flat(self) -> bool:
        """Return whether Relay kept up with the load, meaning that neither deliveries nor requests piled up."""
        return all(self._stayed_flat(counts) for counts in (self.owed, self.unanswered) if counts)

    def _stayed_flat(self, counts: tuple[int, ...]) -> bool:
        """Return whether a count grew little in the second half, or ended no higher than the usual number in flight."""
        halfway, final = counts[1], counts[-1]
        return final <= max(MAX_GROWTH_RATIO * halfway, self.under_way)


@dataclass(slots=True)
class LoadObserver:
    """Samples progress, backlog and memory while a load runs.

    `sink` is the server that stands in for all endpoints. `seconds` is the load's duration.
    `rate` is in deliveries per second. `trees` maps each component's name to the PID of its root process.

    `samples` has each component's memory use, as (elapsed seconds, MiB). `backlog` and `unanswered` get one count per
    quarter, for the `BacklogTrend`.
    """

    env: BenchEnvironment
    sink: Sink
    trees: Mapping[str, int]
    seconds: float
    rate: float
    samples: dict[str, list[tuple[float, float]]] = field(default_factory=dict)
    backlog: list[int] = field(default_factory=list)
    unanswered: list[int] = field(default_factory=list)

    @property
    def parts(self) -> int:
        """Return the number of progress reports: one per second up to `MAX_SAMPLES`, rounded up to a multiple of 4."""
        return QUARTERS * math.ceil(min(self.seconds, MAX_SAMPLES) / QUARTERS)

    async def until_done(self, generator: ChildProcess) -> dict[str, Any]:
        """Take samples until all requests have completed, and return the generator's results."""
        await self._sample_memory(0.0)
        quarters_before = 0
        while True:
            line = await asyncio.to_thread(generator.read_json)
            if "statuses" in line:  # Only the final line has this field.
                return line
            parts_sent = int(line["share"] * self.parts)  # `share` is the fraction of the requests sent so far.
            quarters_sent = parts_sent * QUARTERS // self.parts
            new_quarters = quarters_sent - quarters_before
            quarters_before = quarters_sent
            self._report_progress(line)
            if new_quarters:  # Several quarters can pass at once if the generator was delayed.
                pending = max(0, await self.env.count_pending() - int(line["undeliverable"]))
                self.backlog += [pending] * new_quarters
                self.unanswered += [int(line["posted"] - line["completed"])] * new_quarters
            await self._sample_memory(line["elapsed"])

    async def _sample_memory(self, elapsed: float) -> None:
        for name, pid in self.trees.items():
            mib = await asyncio.to_thread(tree_mib, pid)
            self.samples.setdefault(name, []).append((round(elapsed, 1), mib))

    def _report_progress(self, line: Mapping[str, float]) -> None:
        arrived = self.sink.counts().successes
        self.env.report(
            f"{line['elapsed']:.0f} of {self.seconds:.0f} s: {line['posted']:,.0f} requests sent, "
            f"{line['completed']:,.0f} completed, {arrived:,} deliveries received, backlog "
            f"{max(0, int(line['deliveries']) - arrived):,}, at most {line['late'] * 1000:.1f} ms behind "
            "schedule"
        )

    def queue(self) -> BacklogTrend | None:
        """Return the backlog trend, or None if the load ended before all quarters were sampled."""
        if len(self.backlog) < QUARTERS:
            return None
        return BacklogTrend(tuple(self.backlog), round(self.rate * IN_FLIGHT_SECONDS), tuple(self.unanswered))

    def memory(self) -> dict[str, MemoryUsage]:
        return {name: summarize_memory(samples) for name, samples in self.samples.items()}
