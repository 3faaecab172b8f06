"""Choose the operating system account that runs PostgreSQL, which cannot run as root.

If directory permissions keep that account out of the data directory, Relay does not change them. It runs the server
with a Linux capability that bypasses them instead.
"""

import os
import pwd
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from enum import Enum
from pathlib import Path
from typing import IO, assert_never

from relay.embedded.errors import NoUsableAccount, StartFailed
from relay.embedded.programs import PostgresPrograms, program_environment
from relay.portability.resources import allocator_environment

SERVICE_ACCOUNTS = ("relay", "postgres", "nobody")
"""The accounts that may run a new server when Relay runs as root, in order of preference. Relay never creates them."""

_PROBE_TIMEOUT_SECONDS = 30.0
_MAX_OUTPUT_LENGTH = 1500
_CANCEL_POLL_SECONDS = 0.1

OnOutput = Callable[[bytes], None]
"""A callback that receives all the output that a program has written so far."""


class RunMode(Enum):
    """How to run a program under the server's account.

    The `DAC_*` modes add the Linux capability of the same name, which bypasses file permission checks. Each value names
    the added capability, as error messages show it.
    """

    SAME_USER = "none, since this is the account already"
    SWITCH_USER = "none"
    DAC_READ_SEARCH = "dac_read_search"
    DAC_OVERRIDE = "dac_override"


@dataclass(frozen=True, slots=True)
class Account:
    """An operating system user. `name` is the uid if the user has no name."""

    name: str
    uid: int
    gid: int

    @property
    def has_name(self) -> bool:
        return self.name != str(self.uid)

    @property
    def is_current(self) -> bool:
        return self.uid == os.geteuid()

    @property
    def chown_ids(self) -> tuple[int, int] | None:
        """The (uid, gid) that must own the server's files, or None if that is the current user."""
        return None if self.is_current else (self.uid, self.gid)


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
    """Return the account that should run PostgreSQL: the owner of the data directory.

    If the directory does not exist yet, return the current user. A service account takes the place of root.
    Raise `NoUsableAccount` if this process cannot run PostgreSQL as the chosen account.
    """
    current = current_account()
    try:
        status = cluster.stat()
    except FileNotFoundError:
        return _account_for_new_directory(current)
    owner = _account_of(status.st_uid, status.st_gid)
    if current.uid not in (0, owner.uid):
        raise NoUsableAccount(
            f"{cluster} is owned by {owner.name}, but Relay runs as {current.name}. Run Relay as user {owner.uid}, or "
            f"first run `chown -R {current.uid} {cluster.parents[1]}`."
        )
    return service_account() if owner.uid == 0 else owner


def _account_for_new_directory(current: Account) -> Account:
    if current.uid == 0:
        return service_account()
    if not current.has_name and find_nss_wrapper() is None:
        raise NoUsableAccount(
            f"User {current.uid} has no username, and PostgreSQL's initdb requires one. Add the user to "
            "/etc/passwd, or install nss_wrapper (package libnss-wrapper)."
        )
    return current


def _account_of(uid: int, gid: int) -> Account:
    try:
        return Account(pwd.getpwuid(uid).pw_name, uid, gid)
    except KeyError:
        return Account(str(uid), uid, gid)


@dataclass(frozen=True, slots=True)
class ProgramRunner:
    """Runs PostgreSQL's programs under one account."""

    account: Account
    programs: PostgresPrograms
    mode: RunMode
    is_canceled: Callable[[], bool] = bool
    """A callback that returns True if the caller has canceled the operation. The default always returns False."""

    def command(self, program: str, *arguments: str) -> list[str]:
        """Return the command line that runs a program under the account."""
        plain = [self.programs.path(program), *arguments]
        match self.mode:
            case RunMode.SAME_USER | RunMode.SWITCH_USER:
                return plain
            case RunMode.DAC_READ_SEARCH | RunMode.DAC_OVERRIDE:
                return [*_with_capability(self.account, self.mode.value), *plain]
        assert_never(self.mode)

    def spawn(
        self,
        program: str,
        *arguments: str,
        stdin: int = subprocess.DEVNULL,
        output: IO[bytes] | int = subprocess.PIPE,
        extra_environment: Mapping[str, str] | None = None,
    ) -> subprocess.Popen[bytes]:
        """Start a program in its own session, so that it does not receive Ctrl-C. May raise `OSError`."""
        switch_user = self.mode is RunMode.SWITCH_USER
        return subprocess.Popen(
            self.command(program, *arguments),
            stdin=stdin,
            stdout=output,
            stderr=subprocess.STDOUT,
            cwd="/",
            env=program_environment(**allocator_environment(), **(extra_environment or {})),
            umask=0o077,
            start_new_session=True,
            user=self.account.uid if switch_user else None,
            group=self.account.gid if switch_user else None,
            extra_groups=[] if switch_user else None,
        )

    def run(
        self,
        program: str,
        *arguments: str,
        text: str = "",
        timeout: float,
        extra_environment: Mapping[str, str] | None = None,
        on_output: OnOutput | None = None,
    ) -> str:
        """Run a program with `text` as its input and return its output.

        `on_output` periodically receives the output so far. Raise `StartFailed` if the program fails, times out or is
        canceled. The program is killed on timeout or cancellation.
        """
        environment = dict(extra_environment or {})
        with ExitStack() as stack:
            try:
                if not self.account.has_name:
                    environment |= stack.enter_context(temporary_username(self.account.uid, self.account.gid))
                process = self.spawn(program, *arguments, stdin=subprocess.PIPE, extra_environment=environment)
            except (OSError, subprocess.SubprocessError) as error:
                raise StartFailed(f"Cannot start {program} as {self.account.name}: {error}") from error
            stack.enter_context(process)
            try:
                output = self._read_output(process, program, text, timeout, on_output).decode(errors="replace")
            finally:
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGKILL)
        if process.returncode != 0:
            raise StartFailed(
                f"{program} failed with status {process.returncode}:\n{output[-_MAX_OUTPUT_LENGTH:].strip()}"
            )
        return output

    def _read_output(
        self, process: subprocess.Popen[bytes], program: str, text: str, timeout: float, on_output: OnOutput | None
    ) -> bytes:
        deadline = time.monotonic() + timeout
        pending_input: bytes | None = text.encode()
        while True:
            try:
                return process.communicate(pending_input, timeout=min(_CANCEL_POLL_SECONDS, timeout))[0]
            except subprocess.TimeoutExpired as error:
                pending_input = None  # `communicate` keeps the input from the first call.
                if on_output is not None:
                    on_output(error.output or b"")
                if self.is_canceled():
                    raise StartFailed(f"{program} was canceled.") from error
                if time.monotonic() >= deadline:
                    raise StartFailed(f"{program} timed out after {timeout:.0f} s.") from error


def _with_capability(account: Account, capability: str) -> list[str]:
    """Return a command prefix that runs a program as `account` with one Linux capability."""
    return [
        shutil.which("setpriv") or "setpriv",
        f"--reuid={account.uid}",
        f"--regid={account.gid}",
        "--clear-groups",
        "--no-new-privs",
        # PostgreSQL finds its executables with access(2), which otherwise ignores a non-root user's capabilities.
        "--securebits=+no_setuid_fixup",
        f"--inh-caps=+{capability}",
        f"--ambient-caps=+{capability}",
        "--",
    ]


def find_runner(account: Account, programs: PostgresPrograms, probe: Path) -> ProgramRunner:
    """Return a runner with the fewest privileges that let `account` run PostgreSQL.

    Each `RunMode` is tested by reading the empty `postgresql.conf` in `probe`, a directory that the account owns. If no
    mode works, raise `NoUsableAccount`.
    """
    if account.is_current:
        return ProgramRunner(account, programs, RunMode.SAME_USER)
    errors = []
    # Try each mode, least privileged first, because permission bits alone do not show what ACLs allow.
    for mode in (RunMode.SWITCH_USER, RunMode.DAC_READ_SEARCH, RunMode.DAC_OVERRIDE):
        runner = ProgramRunner(account, programs, mode)
        try:
            runner.run("postgres", "-D", str(probe), "-C", "port", timeout=_PROBE_TIMEOUT_SECONDS)
        except StartFailed as error:
            errors.append(f"With capability {mode.value}: {error}")
        else:
            return runner
    raise NoUsableAccount(_access_error_message(account, programs, probe) + "\n" + "\n".join(errors))


def _access_error_message(account: Account, programs: PostgresPrograms, probe: Path) -> str:
    blocked = blocking_directory(probe, account) or blocking_directory(programs.directory / "postgres", account)
    if blocked is None:
        return f"PostgreSQL cannot run as root, and running it as {account.name} failed:"
    return (
        f"PostgreSQL cannot run as root, and its account {account.name} cannot enter {blocked}. Relay does not "
        f"change permissions there. Put Relay and its data directory where {account.name} can reach them (such "
        "as /opt and /var/lib), run Relay as a non-root user, or grant this process the capabilities "
        "DAC_READ_SEARCH and SETPCAP and install setpriv (package util-linux)."
    )


def blocking_directory(path: Path, account: Account) -> Path | None:
    """Return the topmost parent directory of `path` that the account cannot enter, or None. May raise `OSError`."""
    return next(
        (directory for directory in reversed(path.parents) if not can_traverse(directory.stat(), account)), None
    )


def can_traverse(directory: os.stat_result, account: Account) -> bool:
    """Return whether the directory's permission bits let the account enter it."""
    if directory.st_uid == account.uid:
        bit = 0o100
    elif directory.st_gid == account.gid:
        bit = 0o010
    else:
        bit = 0o001
    return bool(directory.st_mode & bit)


# In containers, a user ID often has no name, and `initdb` then exits. This library makes it read another passwd file.
_LIBRARIES = ("lib/*-linux-*/libnss_wrapper.so", "lib*/libnss_wrapper.so")


def find_nss_wrapper() -> Path | None:
    return next((path for pattern in _LIBRARIES for path in Path("/usr").glob(pattern)), None)


@contextmanager
def temporary_username(uid: int, gid: int) -> Iterator[dict[str, str]]:
    """Yield the environment variables that name the user, or none if the library is missing. May raise `OSError`."""
    if (library := find_nss_wrapper()) is None:
        yield {}
        return
    with tempfile.NamedTemporaryFile("w", prefix="relay-passwd-") as passwd:
        passwd.write(f"relay:x:{uid}:{gid}::/:/bin/false\n")
        passwd.flush()
        os.fchmod(passwd.fileno(), 0o644)
        yield {"LD_PRELOAD": str(library), "NSS_WRAPPER_PASSWD": passwd.name, "NSS_WRAPPER_GROUP": "/etc/group"}
