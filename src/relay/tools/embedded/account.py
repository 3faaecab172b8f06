"""Choose the account that runs PostgreSQL, which cannot run as root.

Relay never changes the permissions of existing directories. If the account cannot reach the data directory, the server
gets the weakest Linux capability that works. Relay finds it by trial, because mode bits do not reflect ACLs.
"""

from __future__ import annotations

import os
import pwd
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from enum import Enum
from pathlib import Path
from typing import IO, assert_never

from relay.tools.embedded.errors import NoUsableAccount, StartFailed
from relay.tools.embedded.programs import Programs, environment

SERVICE_ACCOUNTS = ("relay", "postgres", "nobody")
"""The accounts that root may use for a new server, in order of preference. Relay never creates one."""

_PROBE_LIMIT = 30.0
_OUTPUT_SHOWN = 1500
_LOOK_SECONDS = 0.1
"""How often to check for cancellation while a program runs."""

Heard = Callable[[bytes], None]
"""Receives all of a program's output so far."""


class Way(Enum):
    """How a program is run under the server's account. The last two values are Linux capability names."""

    AS_WE_ARE = "none, since this is the account already"
    PLAINLY = "none"
    READING_ANYWHERE = "dac_read_search"
    ACCESS_ANYWHERE = "dac_override"


@dataclass(frozen=True, slots=True)
class Account:
    """An operating system user. `name` is the uid if the user has no name."""

    name: str
    uid: int
    gid: int

    @property
    def is_us(self) -> bool:
        """Whether this process runs as this account."""
        return self.uid == os.geteuid()

    @property
    def gift(self) -> tuple[int, int] | None:
        """The (uid, gid) that must own the server's files, or None if that is the current user."""
        return None if self.is_us else (self.uid, self.gid)


def current_account() -> Account:
    return _account_of(os.geteuid(), os.getegid())


def service_account() -> Account:
    """Return the first of `SERVICE_ACCOUNTS` that exists, or raise `NoUsableAccount`."""
    for name in SERVICE_ACCOUNTS:
        try:
            entry = pwd.getpwnam(name)
        except KeyError:
            continue
        if entry.pw_uid != 0:
            return Account(name, entry.pw_uid, entry.pw_gid)
    raise NoUsableAccount(
        f"PostgreSQL cannot run as root, and none of the accounts {', '.join(SERVICE_ACCOUNTS)} exists. Create "
        "one of them, or run Relay as a non-root user."
    )


def account_for(cluster: Path) -> Account:
    """Return the data directory's owner. For a new directory, return the current user, or a service account for root.

    Raise `NoUsableAccount` if this process cannot run PostgreSQL as that account.
    """
    ours = current_account()
    try:
        status = cluster.stat()
    except FileNotFoundError:
        return _account_for_a_new_folder(ours)
    owner = _account_of(status.st_uid, status.st_gid)
    if owner.uid == 0:
        raise NoUsableAccount(
            f"{cluster} is owned by root, and PostgreSQL cannot run as root. Use `chown -R` to give it to "
            f"another account, such as {SERVICE_ACCOUNTS[-1]}."
        )
    if ours.uid not in (0, owner.uid):
        raise NoUsableAccount(f"{cluster} is owned by {owner.name}. Run Relay as {owner.name}, not as {ours.name}.")
    return owner


def _account_for_a_new_folder(ours: Account) -> Account:
    if ours.uid == 0:
        return service_account()
    if ours.name == str(ours.uid):
        raise NoUsableAccount(
            f"User {ours.uid} has no name, which PostgreSQL's initdb requires. Add it to /etc/passwd, or run "
            "Relay as a named user."
        )
    return ours


def _account_of(uid: int, gid: int) -> Account:
    try:
        return Account(pwd.getpwuid(uid).pw_name, uid, gid)
    except KeyError:
        return Account(str(uid), uid, gid)


@dataclass(frozen=True, slots=True)
class Runner:
    """Runs PostgreSQL's programs under one account."""

    account: Account
    programs: Programs
    way: Way
    given_up: Callable[[], bool] = bool
    """Returns true when the caller has canceled. The default never does."""

    def command(self, program: str, *arguments: str) -> list[str]:
        """Return the command line that runs a program under the account."""
        plain = [self.programs.path(program), *arguments]
        match self.way:
            case Way.AS_WE_ARE | Way.PLAINLY:
                return plain
            case Way.READING_ANYWHERE | Way.ACCESS_ANYWHERE:
                return [*_with_capability(self.account, self.way.value), *plain]
        assert_never(self.way)

    def spawn(
        self,
        program: str,
        *arguments: str,
        stdin: int = subprocess.DEVNULL,
        output: IO[bytes] | int = subprocess.PIPE,
        more_environment: Mapping[str, str] | None = None,
    ) -> subprocess.Popen[bytes]:
        """Start a program in its own session, so that it does not receive Ctrl-C. May raise `OSError`."""
        plainly = self.way is Way.PLAINLY
        return subprocess.Popen(
            self.command(program, *arguments),
            stdin=stdin,
            stdout=output,
            stderr=subprocess.STDOUT,
            cwd="/",
            env=environment(**(more_environment or {})),
            umask=0o077,
            start_new_session=True,
            user=self.account.uid if plainly else None,
            group=self.account.gid if plainly else None,
            extra_groups=[] if plainly else None,
        )

    def run(
        self,
        program: str,
        *arguments: str,
        text: str = "",
        seconds: float,
        more_environment: Mapping[str, str] | None = None,
        heard: Heard | None = None,
    ) -> str:
        """Run a program with `text` as its input and return its output. `on_output` is called periodically.

        Raise `StartFailed` if the program fails, times out or is canceled. In the last two cases it is killed.
        """
        try:
            process = self.spawn(program, *arguments, stdin=subprocess.PIPE, more_environment=more_environment)
        except (OSError, subprocess.SubprocessError) as fault:
            raise StartFailed(f"Cannot start {program} as {self.account.name}: {fault}") from fault
        with process:
            try:
                output = self._output_of(process, program, text, seconds, heard).decode(errors="replace")
            finally:
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGKILL)
        if process.returncode != 0:
            raise StartFailed(f"{program} failed with status {process.returncode}:\n{output[-_OUTPUT_SHOWN:].strip()}")
        return output

    def _output_of(
        self, process: subprocess.Popen[bytes], program: str, text: str, seconds: float, heard: Heard | None
    ) -> bytes:
        ends = time.monotonic() + seconds
        given: bytes | None = text.encode()
        while True:
            try:
                return process.communicate(given, timeout=min(_LOOK_SECONDS, seconds))[0]
            except subprocess.TimeoutExpired as fault:
                given = None  # `communicate` keeps the input from the first call.
                if heard is not None:
                    heard(fault.output or b"")
                if self.given_up():
                    raise StartFailed(f"{program} was canceled.") from fault
                if time.monotonic() >= ends:
                    raise StartFailed(f"{program} timed out after {seconds:.0f} s.") from fault


def _with_capability(account: Account, capability: str) -> list[str]:
    """Return a command prefix that switches to `account` and permanently keeps one capability.

    PostgreSQL locates its programs with access(2), which ignores a non-root user's capabilities unless the secure bit
    `no_setuid_fixup` is set.
    """
    return [
        shutil.which("setpriv") or "setpriv",
        f"--reuid={account.uid}",
        f"--regid={account.gid}",
        "--clear-groups",
        "--no-new-privs",
        "--securebits=+no_setuid_fixup",
        f"--inh-caps=+{capability}",
        f"--ambient-caps=+{capability}",
        "--",
    ]


def find_runner(account: Account, programs: Programs, probe: Path) -> Runner:
    """Find the least privileged mode in which the account can run PostgreSQL and read `probe`.

    `probe` is a directory that the account owns, containing an empty `postgresql.conf`. If no mode works, raise
    `NoUsableAccount` naming the inaccessible directory.
    """
    if account.is_us:
        return Runner(account, programs, Way.AS_WE_ARE)
    troubles = []
    for way in (Way.PLAINLY, Way.READING_ANYWHERE, Way.ACCESS_ANYWHERE):
        runner = Runner(account, programs, way)
        try:
            runner.run("postgres", "-D", str(probe), "-C", "port", seconds=_PROBE_LIMIT)
        except StartFailed as trouble:
            troubles.append(f"With capability {way.value}: {trouble}")
        else:
            return runner
    raise NoUsableAccount(_in_the_way(account, programs, probe) + "\n" + "\n".join(troubles))


def _in_the_way(account: Account, programs: Programs, probe: Path) -> str:
    closed = closed_folder(probe, account) or closed_folder(programs.folder / "postgres", account)
    if closed is None:
        return f"PostgreSQL cannot run as root, and running it as {account.name} failed:"
    return (
        f"PostgreSQL cannot run as root, and its account {account.name} cannot enter {closed}. Relay does not "
        f"change permissions there. Put Relay and its data directory where {account.name} can reach them (such "
        "as /opt and /var/lib), run Relay as a non-root user, or grant this process the capabilities "
        "DAC_READ_SEARCH and SETPCAP and install setpriv (package util-linux)."
    )


def closed_folder(path: Path, account: Account) -> Path | None:
    """Return the outermost ancestor of `path` whose mode bits block the account, if any. May raise `OSError`."""
    return next((folder for folder in reversed(path.parents) if not lets_through(folder.stat(), account)), None)


def lets_through(folder: os.stat_result, account: Account) -> bool:
    """Return whether the account has execute permission. Only the most specific of user, group and other applies."""
    if folder.st_uid == account.uid:
        bit = 0o100
    elif folder.st_gid == account.gid:
        bit = 0o010
    else:
        bit = 0o001
    return bool(folder.st_mode & bit)
