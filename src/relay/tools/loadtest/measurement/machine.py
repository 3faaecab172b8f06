"""Describe the machine that a load test ran on, without hostnames or paths. Linux only."""

from __future__ import annotations

import os
import platform
from dataclasses import dataclass
from pathlib import Path

from relay import __version__

MAX_IDLE_LOAD = 0.25
"""Load average per core above which the machine is too busy for a reliable measurement."""


@dataclass(frozen=True, slots=True)
class MachineInfo:
    """Hardware and software versions. `busy` is the one-minute load average before the run."""

    cores: int
    processor: str
    memory_gib: float
    system: str
    python: str
    postgresql: str
    relay: str
    busy: float

    @property
    def is_idle(self) -> bool:
        return self.busy <= MAX_IDLE_LOAD * self.cores


def this_machine(postgresql: str) -> MachineInfo:
    """Describe this machine, given the PostgreSQL version under test."""
    return MachineInfo(
        cores=len(os.sched_getaffinity(0)),
        processor=_read_field("/proc/cpuinfo", "model name") or platform.machine(),
        memory_gib=round(int((_read_field("/proc/meminfo", "MemTotal") or "0").split()[0]) / 1024**2, 1),
        system=f"{platform.system()} {platform.machine()}",
        python=platform.python_version(),
        postgresql=postgresql,
        relay=__version__,
        busy=round(os.getloadavg()[0], 2),
    )


def _read_field(path: str, name: str) -> str:
    """Return the value of a file's first `name: value` line, or an empty string."""
    try:
        lines = Path(path).read_text(encoding="utf-8", errors="replace").splitlines()
    except OSError:
        return ""
    return next((line.partition(":")[2].strip() for line in lines if line.partition(":")[0].strip() == name), "")
