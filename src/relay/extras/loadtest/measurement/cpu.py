"""Measure CPU time per process tree, along with WAL usage.

On Linux, a tree's time includes children that have exited, as long as its root is still running.
"""

import os
from collections.abc import Mapping
from dataclasses import dataclass

from relay.portability.processes import ProcessInfo, list_processes
from relay.store.maintenance.health import WalStats

POSTGRES = "postgres"
MACHINE = "machine"
"""The component name for the whole machine, including the kernel."""


@dataclass(frozen=True, slots=True)
class ResourceUsage:
    """Wall-clock seconds, CPU seconds per component, WAL bytes and write transactions."""

    seconds: float
    cpu: Mapping[str, float]
    wal: WalStats

    def since(self, before: ResourceUsage) -> ResourceUsage:
        """Return the usage since an earlier sample."""
        return ResourceUsage(
            self.seconds - before.seconds,
            {component: seconds - before.cpu[component] for component, seconds in self.cpu.items()},
            WalStats(self.wal.bytes - before.wal.bytes, self.wal.transactions - before.wal.transactions),
        )

    def per_item(self, number: int) -> DeliveryCost:
        """Return the average cost of one delivery or event, given how many there were."""
        return DeliveryCost(
            {component: round(seconds / number * 1e6, 1) for component, seconds in self.cpu.items()},
            round(self.wal.bytes / number, 1),
            round(self.wal.transactions / number, 4),
        )


@dataclass(frozen=True, slots=True)
class DeliveryCost:
    """The cost of one delivery: CPU microseconds per component, WAL bytes and write commits."""

    us: Mapping[str, float]
    wal_bytes: float
    commits: float


def tree_seconds(root: int) -> float:
    """Return the user and system time of a process and its descendants."""
    return sum(process.cpu_seconds for process in tree(root))


def tree(root: int) -> list[ProcessInfo]:
    """Return a process and its current descendants."""
    processes = list_processes()
    members = {root}
    while children := {process.pid for process in processes if process.parent in members} - members:
        members |= children
    return [process for process in processes if process.pid in members]


def child_seconds(*arguments: str) -> float | None:
    """Return the total CPU time of the child processes whose command line contains the sequence `arguments`.

    Their descendants are included. Return None if no child matches.
    """
    pattern = f" {' '.join(arguments)} "
    children = (process for process in list_processes() if process.parent == os.getpid())
    pids = [child.pid for child in children if pattern in f"{child.command} "]
    return sum(tree_seconds(pid) for pid in pids) if pids else None
