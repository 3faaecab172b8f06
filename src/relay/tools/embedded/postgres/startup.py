"""The steps that start one embedded server.

Startup creates the directories, takes the lock, prepares the data directory and the settings, launches the server and
tests a login. A failed start stops any process that it launched.
"""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from relay.tools.embedded.account import Account, Runner, Way, account_for, find_runner
from relay.tools.embedded.credentials import PORT, Credentials, read_credentials, write_credentials
from relay.tools.embedded.errors import DataFolderRefused, NoUsableAccount
from relay.tools.embedded.files import place, read_or_none
from relay.tools.embedded.layout import Layout
from relay.tools.embedded.lock import Lock
from relay.tools.embedded.postgres import data_directory as cluster
from relay.tools.embedded.postgres.configuration import (
    ACCESS,
    ACCESS_FILE,
    SETTINGS_FILE,
    Place,
    settings_text,
    usable_memory,
)
from relay.tools.embedded.postgres.launch import Waiting, await_ready, clear_remains, end, end_strays, launch, prove
from relay.tools.embedded.postgres.log import LogFile, Trimmer
from relay.tools.embedded.postgres.postmaster import Postmaster
from relay.tools.embedded.programs import Programs, find_programs
from relay.tools.embedded.query import Line, superusers_line
from relay.tools.embedded.replication.base_backup import copy_server
from relay.tools.embedded.replication.configuration import (
    PASSWORD_FILE,
    STANDBY_FILE,
    Group,
    is_standby,
    password_text,
    replication_settings,
)
from relay.tools.embedded.sockets import choose_sockets, prepare_sockets
from relay.tools.embedded.timing import Timing

CATCH_UP_SECONDS = 15.0
"""How long to wait for new passwords to replicate to a standby."""


@dataclass(frozen=True, slots=True)
class Wish:
    """The configuration of a server. `settings` override Relay's defaults. `group` is None without replication."""

    layout: Layout
    connections: int
    settings: Mapping[str, str]
    group: Group | None
    timing: Timing


@dataclass(frozen=True, slots=True)
class Running:
    """The resources held while a server runs."""

    lock: Lock
    postmaster: Postmaster
    trimmer: Trimmer
    sockets: Path
    credentials: Credentials
    programs: Programs

    def line(self) -> Line:
        """Return a superuser client for the server."""
        return superusers_line(self.programs, self.sockets, self.credentials)


@dataclass(frozen=True, slots=True)
class Model:
    """The running server that a new standby is copied from."""

    cluster: Path
    running: Running


class Start:
    """One attempt to start a server. Each step registers its cleanup on `undo`, in case a later step fails."""

    def __init__(self, wish: Wish, waiting: Waiting, undo: contextlib.ExitStack) -> None:
        self._wish = wish
        self._layout = wish.layout
        self._timing = wish.timing
        self._waiting = waiting
        self._report = waiting.report
        self._undo = undo
        self._programs = find_programs()

    def run(self, model: Model | None, *, anew: bool) -> Running:
        """Start the server. May raise `EmbeddedFault` or `OSError`.

        If the data directory is missing or `rebuild` is set, it is copied from `source`, or else initialized.
        """
        there = not anew and cluster.exists(self._layout.cluster, self._programs.major)
        # Validate the directory and the account before creating anything.
        account = self._account()
        self._layout.make_folders(passable=not account.is_us)
        lock = Lock(self._layout.lock)
        self._undo.callback(lock.release)
        self._remove_leftovers()
        runner = self._runner(account)
        sockets = prepare_sockets(self._layout, account)
        if there:
            credentials = self._known_credentials(runner, sockets)
        else:
            end_strays(self._layout, self._report, self._timing)
            credentials = self._create(runner, sockets) if model is None else self._copy(model, runner, sockets)
        self._waiting.check()
        postmaster = self._take_over(sockets, credentials) or self._launch(runner, sockets, credentials)
        patience = CATCH_UP_SECONDS if is_standby(self._layout.cluster) else 0.0
        prove(self._programs, sockets, credentials, self._layout.credentials, patience)
        self._report(f"PostgreSQL {self._programs.version} is ready in {self._layout.cluster}")
        return Running(lock, postmaster, Trimmer(LogFile(self._layout.log)), sockets, credentials, self._programs)

    def _account(self) -> Account:
        """Return the owner of the data directory or, if it does not exist yet, of another replica's."""
        names = self._wish.group.others(self._layout.replica) if self._wish.group is not None else ()
        folders = [self._layout.cluster, *(Layout(self._layout.data_dir, name).cluster for name in names)]
        return account_for(next((folder for folder in folders if folder.exists()), self._layout.cluster))

    def _remove_leftovers(self) -> None:
        """Remove staging directories left by interrupted starts."""
        for path in self._layout.home.glob(f"{self._layout.scratch_prefix}*"):
            self._report(f"Removing {path.name}, left by an interrupted start")
            try:
                shutil.rmtree(path)
            except OSError as fault:  # Its initdb may still be running. A later start removes it.
                self._report(f"Cannot remove {path.name} yet: {fault.strerror}")

    def _runner(self, account: Account) -> Runner:
        """Find a way to run programs under the account, by having `postgres` read a test configuration."""
        try:
            probe = cluster.scratch_folder(self._layout, account)
            place(probe / "postgresql.conf", "", owner=account.gift)
        except OSError as fault:
            if account.is_us:
                raise
            raise NoUsableAccount(
                f"This root user cannot create and read files owned by {account.name} ({fault.strerror}). Run "
                "Relay as a non-root user, or grant it the capabilities CHOWN, DAC_OVERRIDE, SETUID, SETGID "
                "and KILL."
            ) from fault
        try:
            runner = find_runner(account, self._programs, probe)
        finally:
            shutil.rmtree(probe)
        if runner.way is not Way.AS_WE_ARE:
            more = "" if runner.way is Way.PLAINLY else f" with the capability {runner.way.value}"
            self._report(f"PostgreSQL cannot run as root, so it runs as {account.name}{more}")
        return replace(runner, given_up=self._waiting.given_up)

    def _create(self, runner: Runner, sockets: Path) -> Credentials:
        """Initialize a data directory. The passwords are saved first, so that a crash cannot lose them."""
        self._report(f"Creating a database in {self._layout.cluster}")
        credentials = read_credentials(self._layout.credentials) or Credentials.new()
        write_credentials(self._layout.credentials, credentials)
        folder = self._half_made(runner)
        cluster.initialise(folder, runner, self._timing.initdb)
        self._write_settings(folder, runner, sockets, credentials)
        cluster.create_roles(folder, runner, credentials, self._timing.initdb)
        cluster.publish(folder, self._layout)
        return credentials

    def _copy(self, model: Model, runner: Runner, sockets: Path) -> Credentials:
        """Create a standby's data directory. An existing one is replaced only when the copy is complete."""
        self._report(f"Copying {model.cluster} to {self._layout.cluster}")
        folder = self._half_made(runner)
        copy_server(model.running.line(), model.cluster, folder, self._layout.replica, runner, self._report)
        credentials = model.running.credentials
        self._write_settings(folder, runner, sockets, credentials)
        place(folder / STANDBY_FILE, "", owner=runner.account.gift)
        if self._layout.cluster.exists():
            self._clear_remains(sockets)
            cluster.discard(self._layout)
        cluster.publish(folder, self._layout)
        return credentials

    def _half_made(self, runner: Runner) -> Path:
        folder = cluster.scratch_folder(self._layout, runner.account)
        self._undo.callback(shutil.rmtree, folder, ignore_errors=True)  # This is a no-op once it is renamed.
        return folder

    def _known_credentials(self, runner: Runner, sockets: Path) -> Credentials:
        """Return the stored passwords. If their file is missing, stop the server and set new ones."""
        if (known := read_credentials(self._layout.credentials)) is not None:
            return known
        if is_standby(self._layout.cluster):
            raise DataFolderRefused(
                f"{self._layout.credentials} is missing, and passwords cannot be reset on a standby. Restore "
                "the file from a backup."
            )
        self._report(f"{self._layout.credentials} is missing. Setting new passwords")
        if (running := Postmaster.running(self._layout.cluster)) is not None:
            end(running, self._timing)
        self._clear_remains(sockets)
        credentials = Credentials.new()
        cluster.set_passwords(self._layout.cluster, runner, credentials, self._timing.recovery)
        write_credentials(self._layout.credentials, credentials)
        return credentials

    def _take_over(self, sockets: Path, credentials: Credentials) -> Postmaster | None:
        """Adopt a server that a killed Relay left running. Return None if there is none or it needs a restart."""
        running = Postmaster.running(self._layout.cluster)
        if running is None:
            return None
        said = running.said()
        changed = self._changed_settings(self._layout.cluster, sockets, credentials)
        if said is not None and said.status != "stopping" and not changed:
            self._report(f"Taking over the running server (process {running.pid})")
            log = LogFile(self._layout.log)
            await_ready(running, log, log.size(), self._waiting, self._timing)
            return running
        self._report(f"Stopping the server that was left running (process {running.pid})")
        end(running, self._timing)
        return None

    def _launch(self, runner: Runner, sockets: Path, credentials: Credentials) -> Postmaster:
        self._write_settings(self._layout.cluster, runner, sockets, credentials)
        self._report(f"Starting PostgreSQL {self._programs.version} in {self._layout.cluster}")
        postmaster = launch(self._layout, runner, lambda: self._clear_remains(sockets), self._waiting, self._timing)
        self._undo.callback(end, postmaster, self._timing)
        return postmaster

    def _clear_remains(self, sockets: Path) -> None:
        clear_remains(self._layout, sockets, self._cluster_name(self._layout.cluster), self._waiting, self._timing)

    def _cluster_name(self, folder: Path) -> str:
        """Return a name based on the directory's inode number, which survives a rename and differs in a copy."""
        return f"relay-{self._layout.replica}-{folder.stat().st_ino:x}"

    def _files_of(self, folder: Path, sockets: Path, credentials: Credentials) -> Mapping[str, str]:
        group = self._wish.group
        facts = Place(
            version=self._programs.version,
            built_with=self._programs.built_with,
            memory=usable_memory() // (len(group.names) if group is not None else 1),
            sockets=sockets,
            port=PORT,
            cluster_name=self._cluster_name(folder),
            connections=self._wish.connections,
        )
        if group is None:
            return {SETTINGS_FILE: settings_text(facts, self._wish.settings), ACCESS_FILE: ACCESS}
        name, account = self._layout.replica, self._account()
        others = {other: choose_sockets(Layout(self._layout.data_dir, other), account) for other in group.others(name)}
        replication = replication_settings(group, name, others)
        return {
            SETTINGS_FILE: settings_text(facts, self._wish.settings, replication),
            ACCESS_FILE: ACCESS,
            PASSWORD_FILE: password_text(credentials),
        }

    def _changed_settings(self, folder: Path, sockets: Path, credentials: Credentials) -> Mapping[str, str]:
        """Return the desired text of each configuration file that is out of date."""
        wanted = self._files_of(folder, sockets, credentials)
        return {name: text for name, text in wanted.items() if read_or_none(folder / name) != text}

    def _write_settings(self, folder: Path, runner: Runner, sockets: Path, credentials: Credentials) -> None:
        for name, text in self._changed_settings(folder, sockets, credentials).items():
            place(folder / name, text, owner=runner.account.gift)
