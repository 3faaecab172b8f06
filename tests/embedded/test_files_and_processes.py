"""Tests for PID files, process lookup, generated settings and the server log. No server is needed."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from relay.embedded.postgres import log
from relay.embedded.postgres.configuration import PostgresSetting, ServerEnvironment, settings_text
from relay.embedded.postgres.log import LogFile, LogFollower, LogTrimmer, recovery_progress
from relay.embedded.postgres.postmaster import (
    PidFile,
    ProcessInfo,
    is_listening,
    is_server_of,
    read_process,
    wait_until,
)
from relay.embedded.programs import program_environment
from relay.embedded.sockets import is_usable_socket_dir
from relay.portability.atomic_files import write_atomically
from relay.portability.network import MAX_SOCKET_PATH_BYTES
from relay.portability.resources import usable_memory

GIB = 1024**3
UNUSED_PID = 2**31 - 1
ENVIRONMENT = ServerEnvironment("18.6", 8 * GIB, Path("/data/pg/r1.run"), 5432, "relay-r1-1")


@pytest.mark.parametrize("text", ["", "\n", "ready\n", "12x\n"])
def test_pid_file_without_pid_parses_to_none(text: str) -> None:
    assert PidFile.parse(text) is None


def test_partial_pid_file_is_not_ready() -> None:
    pid_file = PidFile.parse("4711\n/data\n")
    assert pid_file == PidFile(4711, "", "")
    assert not pid_file.ready


@pytest.mark.parametrize(
    ("status", "ready"), [("starting", False), ("ready   ", True), ("standby ", False), ("stopping", False)]
)
def test_pid_file_status_determines_readiness(status: str, ready: bool) -> None:
    pid_file = PidFile.parse(f"4711\n/data\n1700000000\n5432\n/run\n\n  5432001  7\n{status}\n")
    assert pid_file is not None
    assert pid_file.sockets == "/run"
    assert pid_file.ready is ready


def test_server_is_identified_by_program_and_directory(tmp_path: Path) -> None:
    ours, other = tmp_path / "ours", tmp_path / "other"
    ours.mkdir()
    other.mkdir()
    (tmp_path / "link").symlink_to(ours)

    def is_our_server(*words: str) -> bool:
        return is_server_of(ProcessInfo(UNUSED_PID, 1, words), ours)

    assert is_our_server("/opt/bin/postgres", "-D", str(ours))
    assert is_our_server("postgres", "-D", str(tmp_path / "link"), "-c", "port=1")
    assert not is_our_server("/opt/bin/postgres", "-D", str(other))
    assert not is_our_server("/opt/bin/postgres", "-D", str(tmp_path / "gone"))
    assert not is_our_server("vim", "-D", str(ours))
    assert not is_our_server("postgres: relay-r1-1: checkpointer ", "-D", str(ours))
    assert not is_our_server("postgres: a/postgres", "-D", str(ours))


@pytest.mark.parametrize("words", [("postgres",), ("postgres", "-D"), ("postmaster", "-D", "data")])
def test_manually_started_server_is_assumed_alive(tmp_path: Path, words: tuple[str, ...]) -> None:
    assert is_server_of(ProcessInfo(UNUSED_PID, 1, words), tmp_path)


def test_server_without_arguments_is_found_at_a_path_with_spaces(tmp_path: Path) -> None:
    program = tmp_path / "my programs" / "postgres"
    program.parent.mkdir()
    program.symlink_to("/bin/sh")
    with subprocess.Popen([program], stdin=subprocess.PIPE, cwd=tmp_path) as child:
        assert wait_until(lambda: is_server_of(read_process(child.pid), tmp_path), 30.0)
        assert not is_server_of(read_process(child.pid), program.parent)


def test_zombie_is_treated_as_gone() -> None:
    with subprocess.Popen([sys.executable, "-c", ""]) as child:
        assert wait_until(lambda: read_process(child.pid) is None, 30.0)
        os.kill(child.pid, 0)  # The zombie still holds its PID.


def test_own_process_is_found_with_arguments() -> None:
    found = read_process(os.getpid())
    assert found is not None
    assert found.parent == os.getppid()
    assert found.args[0]


def test_missing_socket_does_not_accept_connections(tmp_path: Path) -> None:
    assert not is_listening("")
    assert not is_listening(str(tmp_path))


def test_wait_times_out() -> None:
    assert not wait_until(lambda: False, 0.0)


def test_programs_do_not_inherit_relay_secrets(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("RELAY_SECRET_KEYS", "secret")
    monkeypatch.setenv("PGHOST", "elsewhere")
    monkeypatch.setenv("LD_LIBRARY_PATH", "/opt/lib")
    assert program_environment(PGUSER="relay").keys() <= {"PATH", "LD_LIBRARY_PATH", "TMPDIR", "LC_ALL", "TZ", "PGUSER"}
    assert program_environment()["LD_LIBRARY_PATH"] == "/opt/lib"


def test_setting_value_is_escaped() -> None:
    assert str(PostgresSetting("name", "a'b\\c", "why")) == "# why\nname = 'a''b\\\\c'"


@pytest.mark.parametrize(("memory", "buffers"), [(128 * 1024**2, "32MB"), (768 * 1024**2, "48MB"), (64 * GIB, "64MB")])
def test_shared_buffers_scale_with_memory(memory: int, buffers: str) -> None:
    text = settings_text(ServerEnvironment("18.6", memory, ENVIRONMENT.sockets, 5432, "c"), {})
    assert f"\nshared_buffers = '{buffers}'\n" in text


def test_container_limit_caps_usable_memory(tmp_path: Path) -> None:
    (tmp_path / "bounded").write_text("1048576\n")
    (tmp_path / "unbounded").write_text("max\n")
    names = ("bounded", "unbounded", "missing")
    assert usable_memory(tuple(str(tmp_path / name) for name in names)) == 1048576


def test_every_setting_has_a_comment() -> None:
    lines = settings_text(ENVIRONMENT, {"work_mem": "9MB"}).splitlines()
    values = [number for number, line in enumerate(lines) if not line.startswith("#")]
    assert all(lines[number - 1].startswith("# ") for number in values)
    assert lines[-1] == "work_mem = '9MB'"


def test_socket_path_is_limited_in_bytes() -> None:
    longest = "/" + "x" * (MAX_SOCKET_PATH_BYTES - len("/.s.PGSQL.5432") - 1)
    assert is_usable_socket_dir(Path(longest))
    assert not is_usable_socket_dir(Path(longest + "x"))
    assert not is_usable_socket_dir(Path("/" + "ß" * 50))


def test_symlink_is_replaced_not_followed(tmp_path: Path) -> None:
    target = tmp_path / "target"
    target.write_text("untouched")
    for name in ("file", "file.new"):
        (tmp_path / name).symlink_to(target)
    write_atomically(tmp_path / "file", "new")
    assert target.read_text() == "untouched"
    assert (tmp_path / "file").read_text() == "new"
    assert not (tmp_path / "file").is_symlink()


def oversized_log(tmp_path: Path) -> LogFile:
    file = LogFile(tmp_path / "r1.log")
    file.path.write_bytes(b"x" * log.MAX_LOG_BYTES + b"\n")
    return file


def test_oversized_log_is_rotated(tmp_path: Path) -> None:
    file = oversized_log(tmp_path)
    with file.open() as output:
        output.write(b"after\n")
    assert file.path.read_text() == "after\n"
    assert (tmp_path / "r1.log.1").stat().st_size == log.MAX_LOG_BYTES + 1
    assert (tmp_path / "r1.log.1").stat().st_mode & 0o077 == 0


def test_log_is_truncated_even_if_copy_fails(tmp_path: Path) -> None:
    file = oversized_log(tmp_path)
    older = tmp_path / "r1.log.1"
    older.symlink_to("/dev/full")  # Every write fails as it would on a full disk.
    file.trim()
    assert file.size() == 0
    assert not older.is_symlink()


def test_log_is_trimmed_in_background(tmp_path: Path) -> None:
    file = oversized_log(tmp_path)
    trimmer = LogTrimmer(file, interval=0.01)
    assert wait_until(lambda: file.size() == 0, 30.0)
    trimmer.stop()


def test_follower_yields_each_complete_line_once(tmp_path: Path) -> None:
    file = LogFile(tmp_path / "r1.log")
    with file.open() as output:
        output.write(b"old\n")
        output.flush()
        follower = LogFollower(file, file.size())
        output.write(b"one\nha")
        output.flush()
        assert list(follower.new_lines()) == ["one"]
        output.write(b"lf\n")
        output.flush()
        assert list(follower.new_lines()) == ["half"]
        assert list(follower.new_lines()) == []


def test_follower_restarts_after_truncation(tmp_path: Path) -> None:
    file = LogFile(tmp_path / "r1.log")
    file.path.write_text("a long line\n")
    follower = LogFollower(file, file.size())
    file.path.write_text("new\n")
    assert list(follower.new_lines()) == ["new"]


def test_tail_omits_lines_before_this_start(tmp_path: Path) -> None:
    file = LogFile(tmp_path / "r1.log")
    file.path.write_text("before\nsince\n")
    assert file.tail(len("before\n")) == "since"


@pytest.mark.parametrize(
    ("line", "prefix"),
    [
        ("LOG:  redo in progress, elapsed time: 2.00 s, current LSN: 0/2A", "redo in progress, elapsed time: 2.00 s"),
        ("LOG:  redo done at 0/1AF7828 system usage: CPU: user: 0.00 s", "redo done at 0/1AF7828"),
        ("LOG:  syncing data directory (fsync), elapsed time: 4.00 s, current path: ./base", "syncing data directory"),
        ("LOG:  checkpoint starting: end-of-recovery immediate wait", "checkpoint starting: end-of-recovery"),
    ],
)
def test_recovery_lines_are_reported_as_progress(line: str, prefix: str) -> None:
    progress = recovery_progress(f"2026-11-30 04:00:00.000 UTC [7] {line}")
    assert progress is not None
    assert progress.startswith(prefix)


@pytest.mark.parametrize("line", ["LOG:  checkpoint starting: time", "ERROR:  redo starts at noon", ""])
def test_other_lines_are_not_progress(line: str) -> None:
    assert recovery_progress(line) is None
