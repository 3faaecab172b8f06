"""The quorum baseline: measure how long small commits take to reach a quorum of servers, without Relay.

Each write is first committed on the primary alone. A second, synchronous commit (the barrier) then waits for the
standbys. When it returns, they also have all earlier commits.

Run it as `python -m relay.extras.loadtest.scenarios.quorum_floor --rate …`. It prints a `QuorumBaseline` as one JSON
line.
"""

import argparse
import asyncio
import os
import time
from array import array
from dataclasses import asdict, dataclass

import uvloop

from relay.extras.loadtest.generator.open_loop import TICK_SECONDS
from relay.extras.loadtest.measurement.histogram import percentiles
from relay.extras.loadtest.processes import print_json
from relay.store.db.database import CommitMode, Database
from relay.store.replication.barrier import commit_barrier
from relay.store.replication.quorum import read_replication_status

WAIT_SECONDS = 60.0
"""How long to wait for the quorum to confirm all commits, counted from the last commit's scheduled time."""


@dataclass(frozen=True, slots=True)
class QuorumBaseline:
    """Latency percentiles of replicated commits, in milliseconds."""

    proven_ms: dict[str, float]
    """The total time from a commit's scheduled time until a quorum of servers is known to have it."""
    commit_ms: dict[str, float]
    """The time to commit on the primary."""
    barrier_ms: dict[str, float]
    """The time spent waiting for the standbys."""
    proof_ms: dict[str, float]
    """The time to check the standbys' WAL positions afterward."""
    barriers: int
    """The number of waits for the standbys."""


class _PacedCommits:
    """A stream of small commits at a fixed rate, each confirmed on `quorum` servers."""

    def __init__(self, commits: Database, barriers: Database, *, rate: float, number: int, quorum: int) -> None:
        self._commits = commits
        self._barriers = barriers
        self._rate = rate
        self._total = number
        self._quorum = quorum
        self._started_at = 0.0
        self._committed = 0
        self._has_new_commits = asyncio.Event()
        # The measured durations in seconds. `QuorumBaseline` describes them.
        self._end_to_end, self._commit, self._barrier, self._confirmation = (array("d") for _ in range(4))

    async def run(self) -> QuorumBaseline:
        self._started_at = time.monotonic()
        async with asyncio.timeout(self._total / self._rate + WAIT_SECONDS), asyncio.TaskGroup() as tasks:
            # Like the gateway, run at most one commit and one barrier at a time, and batch the work that arrives in the
            # meantime. Relay can be faster, because it skips the barrier if the standbys already have the commit.
            tasks.create_task(self._commit_all())
            tasks.create_task(self._confirm_all())
        return QuorumBaseline(
            proven_ms=percentiles(self._end_to_end),
            commit_ms=percentiles(self._commit),
            barrier_ms=percentiles(self._barrier),
            proof_ms=percentiles(self._confirmation),
            barriers=len(self._barrier),
        )

    async def _commit_all(self) -> None:
        """Commit on schedule. One real commit stands for all those that have become due since the last one."""
        async with self._commits.dedicated_connection() as connection:
            while self._committed < self._total:
                started = time.monotonic()
                due = min(int((started - self._started_at) * self._rate) + 1, self._total)  # The first is due at once.
                if due == self._committed:
                    await asyncio.sleep(TICK_SECONDS)
                    continue
                await commit_barrier(connection)  # On this connection, a commit waits only for the primary's disk.
                self._commit.append(time.monotonic() - started)
                self._committed = due
                self._has_new_commits.set()

    async def _confirm_all(self) -> None:
        confirmed = 0
        async with self._barriers.dedicated_connection() as connection:
            while confirmed < self._total:
                await self._has_new_commits.wait()
                self._has_new_commits.clear()
                committed, started = self._committed, time.monotonic()
                lsn = await commit_barrier(connection)
                barrier_ended = time.monotonic()
                while not (await read_replication_status(connection, lsn, check_session=True)).confirms(self._quorum):
                    pass  # The barrier already waited for replication, and each poll waits for the server.
                ended = time.monotonic()
                self._barrier.append(barrier_ended - started)
                self._confirmation.append(ended - barrier_ended)
                for index in range(confirmed, committed):
                    scheduled_offset = index / self._rate
                    self._end_to_end.append(ended - self._started_at - scheduled_offset)
                confirmed = committed


async def measure(dsn: str, rate: float, number: int, quorum: int) -> QuorumBaseline:
    """Run until `number` commits are confirmed. Raise `TimeoutError` if that takes too long."""
    commits = await Database.connect(dsn, name="relay-floor", size=1)
    barriers = await Database.connect(dsn, name="relay-floor", size=1, commits=CommitMode.SERVER_DEFAULT)
    try:
        return await _PacedCommits(commits, barriers, rate=rate, number=number, quorum=quorum).run()
    finally:
        await commits.close()
        await barriers.close()


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m relay.extras.loadtest.scenarios.quorum_floor",
        description="Commit at a fixed rate to the database at DATABASE_URL and measure replication latency.",
    )
    parser.add_argument("--rate", type=float, required=True, help="commits per second")
    parser.add_argument("--number", type=int, required=True, help="total number of commits")
    parser.add_argument("--quorum", type=int, required=True, help="number of servers that must store each commit")
    options = parser.parse_args()
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        baseline = runner.run(measure(os.environ["DATABASE_URL"], options.rate, options.number, options.quorum))
    print_json(asdict(baseline))


if __name__ == "__main__":
    main()
