"""Tests that the units in `ops/systemd` are valid, hardened, and leave enough time for shutdown."""

import subprocess
import sys
from pathlib import Path

import pytest

from relay.embedded.timing import DEFAULT_TIMING
from relay.operations.backup.schedule import STOP_SECONDS
from relay.process.roles import Role, shutdown_timeouts
from relay.process.worker import MAX_OPEN_FILES
from relay.process.worker_pool import KILL_TIMEOUT_SECONDS
from relay.settings import read
from tests.support.containers import PROGRAMS
from tests.support.doc_blocks import block
from tests.support.seccomp import filtered
from tests.support.systemd_units import CATCH_UP, COMMAND, DIRECTORY, NAMES, SINGLE, command, environment, unit

PAGE = "docs/operations/separate-services.md"
TIMEOUT_SECONDS = 30.0
EXPOSURE_IN_TENTHS = 15
"""The maximum exposure score, out of 100. systemd rates scores up to 20 as safe."""

each_unit = pytest.mark.parametrize("name", NAMES)


def _analyze(*args: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["systemd-analyze", *args], capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False
    )


def test_every_unit_is_tested() -> None:
    assert {path.stem for path in DIRECTORY.iterdir()} == {*NAMES, SINGLE, CATCH_UP, "relay-copy"}


@pytest.mark.requires_tool("systemd-analyze")
def test_systemd_accepts_units(tmp_path: Path) -> None:
    for path in DIRECTORY.iterdir():
        text = path.read_text().replace(COMMAND, str(PROGRAMS / "relay"))
        (tmp_path / path.name).write_text(text.replace("/opt/relay-server/bin", str(DIRECTORY.with_name("server"))))
    result = _analyze("verify", "--man=no", *sorted(tmp_path.iterdir()))
    assert (result.returncode, result.stdout, result.stderr) == (0, "", "")


@pytest.mark.parametrize("name", [*NAMES, SINGLE, CATCH_UP])
@pytest.mark.requires_tool("systemd-analyze")
def test_unit_has_low_exposure_score(name: str) -> None:
    result = _analyze("security", "--offline=true", f"--threshold={EXPOSURE_IN_TENTHS}", DIRECTORY / f"{name}.service")
    assert result.returncode == 0, result.stdout


@each_unit
def test_unit_loads_secrets_only_as_credentials(name: str) -> None:
    directives = unit(name)
    named = {line.partition("=")[2].removeprefix("%d/") for line in directives["Environment"]}
    assert named == {line.partition(":")[0] for line in directives["LoadCredential"]}
    assert all(line.partition("=")[0].endswith("_FILE") for line in directives["Environment"])


@pytest.mark.parametrize("role", [Role.GATEWAY, Role.DISPATCHER])
def test_stop_timeout_exceeds_shutdown_time(role: Role) -> None:
    (seconds,) = unit(f"relay-{role}")["TimeoutStopSec"]
    assert float(seconds.removesuffix("s")) > shutdown_timeouts(role, read({})).stop + KILL_TIMEOUT_SECONDS


def test_single_service_has_time_to_stop_every_part() -> None:
    needed = STOP_SECONDS + DEFAULT_TIMING.fast_stop + DEFAULT_TIMING.hard_stop + DEFAULT_TIMING.kill
    for role in (Role.GATEWAY, Role.DISPATCHER):
        needed += shutdown_timeouts(role, read({})).stop + KILL_TIMEOUT_SECONDS
    (seconds,) = unit(SINGLE)["TimeoutStopSec"]
    assert float(seconds.removesuffix("s")) > needed


@pytest.mark.requires_tool("systemd-analyze")
def test_single_service_may_prepare_the_databases_socket_directory(tmp_path: Path) -> None:
    program = "import os; os.fchown(os.open('.', os.O_RDONLY), os.geteuid(), os.getegid())"
    subprocess.run(
        [*filtered(SINGLE), sys.executable, "-c", program], cwd=tmp_path, timeout=TIMEOUT_SECONDS, check=True
    )


@pytest.mark.parametrize("role", [Role.GATEWAY, Role.DISPATCHER])
def test_unit_sets_command_and_open_file_limit(role: Role) -> None:
    assert (command(f"relay-{role}"), unit(f"relay-{role}")["LimitNOFILE"]) == ([str(role)], [str(MAX_OPEN_FILES)])


@pytest.mark.requires_tool("systemd-analyze")
def test_systemd_accepts_patroni_unit(tmp_path: Path) -> None:
    text = (DIRECTORY.parent / "patroni/patroni.service").read_text()
    for program in ("/opt/patroni/bin/patroni", "/bin/kill"):
        text = text.replace(program, "/bin/true")
    (tmp_path / "patroni.service").write_text(text.replace("User=postgres\n", ""))
    result = _analyze("verify", "--man=no", tmp_path / "patroni.service")
    assert (result.returncode, result.stdout, result.stderr) == (0, "", "")


def test_documented_database_command_uses_unit_settings(tmp_path: Path) -> None:
    lines = block(PAGE, "(set -a;").text
    (tmp_path / "relay.env").write_text("RELAY_WORKERS=2\n")
    (tmp_path / "relay").write_text("#!/bin/sh\nenv\n")
    (tmp_path / "relay").chmod(0o700)
    script = lines.replace(COMMAND, str(tmp_path / "relay")).replace("/etc/relay/relay.env", f"{tmp_path}/relay.env")
    result = subprocess.run(["sh", "-euc", script], capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=True)
    credentials = Path("/etc/relay")
    assert {"RELAY_WORKERS=2"} | {
        f"{name}={path}" for name, path in environment("relay-gateway", credentials).items()
    } <= set(result.stdout.splitlines())
