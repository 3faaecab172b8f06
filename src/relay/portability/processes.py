"""Read the process table from /proc, or else from `ps`, and change this process's entry in it."""

from __future__ import annotations

import ctypes
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

_PROC = Path("/proc")
_TOOL_PATH = "/bin:/usr/bin:/sbin:/usr/sbin"
_TOOL_TIMEOUT_SECONDS = 30.0
_PR_SET_CHILD_SUBREAPER = 36
_BEFORE_OPTION = re.compile(r" (?=--?[A-Za-z])")


@dataclass(frozen=True, slots=True)
class ProcessInfo:
    """An entry in the process table. `args` is the command line, or the process title if the process has set one.

    Unless `is_exact`, the arguments were recovered from one line of text and may be wrong or empty. `cpu_seconds`
    includes children that have exited only if `is_exact`.
    """

    pid: int
    parent: int
    args: tuple[str, ...]
    cpu_seconds: float = 0.0
    is_exact: bool = True


def has_procfs() -> bool:
    try:
        return bool((_PROC / "self" / "stat").read_bytes())
    except OSError:
        return False


def run_system_tool(name: str, *arguments: str) -> str:
    """Return the output of a standard program, or an empty string if it is missing or cannot report anything."""
    program = shutil.which(name, path=_TOOL_PATH)
    if program is None:
        return ""
    # `ps` exits with 1 if no process matches, and escapes non-ASCII arguments unless the locale is UTF-8.
    result = subprocess.run(
        [program, *arguments],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        env={"LC_ALL": "C.UTF-8"},
        timeout=_TOOL_TIMEOUT_SECONDS,
        check=False,
    )
    return os.fsdecode(result.stdout)


def list_processes() -> list[ProcessInfo]:
    """Return all visible processes except zombies."""
    if not has_procfs():
        return _parse_ps(_run_ps("-A"))
    return [found for entry in _PROC.iterdir() if entry.name.isdecimal() if (found := _read_procfs(int(entry.name)))]


def read_process(pid: int) -> ProcessInfo | None:
    """Return the process with this pid, or None if it does not exist or is a zombie."""
    if has_procfs():
        return _read_procfs(pid)
    if listing := _run_ps("-p", str(pid)):
        return next(iter(_parse_ps(listing)), None)
    return ProcessInfo(pid, 0, ("",), is_exact=False) if _exists(pid) else None


def working_directory(pid: int) -> Path | None:
    """Return a path that leads to the process's working directory, even a deleted one. Return None if it is unknown."""
    link = _PROC / str(pid) / "cwd"
    return link if has_procfs() and os.access(link, os.F_OK) else None


def memory_kib(pid: int) -> int:
    """Return a process's proportional set size, or else its resident set size. Return 0 if it has exited."""
    if not has_procfs():
        return int(run_system_tool("ps", "-o", "rss=", "-p", str(pid)).strip() or 0)
    try:
        text = (_PROC / str(pid) / "smaps_rollup").read_text(encoding="ascii")
    except OSError:
        return 0
    return next((int(line.split()[1]) for line in text.splitlines() if line.startswith("Pss:")), 0)


def adopt_orphans(*, enabled: bool) -> bool:
    """Set whether this process becomes the parent of its orphaned descendants. Return False if that is unsupported."""
    if sys.platform != "linux":
        return False
    return bool(ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (enabled, 0, 0, 0))) == 0)


def set_command_line(args: Sequence[str]) -> None:
    """Change the command line that `ps` shows for this process, if possible. It is cut to the original's length."""
    with suppress(OSError, ValueError):
        fields = (_PROC / "self" / "stat").read_bytes().rpartition(b")")[2].split()
        start, end = map(int, fields[45:47])  # arg_start and arg_end
        with (_PROC / "self" / "mem").open("r+b", buffering=0) as memory:
            memory.seek(start)
            memory.write(os.fsencode("\0".join(args))[: end - start - 1].ljust(end - start, b"\0"))


def _read_procfs(pid: int) -> ProcessInfo | None:
    directory = _PROC / str(pid)
    try:
        args = (directory / "cmdline").read_bytes().rstrip(b"\0").split(b"\0")
        # The format is "pid (name) state parent ...", and the name may contain spaces and parentheses.
        fields = (directory / "stat").read_bytes().rpartition(b")")[2].split()
    except (FileNotFoundError, ProcessLookupError, PermissionError):  # It exited or is hidden.
        return None
    if fields[0] in (b"Z", b"X"):
        return None
    user, system, *exited_children = (int(ticks) / os.sysconf("SC_CLK_TCK") for ticks in fields[11:15])
    seconds = (_read_cpu_clock(pid) or user + system) + sum(exited_children)
    return ProcessInfo(pid, int(fields[1]), tuple(map(os.fsdecode, args)), seconds)


def _read_cpu_clock(pid: int) -> float | None:
    """Return a process's own CPU time, which /proc rounds to 10 ms. Return None if the clock cannot be read."""
    try:
        return time.clock_gettime(~pid << 3 | 2)  # This is the id that clock_getcpuclockid(3) returns on Linux.
    except OSError:
        return None


def _run_ps(*selection: str) -> str:
    return run_system_tool("ps", "-ww", *selection, *(f"-o{name}=" for name in ("pid", "ppid", "stat", "time", "args")))


def _parse_ps(listing: str) -> list[ProcessInfo]:
    rows = ([*line.split(maxsplit=4), ""] for line in listing.split("\n") if line.strip())
    return [
        ProcessInfo(int(pid), int(parent), _split_command(command.rstrip()), parse_cpu_time(time), is_exact=False)
        for pid, parent, state, time, command, *_ in rows
        if not state.startswith("Z")
    ]


def _split_command(command: str) -> tuple[str, ...]:
    """Split a command line into its program, options and their values. Paths may contain spaces."""
    program, *options = _BEFORE_OPTION.split(command)
    return program, *(word for option in options for word in option.split(" ", 1))


def parse_cpu_time(text: str) -> float:
    """Convert a time from `ps` to seconds. Linux prints `[days-]hh:mm:ss`, and macOS prints `m:ss.cc`."""
    days, _, clock = text.rpartition("-")
    parts = reversed(clock.split(":"))
    return int(days or 0) * 86400 + sum(float(part) * unit for part, unit in zip(parts, (1, 60, 3600), strict=False))


def _exists(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except (ProcessLookupError, OverflowError):
        return False
    except PermissionError:  # It belongs to another user.
        return True
    return True
