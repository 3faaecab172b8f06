"""Run HAProxy with the configuration in ``ops/haproxy``."""

import os
import re
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from pathlib import Path

import httpx
import pytest

from tests.docs.tree import ROOT
from tests.support.installation import LOOPBACK, eventually, free_port
from tests.support.tools import find_program

SETTINGS = (ROOT / "ops/haproxy/haproxy.cfg").read_text()
STOP_SECONDS = 20.0
DEADLINE = 30.0
MONITOR_FRONTEND = """
frontend watched
    bind {bind}
    monitor-uri /both
    monitor fail if {{ nbsrv(gateways) lt 2 }}
"""
"""A frontend that reports whether both gateways are healthy."""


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


@asynccontextmanager
async def balanced(haproxy, directory, settings, gateways):
    """Run HAProxy in front of two gateways. Yield a client, HAProxy's URL and the URL of its monitor."""
    port, monitor_port = free_port(), free_port()
    settings = settings.replace("bind 127.0.0.1:8080", f"bind {LOOPBACK}:{port}")
    settings = re.sub(r"(?m)^ +server node3.*\n", "", settings)
    for number, gateway in enumerate(gateways, start=1):
        settings = settings.replace(f"10.0.0.{number}:8080", gateway.url.removeprefix("http://"))
    assert set(re.findall(r"^\s*(?:bind|server \S+) (\S*):", settings, re.MULTILINE)) == {LOOPBACK}
    settings += MONITOR_FRONTEND.format(bind=f"{LOOPBACK}:{monitor_port}")
    url, monitor_url = f"http://{LOOPBACK}:{port}", f"http://{LOOPBACK}:{monitor_port}/both"
    with haproxy.running(directory, settings):
        async with httpx.AsyncClient(trust_env=False, timeout=DEADLINE) as client:
            await eventually(lambda: is_ok(client, monitor_url), DEADLINE, "HAProxy sees both gateways")
            yield client, url, monitor_url


async def is_ok(client: httpx.AsyncClient, url: str) -> bool:
    try:
        return (await client.get(url)).status_code == 200
    except httpx.TransportError:
        return False
