"""Read the process table with psutil, and change this process's entry in it."""

import ctypes
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from relay.portability.imports import LazyModule

if TYPE_CHECKING:
    import psutil
else:
    psutil = LazyModule("psutil")

_PROC = Path("/proc")
_TOOL_PATH = "/bin:/usr/bin:/sbin:/usr/sbin"
_TOOL_TIMEOUT_SECONDS = 30.0
_PR_SET_CHILD_SUBREAPER = 36


@dataclass(frozen=True, slots=True)
class ProcessInfo:
    """An entry in the process table. `args` is the command line, or the process title if the process has set one.

    psutil may split a title, or a lone argument, at its spaces. `is_exact` is false if the command line is unreadable.
    `args` then holds at most the program's name. On Linux, `cpu_seconds` includes children that have exited.
    """

    pid: int
    parent: int
    args: tuple[str, ...]
    cpu_seconds: float = 0.0
    is_exact: bool = True
    name: str = ""

    @property
    def command(self) -> str:
        """The command line or title as one string."""
        return " ".join(self.args)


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
    if not _has_process_table():
        return []
    processes = map(read_process, psutil.pids())
    return [process for process in processes if process is not None]


def read_process(pid: int) -> ProcessInfo | None:
    """Return the process with this pid, or None if it does not exist or is a zombie."""
    try:
        fields = psutil.Process(pid).as_dict(["status", "ppid", "name", "cmdline", "cpu_times"])
    except psutil.NoSuchProcess:
        # Without a process table, psutil finds no process at all, so ask the kernel directly.
        is_hidden = not _has_process_table() and _exists(pid)
        return ProcessInfo(pid, 0, ("",), is_exact=False) if is_hidden else None
    if fields["status"] in (psutil.STATUS_ZOMBIE, psutil.STATUS_DEAD):
        return None
    # A field is None if this user may not read it, or if the process has just exited.
    name, args, times = fields["name"] or "", fields["cmdline"], fields["cpu_times"]
    if args is None and _has_exited(pid):
        return None
    seconds = 0.0
    if times is not None:
        own_seconds = _read_cpu_clock(pid) or times.user + times.system
        seconds = own_seconds + times.children_user + times.children_system
    words = [name] if args is None else "\0".join(args).rstrip("\0").split("\0")  # A title is padded with nulls.
    return ProcessInfo(pid, fields["ppid"] or 0, tuple(words), seconds, is_exact=args is not None, name=name)


def working_directory(pid: int) -> Path | None:
    """Return a path that leads to the process's working directory, or None if it is unknown.

    Only the link in /proc still leads to a directory that was deleted or replaced.
    """
    try:
        path = _PROC / str(pid) / "cwd" if has_procfs() else psutil.Process(pid).cwd()
    except psutil.Error:
        return None
    return Path(path) if os.access(path, os.F_OK) else None


def memory_kib(pid: int) -> int:
    """Return a process's proportional set size, or else its resident set size. Return 0 if it cannot be read."""
    try:
        process = psutil.Process(pid)
        return int(process.memory_full_info().pss if has_procfs() else process.memory_info().rss) // 1024
    except psutil.Error:
        return 0


def adopt_orphans(*, enabled: bool) -> bool:
    """Set whether this process becomes the parent of its orphaned descendants. Return False if that is unsupported."""
    if (prctl := getattr(ctypes.CDLL(None), "prctl", None)) is None:
        return False
    return bool(prctl(_PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (enabled, 0, 0, 0))) == 0)


def set_command_line(args: Sequence[str]) -> None:
    """Change the command line that `ps` shows for this process, if possible. It is cut to the original's length."""
    with suppress(OSError, ValueError):
        # Skip the program's name, which is in parentheses and may contain spaces.
        fields = (_PROC / "self" / "stat").read_bytes().rpartition(b")")[2].split()
        start, end = map(int, fields[45:47])  # arg_start and arg_end: where the command line is in memory.
        size = end - start
        command_line = os.fsencode("\0".join(args))[: size - 1]  # Leave room for the terminating null.
        with (_PROC / "self" / "mem").open("r+b", buffering=0) as memory:
            memory.seek(start)
            memory.write(command_line.ljust(size, b"\0"))


def _has_process_table() -> bool:
    """Return whether psutil can see any process. On Linux, it cannot unless /proc is mounted."""
    return not _has_exited(os.getpid())


def _has_exited(pid: int) -> bool:
    try:
        return psutil.Process(pid).as_dict(["status"])["status"] in (psutil.STATUS_ZOMBIE, psutil.STATUS_DEAD)
    except psutil.NoSuchProcess:
        return True


def _read_cpu_clock(pid: int) -> float | None:
    """Return a process's own CPU time, which /proc rounds to 10 ms. Return None if the clock cannot be read."""
    if sys.platform != "linux":
        return None
    try:
        return time.clock_gettime(~pid << 3 | 2)  # This is the id that clock_getcpuclockid(3) returns on Linux.
    except OSError:
        return None


def _exists(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except ProcessLookupError, OverflowError:
        return False
    except PermissionError:  # It belongs to another user.
        return True
    return True
