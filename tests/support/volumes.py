"""Small volumes: a simulated one for a pool, and a real one in a private mount namespace."""

import subprocess
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import pytest

from relay.app.wiring.runtime import system_runtime
from relay.domain.disk import MIB
from relay.store.disk.guard import DiskGuard
from relay.store.disk.volume import Volume


class SimulatedVolume:
    """A volume of 600 MiB, whose reserve is 100 MiB."""

    def __init__(self, directory):
        self.free = 500 * MIB
        (directory / "r1/base/1").mkdir(parents=True, exist_ok=True)
        with (directory / "r1/base/1/simulated").open("wb") as table:
            table.truncate(100 * MIB)
        self.volume = Volume(directory, lambda _: (600 * MIB, 0, self.free))
        self.guard = DiskGuard(self.volume, system_runtime())

    def leave(self, mebibytes):
        self.free = int(mebibytes * MIB)
        self.guard.measure()


@contextmanager
def simulated_volume(database, directory):
    simulated = SimulatedVolume(directory)
    database.disk = simulated.guard
    try:
        yield simulated
    finally:
        database.disk = None


@dataclass
class PrivateVolume:
    """Commands that start with `enter` see the volume at `path`. The test sees it at `outside`."""

    path: Path
    outside: Path
    enter: tuple[str, ...]

    def fill(self):
        with (self.outside / "other").open("ab", buffering=0) as file, suppress(OSError):
            while file.write(bytes(MIB)):
                pass

    def empty(self):
        (self.outside / "other").unlink()


@contextmanager
def private_volume(path, mebibytes):
    path.mkdir()
    script = f'mount -t tmpfs -o size={mebibytes}m,mode=0711 volume "$0" && echo mounted && exec cat'
    command = ["unshare", "--mount", "sh", "-c", script, path]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        if not holder.stdout.readline():
            pytest.skip("only root may mount a small file system")
        enter = ("nsenter", "--mount", f"--target={holder.pid}")
        yield PrivateVolume(path, Path(f"/proc/{holder.pid}/root{path}"), enter)
