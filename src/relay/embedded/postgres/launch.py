"""Launch the server, wait for it to recover, test a login, and stop it.

Every wait has a timeout. Relay waits for a long recovery only while the server is running and logging progress.
"""

import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from relay.embedded.account import ProgramRunner
from relay.embedded.credentials import OWNER, DatabasePasswords
from relay.embedded.errors import StartFailed, StopFailed
from relay.embedded.layout import ServerPaths
from relay.embedded.postgres.log import LogFile, LogFollower, recovery_progress
from relay.embedded.postgres.postmaster import (
    POLL_SECONDS,
    Postmaster,
    find_orphans,
    find_strays,
    pid_path,
    stop_orphans,
)
from relay.embedded.programs import PostgresPrograms
from relay.embedded.query import PsqlClient, QueryFailed
from relay.embedded.sockets import remove_stale_sockets
from relay.embedded.timing import Timing

_LOW_DISK_BYTES = 64 * 1024 * 1024
_STILL_ATTACHED = "pre-existing shared memory block"
"""Part of PostgreSQL's error when a killed server's processes still use its shared memory."""


@dataclass(frozen=True, slots=True)
class StartupProgress:
    """Callbacks that report startup progress and check whether startup was canceled."""

    report: Callable[[str], None]
    is_canceled: Callable[[], bool]

    def raise_if_canceled(self) -> None:
        if self.is_canceled():
            raise StartFailed("Startup was canceled before PostgreSQL was ready.")


def clean_up_after_crash(
    layout: ServerPaths, sockets: Path, cluster_name: str, progress: StartupProgress, timing: Timing
) -> None:
    """Stop a killed server's child processes, and remove its pid file and socket. The server must not be running.

    Raise `StartFailed` if the child processes do not exit.
    """
    if remaining := find_orphans(cluster_name):
        progress.report(f"Waiting for {len(remaining)} processes of a killed server to exit")
        if not stop_orphans(cluster_name, timing.orphans):
            raise StartFailed(
                f"Processes of a killed server did not exit: {', '.join(map(str, find_orphans(cluster_name)))}"
            )
    # A stale pid file blocks startup if another process has reused the pid. Removing the file is safe even if the old
    # server is running but invisible to this process, because PostgreSQL also detects it by its shared memory.
    pid_path(layout.cluster).unlink(missing_ok=True)
    remove_stale_sockets(sockets)


def launch(
    layout: ServerPaths,
    runner: ProgramRunner,
    clear: Callable[[], None],
    progress: StartupProgress,
    timing: Timing,
    *options: str,
) -> Postmaster:
    """Start the server and wait until it accepts queries.

    If startup fails, stop the server and raise `StartFailed`. An interrupt also stops the server. `clear` is called
    before each attempt, to remove anything that a crashed server left behind. `options` go to `postgres`.
    """
    deadline = time.monotonic() + timing.orphans
    while True:
        clear()
        try:
            return _launch_once(layout, runner, progress, timing, *options)
        except StartFailed as error:
            if _STILL_ATTACHED not in str(error) or time.monotonic() >= deadline:
                raise
        time.sleep(POLL_SECONDS * 10)


def _launch_once(
    layout: ServerPaths, runner: ProgramRunner, progress: StartupProgress, timing: Timing, *options: str
) -> Postmaster:
    log = LogFile(layout.log)
    with log.open() as output:
        since = log.size()
        try:
            child = runner.spawn("postgres", "-D", str(layout.cluster), *options, output=output)
        except (OSError, subprocess.SubprocessError) as error:
            raise StartFailed(f"Cannot start PostgreSQL as {runner.account.name}: {error}") from error
    postmaster = Postmaster(child.pid, layout.cluster, child)
    try:
        await_ready(postmaster, log, since, progress, timing)
    except BaseException:
        stop_server(postmaster, timing)
        raise
    return postmaster


def await_ready(postmaster: Postmaster, log: LogFile, since: int, progress: StartupProgress, timing: Timing) -> None:
    """Wait until the server accepts queries, and report its recovery progress.

    `since` is the byte offset from which to read the log. Raise `StartFailed` if the server exits, if startup is
    canceled, or if the `timing.silence` or `timing.recovery` timeout expires.
    """
    follower = LogFollower(log, since)
    started = last_output_at = time.monotonic()
    while True:
        was_alive = postmaster.alive()
        for line in follower.new_lines():
            last_output_at = time.monotonic()
            if (step := recovery_progress(line)) is not None:
                progress.report(f"Recovering: {step}")
        pid_file = postmaster.read_status()
        if was_alive and pid_file is not None and pid_file.ready:
            return
        if not was_alive:
            raise StartFailed(_with_tail("PostgreSQL exited during startup", log, since))
        progress.raise_if_canceled()
        now = time.monotonic()
        if now - last_output_at > timing.silence:
            raise StartFailed(_with_tail(f"PostgreSQL logged nothing for {timing.silence:.0f} s", log, since))
        if now - started > timing.recovery:
            raise StartFailed(_with_tail(f"PostgreSQL did not start within {timing.recovery:.0f} s", log, since))
        time.sleep(POLL_SECONDS)


def _with_tail(message: str, log: LogFile, since: int) -> str:
    """Add the end of the server's log to a message, and the free disk space if it is low."""
    free = shutil.disk_usage(log.path.parent).free
    low_disk = f" (only {free // 1024} KiB are free on its disk)" if free < _LOW_DISK_BYTES else ""
    return f"{message}{low_disk}. {log.path} ends with:\n{log.tail(since) or '(nothing)'}"


def check_login(
    programs: PostgresPrograms,
    sockets: Path,
    credentials: DatabasePasswords,
    credentials_file: Path,
    retry_seconds: float = 0.0,
) -> None:
    """Run a query as the database owner, and raise `StartFailed` if it fails.

    The query is retried for `retry_seconds`, because a new password takes time to reach a standby.
    """
    client = PsqlClient(programs, sockets, credentials.owner, OWNER)
    deadline = time.monotonic() + retry_seconds
    while True:
        try:
            client.query("SELECT 1")
        except QueryFailed as error:
            message = str(error)
            if time.monotonic() >= deadline:
                if "password authentication failed" in message:
                    message += (
                        f"\nIf {credentials_file} came from another database, delete it and restart Relay to "
                        "generate new passwords."
                    )
                raise StartFailed(f"PostgreSQL is running, but Relay cannot log in: {message}") from error
        else:
            return
        time.sleep(POLL_SECONDS * 10)


def stop_strays(layout: ServerPaths, report: Callable[[str], None], timing: Timing) -> None:
    """Stop servers whose data directory is gone, since any writes they accept would be lost. May raise `StopFailed`."""
    for pid in find_strays(layout.cluster):
        report(f"Stopping server process {pid}, because its directory {layout.cluster} is gone")
        abort_server(Postmaster.for_stray(pid, layout.cluster), timing)


def stop_server(postmaster: Postmaster, timing: Timing) -> None:
    """Try a fast shutdown, then an immediate one, then SIGKILL. May raise `StopFailed` or `PermissionError`."""
    _stop_with(postmaster, timing, (signal.SIGINT, timing.fast_stop))


def abort_server(postmaster: Postmaster, timing: Timing) -> None:
    """Try an immediate shutdown, then SIGKILL. May raise `StopFailed` or `PermissionError`."""
    _stop_with(postmaster, timing)


def _stop_with(postmaster: Postmaster, timing: Timing, *first_steps: tuple[signal.Signals, float]) -> None:
    steps = (*first_steps, (signal.SIGQUIT, timing.hard_stop), (signal.SIGKILL, timing.kill))
    postmaster.resume()  # A suspended process would not handle the signals.
    if not any(postmaster.signal_and_wait(signum, seconds) for signum, seconds in steps):
        raise StopFailed(f"The PostgreSQL server (process {postmaster.pid}) did not exit.")
