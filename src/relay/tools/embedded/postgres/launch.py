"""Launch the server, wait for it to recover, test a login, and stop it.

Every wait has a timeout. A long recovery is awaited only while the server is alive and logging progress.
"""

from __future__ import annotations

import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from relay.tools.embedded.account import Runner
from relay.tools.embedded.credentials import Credentials
from relay.tools.embedded.errors import StartFailed, StopFailed
from relay.tools.embedded.layout import Layout
from relay.tools.embedded.postgres.log import Follower, LogFile, progress_in
from relay.tools.embedded.postgres.postmaster import POLL_SECONDS, Postmaster, end_orphans, orphans, pid_path, strays
from relay.tools.embedded.programs import Programs
from relay.tools.embedded.query import NoAnswer, owners_line
from relay.tools.embedded.sockets import remove_stale_sockets
from relay.tools.embedded.timing import Timing

_SCARCE_BYTES = 64 * 1024 * 1024
_STILL_ATTACHED = "pre-existing shared memory block"


@dataclass(frozen=True, slots=True)
class Waiting:
    """The caller's hooks for receiving progress messages and canceling a start."""

    report: Callable[[str], None]
    given_up: Callable[[], bool]

    def check(self) -> None:
        """Raise `StartFailed` if the start was canceled."""
        if self.given_up():
            raise StartFailed("The start was canceled before PostgreSQL was ready.")


def clear_remains(layout: Layout, sockets: Path, cluster_name: str, waiting: Waiting, timing: Timing) -> None:
    """Remove a killed server's child processes, pid file and socket. The server must not be running.

    PostgreSQL does not start if another process has reused the pid. If the server is alive but hidden from this
    process, its shared memory still prevents a second one from starting. Raise `StartFailed` if the children do not
    exit.
    """
    if left := orphans(cluster_name):
        waiting.report(f"Waiting for {len(left)} processes of a killed server to exit")
        if not end_orphans(cluster_name, timing.orphans):
            raise StartFailed(
                f"Processes of a killed server did not exit: {', '.join(map(str, orphans(cluster_name)))}"
            )
    pid_path(layout.cluster).unlink(missing_ok=True)
    remove_stale_sockets(sockets)


def launch(layout: Layout, runner: Runner, clear: Callable[[], None], waiting: Waiting, timing: Timing) -> Postmaster:
    """Start the server and wait until it accepts queries. `clear` is called before each attempt.

    If this raises `StartFailed` or is interrupted, the server is stopped again.
    """
    deadline = time.monotonic() + timing.orphans
    while True:
        clear()
        try:
            return _launch_once(layout, runner, waiting, timing)
        except StartFailed as fault:
            if _STILL_ATTACHED not in str(fault) or time.monotonic() >= deadline:
                raise
        time.sleep(POLL_SECONDS * 10)  # The killed server's shared memory is still attached.


def _launch_once(layout: Layout, runner: Runner, waiting: Waiting, timing: Timing) -> Postmaster:
    log = LogFile(layout.log)
    with log.open() as output:
        since = log.size()
        try:
            child = runner.spawn("postgres", "-D", str(layout.cluster), output=output)
        except (OSError, subprocess.SubprocessError) as fault:
            raise StartFailed(f"Cannot start PostgreSQL as {runner.account.name}: {fault}") from fault
    postmaster = Postmaster(child.pid, layout.cluster, child)
    try:
        await_ready(postmaster, log, since, waiting, timing)
    except BaseException:
        end(postmaster, timing)
        raise
    return postmaster


def await_ready(postmaster: Postmaster, log: LogFile, since: int, waiting: Waiting, timing: Timing) -> None:
    """Wait until the server accepts queries, and report its recovery progress.

    `since` is the log's size when the server started. Raise `StartFailed` if the server exits, logs nothing for
    `timing.silence` or exceeds `timing.recovery`, or if the start is canceled.
    """
    follower = Follower(log, since)
    began = heard = time.monotonic()
    while True:
        lived = postmaster.alive()
        for line in follower.news():
            heard = time.monotonic()
            if (progress := progress_in(line)) is not None:
                waiting.report(f"Recovering: {progress}")
        said = postmaster.said()
        if lived and said is not None and said.ready:
            return
        if not lived:
            raise StartFailed(_with_tail("PostgreSQL exited during startup", log, since))
        waiting.check()
        now = time.monotonic()
        if now - heard > timing.silence:
            raise StartFailed(_with_tail(f"PostgreSQL logged nothing for {timing.silence:.0f} s", log, since))
        if now - began > timing.recovery:
            raise StartFailed(_with_tail(f"PostgreSQL did not start within {timing.recovery:.0f} s", log, since))
        time.sleep(POLL_SECONDS)


def _with_tail(trouble: str, log: LogFile, since: int) -> str:
    free = shutil.disk_usage(log.path.parent).free
    scarce = f" (only {free // 1024} KiB are free on its disk)" if free < _SCARCE_BYTES else ""
    return f"{trouble}{scarce}. {log.path} ends with:\n{log.tail(since) or '(nothing)'}"


def prove(programs: Programs, sockets: Path, credentials: Credentials, kept_in: Path, patience: float = 0.0) -> None:
    """Run a query as the database owner, and raise `StartFailed` if it fails.

    The query is retried for `retry_seconds`, because a new password takes time to reach a standby.
    """
    line = owners_line(programs, sockets, credentials)
    deadline = time.monotonic() + patience
    while True:
        try:
            line.ask("SELECT 1")
        except NoAnswer as fault:
            told = str(fault)
            if time.monotonic() >= deadline:
                if "password authentication failed" in told:
                    told += f"\nIf {kept_in} came from another database, delete it. The next start sets new passwords."
                raise StartFailed(f"PostgreSQL is running, but Relay cannot log in: {told}") from fault
        else:
            return
        time.sleep(POLL_SECONDS * 10)


def end_strays(layout: Layout, report: Callable[[str], None], timing: Timing) -> None:
    """Stop servers whose data directory is gone, since any writes they accept would be lost. May raise `StopFailed`."""
    for pid in strays(layout.cluster):
        report(f"Stopping server process {pid}, because its directory {layout.cluster} is gone")
        abort(Postmaster.without_folder(pid, layout.cluster), timing)


def end(postmaster: Postmaster, timing: Timing) -> None:
    """Try a fast shutdown, then an immediate one, then SIGKILL. May raise `StopFailed` or `PermissionError`."""
    _end(postmaster, ((signal.SIGINT, timing.fast_stop), *_hard(timing)))


def abort(postmaster: Postmaster, timing: Timing) -> None:
    """Try an immediate shutdown, then SIGKILL. May raise `StopFailed` or `PermissionError`."""
    _end(postmaster, _hard(timing))


def _hard(timing: Timing) -> tuple[tuple[signal.Signals, float], ...]:
    return ((signal.SIGQUIT, timing.hard_stop), (signal.SIGKILL, timing.kill))


def _end(postmaster: Postmaster, ways: tuple[tuple[signal.Signals, float], ...]) -> None:
    postmaster.go_on()  # A suspended process would not handle the signals.
    if not any(postmaster.end(how, seconds) for how, seconds in ways):
        raise StopFailed(f"The PostgreSQL server (process {postmaster.pid}) did not exit.")
