"""Run HAProxy with the configuration in ``ops/haproxy``."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.docs.tree import ROOT
from tests.support.tools import find_program

SETTINGS = (ROOT / "ops/haproxy/haproxy.cfg").read_text()
STOP_SECONDS = 20.0


@dataclass(frozen=True, slots=True)
class HAProxy:
    """The HAProxy executable and the environment that it needs."""

    path: str
    environment: Mapping[str, str]

    def check_config(self, directory: Path, settings: str) -> subprocess.CompletedProcess[str]:
        """Validate a configuration without running it."""
        return subprocess.run(
            [self.path, "-c", "-f", _write_config(directory, settings)],
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=STOP_SECONDS,
            check=False,
        )

    @contextmanager
    def running(self, directory: Path, settings: str) -> Iterator[None]:
        """Run HAProxy inside the block."""
        process = subprocess.Popen([self.path, "-db", "-f", _write_config(directory, settings)], env=self.environment)
        try:
            yield
        finally:
            process.kill()
            process.wait(STOP_SECONDS)


def _write_config(directory: Path, settings: str) -> Path:
    path = directory / "haproxy.cfg"
    # The account exists only where HAProxy's package is installed.
    path.write_text(settings.replace("    user haproxy\n    group haproxy\n", ""))
    return path


@pytest.fixture(scope="session")
def haproxy():
    program = find_program("haproxy")
    return HAProxy(str(program.path), {"PATH": os.defpath, **program.environment})
