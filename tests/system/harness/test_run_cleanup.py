"""A test run leaves nothing behind, however it ends. Its workers share values and never share ports."""

import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest

from relay.embedded.errors import ServerInUse
from tests.support.installation import free_port
from tests.support.processes import children, command_line
from tests.support.run import Run

ROOT = Path(__file__).parents[3]
DEADLINE = 60.0

BEGIN = """
import subprocess, sys
from tests.support.run import Run
run = Run.begin()
"""
WITH_A_PROCESS = f"""{BEGIN}
subprocess.Popen(["sleep", "600"])
print(run.directory, flush=True)
sys.stdin.read()
print(*run.end(timeout=0), sep=chr(10))
"""
WITH_A_DISK = f"""{BEGIN}
from tests.support.small_disk import mount
(run.directory / "disk").mkdir()
print(run.directory, mount(run.directory / "disk") or "", flush=True)
sys.stdin.read()
"""
ONCE = """
import sys
from pathlib import Path
from tests.support.run import once
def make():
    with Path(sys.argv[1]).open("a") as made:
        made.write("made\\n")
    return {"the": "thing"}
assert once("thing", make) == {"the": "thing"}
"""


@contextmanager
def run_script(directory: Path, code: str, *args: str) -> Iterator[subprocess.Popen[str]]:
    """Run Python code in a process whose temporary files fall back to this directory."""
    process = subprocess.Popen(
        [sys.executable, "-c", code, *args],
        cwd=ROOT,
        env={"TMPDIR": str(directory), "PYTHONPATH": str(ROOT)},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )
    with process:
        try:
            yield process
        finally:
            process.kill()


def read_run_directory(process: subprocess.Popen[str]) -> Path:
    """Return the directory that the run printed on startup."""
    assert process.stdout is not None
    return Path(process.stdout.readline().strip())


@pytest.mark.slow
def test_next_run_cleans_up_after_a_killed_run(tmp_path: Path) -> None:
    with run_script(tmp_path, WITH_A_PROCESS) as killed:
        directory = read_run_directory(killed)
        (sleeper,) = children(killed.pid)
        killed.kill()
        killed.wait(DEADLINE)
        assert command_line(sleeper)
        with run_script(tmp_path, f"{BEGIN}run.end()") as following:
            assert following.wait(DEADLINE) == 0
    assert not directory.exists()
    assert not command_line(sleeper)


@pytest.mark.slow
def test_next_run_unmounts_the_disk_of_a_killed_run(tmp_path: Path) -> None:
    with run_script(tmp_path, WITH_A_DISK) as killed:
        assert killed.stdout is not None
        path, _, skip_reason = killed.stdout.readline().strip().partition(" ")
        killed.kill()
        killed.wait(DEADLINE)
        with run_script(tmp_path, f"{BEGIN}run.end()") as following:
            assert following.wait(DEADLINE) == 0
    assert not Path(path).exists()
    if skip_reason:
        pytest.skip(skip_reason)


@pytest.mark.slow
def test_live_run_is_not_cleaned_up(tmp_path: Path) -> None:
    with run_script(tmp_path, WITH_A_PROCESS) as live:
        directory = read_run_directory(live)
        with run_script(tmp_path, f"{BEGIN}run.end()") as other:
            assert other.wait(DEADLINE) == 0
        with pytest.raises(ServerInUse):
            Run(directory)
        assert len(children(live.pid)) == 1


@pytest.mark.slow
def test_run_reports_and_removes_its_leftovers(tmp_path: Path) -> None:
    with run_script(tmp_path, WITH_A_PROCESS) as run:
        directory = read_run_directory(run)
        (directory / "forgotten").touch()
        (sleeper,) = children(run.pid)
        output, _ = run.communicate("", DEADLINE)
    assert output.splitlines() == [f"process {sleeper}: sleep 600", f"{directory}/forgotten"]
    assert not directory.exists()


@pytest.mark.slow
def test_shared_value_is_computed_once(tmp_path: Path) -> None:
    marker = tmp_path / "made"

    def run(_: int) -> int:
        with run_script(tmp_path, ONCE, str(marker)) as worker:
            return worker.wait(DEADLINE)

    with ThreadPoolExecutor(3) as pool:
        assert list(pool.map(run, range(3))) == [0] * 3
    assert marker.read_text() == "made\n"


def test_free_port_does_not_repeat_unused_ports() -> None:
    """`relay up` needs three ports at once. Among 400 random ports, some would collide."""
    ports = [free_port() for _ in range(400)]
    assert len(set(ports)) == len(ports)
