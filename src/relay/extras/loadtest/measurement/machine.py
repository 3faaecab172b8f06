"""Describe the machine that a load test ran on, without hostnames or paths."""

import os
import platform
from dataclasses import dataclass

from relay import __version__
from relay.portability.resources import physical_memory, processor_name, usable_cores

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
        cores=usable_cores(),
        processor=processor_name(),
        memory_gib=round(physical_memory() / 1024**3, 1),
        system=f"{platform.system()} {platform.machine()}",
        python=platform.python_version(),
        postgresql=postgresql,
        relay=__version__,
        busy=round(os.getloadavg()[0], 2),
    )
