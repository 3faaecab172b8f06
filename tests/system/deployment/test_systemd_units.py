"""Run the systemd units' commands with their environments and credentials.

The units' sandboxing is not applied, except for MemoryDenyWriteExecute, which a process can enable for itself.
"""

from __future__ import annotations

import ctypes
import sys
from pathlib import Path

import pytest

from tests.support.installation import Installation, Service, add_endpoint, post
from tests.support.receiver import Receiver
from tests.support.systemd_units import NAMES, command, environment, unit

pytestmark = pytest.mark.slow

CLOSED_SECONDS = 30.0
PR_SET_MDWE, PR_GET_MDWE, PR_MDWE_REFUSE_EXEC_GAIN = 65, 66, 1
SHIM = f"""
import ctypes, os, sys
assert ctypes.CDLL(None).prctl({PR_SET_MDWE}, {PR_MDWE_REFUSE_EXEC_GAIN}, 0, 0, 0) == 0
os.execv(sys.argv[1], sys.argv[1:])
"""
"""Enables MemoryDenyWriteExecute as systemd does (Linux 6.3), and execs the command. Child processes inherit it."""


@pytest.fixture
def credentials(installation: Installation) -> Path:
    """The directory that systemd would fill from `LoadCredential`."""
    directory = installation.directory / "credentials"
    directory.mkdir()
    (directory / "database-url").write_text(installation.environment.pop("DATABASE_URL") + "\n")
    (directory / "secret-keys").write_text(installation.environment.pop("RELAY_SECRET_KEYS") + "\n")
    return directory


def _start(installation: Installation, name: str, wrapper: tuple[str, ...] = ()) -> Service:
    log = installation.directory / f"{name}.log"
    service = Service(name, tuple(command(name)), installation.environment, log, wrapper)
    installation.services.append(service)
    service.start()
    return service


async def _deliver_one(
    installation: Installation, credentials: Path, receiver: Receiver, wrapper: tuple[str, ...] = ()
) -> None:
    migrate, gateway, dispatcher = NAMES
    installation.environment |= {"RELAY_BIND": "127.0.0.1:0", "RELAY_METRICS_BIND": "127.0.0.1:0"}
    for name in NAMES:
        installation.environment |= environment(name, credentials)
    result = installation.run(*command(migrate))
    assert result.returncode == 0, result.stderr
    running = _start(installation, gateway, wrapper)
    assert _start(installation, dispatcher, wrapper).started
    add_endpoint(running, receiver.url().replace("127.0.0.1", "localhost"))  # This exercises DNS resolution.
    assert post(running, b'{"type": "order.paid"}').status_code == 202
    await installation.wait_until_delivered(1, CLOSED_SECONDS)


async def test_unit_commands_run_with_systemd_credentials(
    installation: Installation, credentials: Path, receiver: Receiver
) -> None:
    await _deliver_one(installation, credentials, receiver)


async def test_relay_runs_under_memory_deny_write_execute(
    installation: Installation, credentials: Path, receiver: Receiver
) -> None:
    assert {tuple(unit(name)["MemoryDenyWriteExecute"]) for name in NAMES} == {("yes",)}
    if ctypes.CDLL(None).prctl(PR_GET_MDWE, 0, 0, 0, 0) < 0:
        pytest.skip("this kernel does not support PR_SET_MDWE")
    await _deliver_one(installation, credentials, receiver, (sys.executable, "-c", SHIM))
