"""Measure CPU time per process tree from /proc, along with WAL usage. Linux only.

A tree's time includes children that have exited, as long as its root is still running.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from relay.store.maintenance.health import WalStats

_TICKS = os.sysconf("SC_CLK_TCK")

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


def machine_seconds() -> float:
    """Return the total CPU time that this machine has used since boot."""
    all_cores = Path("/proc/stat").read_text(encoding="ascii").split("\n", 1)[0]
    user, nice, system, _idle, _waiting, irq, softirq, *_ = map(int, all_cores.split()[1:])
    return (user + nice + system + irq + softirq) / _TICKS


def tree_seconds(root: int) -> float:
    """Return the user and system time of a process and its descendants, including those that have exited."""
    return sum(_seconds(pid) for pid in tree(root))


def tree(root: int) -> set[int]:
    """Return the PIDs of a process and its current descendants."""
    parents = dict(_parents())
    members = {root}
    while children := {pid for pid, parent in parents.items() if parent in members} - members:
        members |= children
    return members


def child_seconds(*arguments: str) -> float | None:
    """Return the total CPU time of the child processes whose command line contains the sequence `arguments`.

    Their descendants are included. Return None if no child matches.
    """
    pattern = b"\0" + b"\0".join(each.encode() for each in arguments) + b"\0"
    own_pid = os.getpid()
    found = [pid for pid, parent in _parents() if parent == own_pid and pattern in _command_line(pid)]
    return sum(tree_seconds(pid) for pid in found) if found else None


def _command_line(pid: int) -> bytes:
    try:
        return Path(f"/proc/{pid}/cmdline").read_bytes()
    except OSError:
        return b""


def _parents() -> list[tuple[int, int]]:
    pairs = []
    for entry in Path("/proc").iterdir():
        if entry.name.isdecimal():
            fields = _fields(int(entry.name))
            if fields:
                pairs.append((int(entry.name), int(fields[1])))
    return pairs


def _seconds(pid: int) -> float:
    fields = _fields(pid)
    # These fields are utime, stime, cutime and cstime.
    return sum(int(ticks) for ticks in fields[11:15]) / _TICKS if fields else 0.0


def _fields(pid: int) -> list[str]:
    """Return the fields of /proc/PID/stat that follow the process name, or an empty list if the process has exited."""
    try:
        return Path(f"/proc/{pid}/stat").read_text(encoding="ascii", errors="replace").rpartition(")")[2].split()
    except OSError:
        return []
