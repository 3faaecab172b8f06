"""Run the systemd units' commands with their environments and credentials.

Of the units' sandboxing, only the parts that a process can enable for itself are applied: the system call filter and
MemoryDenyWriteExecute.
"""

import ctypes
import signal
import subprocess
import sys
from pathlib import Path

import msgspec
import pytest

from relay.sandbox.child import LENGTH_BYTES, frame
from relay.sandbox.javascript.messages import Call, Request, Response
from tests.support.installation import Installation, Service, add_endpoint, post
from tests.support.main_job import run_main_job
from tests.support.scripts import handler
from tests.support.seccomp import filtered
from tests.support.servers.receiver import Receiver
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


@pytest.mark.requires_tool("systemd-analyze")
async def test_main_job_runs_under_each_units_filter(installation: Installation, credentials: Path) -> None:
    migrate, gateway, dispatcher = NAMES
    installation.environment |= {"RELAY_BIND": "127.0.0.1:0", "RELAY_METRICS_BIND": "127.0.0.1:0"}
    installation.environment |= environment(migrate, credentials)
    assert _start(installation, migrate, filtered(migrate)).wait() == 0
    services = [_start(installation, name, filtered(name)) for name in (gateway, dispatcher)]
    await run_main_job(services[0])
    assert [service.stop() for service in services] == [0, 0]


@pytest.mark.requires_tool("systemd-analyze")
@pytest.mark.parametrize(("name", "status"), [("relay-gateway", 0), ("relay-migrate", -signal.SIGSYS)])
def test_low_priority_validator_needs_the_units_exception(name: str, status: int, tmp_path: Path) -> None:
    validator = (*filtered(name), sys.executable, "-m", "relay.sandbox.worker", "10")
    assert subprocess.run(validator, input=b"", cwd=tmp_path, timeout=60, check=False).returncode == status


@pytest.mark.requires_tool("systemd-analyze")
@pytest.mark.parametrize("name", ["relay-gateway", "relay-dispatcher"])
def test_confined_script_runs_under_the_units_filter(name: str, tmp_path: Path) -> None:
    worker = (*filtered(name), sys.executable, "-m", "relay.sandbox.javascript.worker", "10")
    if ctypes.CDLL(None).prctl(PR_GET_MDWE, 0, 0, 0, 0) >= 0:
        worker = (sys.executable, "-c", SHIM, *worker)
    code = handler("webhook.payload = Date.now()").encode()
    request = Request(code, Call(b"{}", b"{}", 42, "seed", 100), needs_confinement=True)
    output = subprocess.check_output(worker, input=frame(request), cwd=tmp_path, timeout=60)
    assert msgspec.msgpack.decode(output[LENGTH_BYTES:], type=Response).body == b"42"
