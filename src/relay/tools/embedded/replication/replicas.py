"""Start, stop and supervise one or three embedded servers as a single database.

One Relay process supervises all servers, so no consensus is needed. A data directory is replaced only by a complete
copy of a running primary. A standby is promoted only if the old primary's directory is gone, its process has exited,
and no other standby is further ahead.
"""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable
from pathlib import Path

from relay.tools.embedded.account import account_for
from relay.tools.embedded.errors import DataFolderRefused, EmbeddedFault, StartFailed
from relay.tools.embedded.layout import Layout, told_in_words
from relay.tools.embedded.lock import Lock
from relay.tools.embedded.postgres import data_directory
from relay.tools.embedded.postgres.configuration import CONNECTIONS
from relay.tools.embedded.postgres.control_file import connections_of
from relay.tools.embedded.postgres.launch import Waiting, end_strays
from relay.tools.embedded.programs import Programs, find_programs
from relay.tools.embedded.query import NoAnswer
from relay.tools.embedded.replication.configuration import REPLICAS, Group, is_standby
from relay.tools.embedded.replication.monitor import Follower, Patience, Remedy, followers, make_slots, position
from relay.tools.embedded.replication.promotion import final_positions, furthest, promote
from relay.tools.embedded.replication.roles import Standing, caught_up, check_alone, check_promotable, is_gone, look_at
from relay.tools.embedded.server import EmbeddedServer, silently
from relay.tools.embedded.timing import DEFAULT_TIMING, Timing

STREAM_SECONDS = 15.0
"""How long startup waits for the standbys to stream before continuing without them."""

_LOOK_SECONDS = 0.1


class EmbeddedReplicas:
    """`count` servers (1 or 3) in `DIR/pg`, of which `quorum` must have each commit.

    `connections` sets `max_connections`. Nothing happens until `start` is called. This class is not thread-safe.
    """

    def __init__(
        self,
        data_dir: Path,
        count: int = 1,
        *,
        quorum: int = 1,
        connections: int = CONNECTIONS,
        timing: Timing = DEFAULT_TIMING,
    ) -> None:
        self._data_dir = data_dir
        self._layout = Layout(data_dir)
        self._names = REPLICAS[:count]
        self._group = Group(self._names, quorum) if count > 1 else None
        self._connections = connections
        self._timing = timing
        self._programs: Programs | None = None
        self._lock: Lock | None = None
        self._servers: dict[str, EmbeddedServer] = {}
        self._patience = {name: Patience(timing.standstill) for name in self._names}
        self._watch_at = 0.0

    @property
    def pids(self) -> tuple[int, ...]:
        """The process ids of the started servers, ordered by name."""
        return tuple(self._servers[name].pid for name in self._names if name in self._servers)

    def superuser_dsn(self, name: str) -> str:
        """Return a server's superuser URL, for tests and repairs. Raise `EmbeddedFault` if it is not started."""
        return self._server(name).superuser_dsn

    def start(self, on_progress: Callable[[str], None] = silently, *, give_up: threading.Event | None = None) -> None:
        """Start all servers and return when the primary accepts writes.

        Set `cancel` from another thread to abort. A standby that fails to start is reported and left to `repair`. If
        this raises `EmbeddedFault`, no server is running.
        """
        waiting = _waiting(_once_each(on_progress), give_up)
        with told_in_words(self._layout), contextlib.ExitStack() as undo:
            undo.callback(self.stop)
            self._take(find_programs())
            standing = self._standing()
            if standing.primary is None and not standing.standbys:
                self._start_again(self._names[0], waiting)  # This creates a new database.
                standing = self._standing()
            self._bring_up(standing, waiting)
            self._await_followers(waiting)
            undo.pop_all()

    def mend(self, on_progress: Callable[[str], None] = silently, *, give_up: threading.Event | None = None) -> bool:
        """Check all servers once, repair any that failed, and return whether all are healthy.

        Raise `EmbeddedFault` if no primary is running afterward. A later call may succeed.
        """
        waiting = _waiting(on_progress, give_up)
        with told_in_words(self._layout):
            return self._bring_up(self._standing(), waiting)

    def stop(self) -> None:
        """Stop all servers, starting with the primary so that the standbys receive all of its WAL.

        If one does not exit, stop the others and then raise `EmbeddedFault`.
        """
        servers, self._servers = self._servers, {}
        lock, self._lock = self._lock, None
        with told_in_words(self._layout), contextlib.ExitStack() as steps:
            if lock is not None:
                steps.callback(lock.release)
            for name in sorted(servers, key=self._is_standby, reverse=True):
                steps.callback(servers[name].stop)  # Callbacks run in reverse order.

    def _take(self, programs: Programs) -> None:
        """Validate the directories and take the supervisor lock. May raise `EmbeddedFault` or `OSError`."""
        there = [
            name for name in REPLICAS if data_directory.exists(Layout(self._data_dir, name).cluster, programs.major)
        ]
        accounts = {account_for(Layout(self._data_dir, name).cluster) for name in there or self._names[:1]}
        if len(accounts) > 1:
            raise DataFolderRefused(
                f"{' and '.join(there)} in {self._layout.home} have different owners. Use `chown -R` to give "
                "them the same owner."
            )
        self._layout.make_folders(passable=not accounts.pop().is_us)
        self._lock = Lock(self._layout.supervisor_lock)
        if self._group is None:
            check_alone(self._data_dir)
        self._programs = programs
        if len(there) > 1 or self._group is not None:
            # With standbys, `max_connections` can only grow, because a standby's must be at least the primary's.
            known = [connections_of(programs, Layout(self._data_dir, name).cluster) for name in there]
            self._connections = max(self._connections, *known) if known else self._connections

    def _standing(self) -> Standing:
        assert self._programs is not None
        return look_at(self._data_dir, self._names, self._programs)

    def _server(self, name: str) -> EmbeddedServer:
        if name not in self._servers:
            self._servers[name] = EmbeddedServer(
                self._data_dir, name, connections=self._connections, group=self._group, timing=self._timing
            )
        return self._servers[name]

    def _bring_up(self, standing: Standing, waiting: Waiting) -> bool:
        name = standing.primary if standing.primary is not None else self._fail_over(standing, waiting)
        primary = self._server(name)
        if not primary.alive():
            self._start_again(name, waiting)
        if self._group is None:
            return True
        others = self._group.others(name)
        beside = Waiting(waiting.report, lambda: waiting.given_up() or not self._sound(name))
        well = [self._bring_up_standby(other, primary, beside) for other in others]
        return all(well) and self._watch(primary, others, beside)

    def _start_again(self, name: str, waiting: Waiting) -> None:
        server = self._server(name)
        if server.started:
            waiting.report(f"Server {name} stopped unexpectedly. Restarting it")
        server.stop()  # Release the dead server's resources.
        server.start_for(waiting)
        if self._group is not None:
            make_slots(server.line(), self._group.others(name))

    def _await_followers(self, waiting: Waiting) -> None:
        """Wait briefly for the standbys to stream, then report each server's role."""
        name = self._standing().primary
        if self._group is None or name is None:
            return
        others = self._group.others(name)
        deadline = time.monotonic() + STREAM_SECONDS
        while len(streaming := self._streaming(name, others)) < len(others) and time.monotonic() < deadline:
            waiting.check()
            time.sleep(_LOOK_SECONDS)
        waiting.report(f"{name} is the primary. Streaming standbys: {', '.join(streaming) or 'none yet'}")

    def _streaming(self, primary: str, others: tuple[str, ...]) -> list[str]:
        try:
            seen = followers(self._server(primary).line(), others, self._timing.status_query)
        except NoAnswer:  # The primary may still be recovering.
            return []
        return [name for name, follower in seen.items() if follower.streams]

    def _fail_over(self, standing: Standing, waiting: Waiting) -> str:
        """Promote the standby that is furthest ahead. May raise `EmbeddedFault`."""
        home = self._layout.home
        if not standing.standbys:
            raise DataFolderRefused(
                f"All data directories in {home} are gone. Stop Relay and restore one from a backup."
            )
        check_promotable(self._data_dir, self._names, standing)
        for name in standing.gone:
            waiting.report(f"The primary {name} in {home} is gone")
            self._server(name).stop(hard=True)
            end_strays(Layout(self._data_dir, name), waiting.report, self._timing)
        for name in standing.standbys:
            self._make_answer(name, waiting)
        positions = final_positions({name: self._server(name).line() for name in standing.standbys}, waiting)
        chosen = furthest(positions)
        told = ", ".join(f"{name} is at {at}" for name, at in positions.items())
        waiting.report(f"{told}. Promoting {chosen}")
        promote(self._server(chosen).line())
        return chosen

    def _make_answer(self, name: str, waiting: Waiting) -> None:
        server = self._server(name)
        if server.alive() and self._place_of(name) is None:
            waiting.report(f"{name} is not responding. Restarting it")
            server.stop(hard=True)
        if not server.alive():
            self._start_again(name, waiting)

    def _bring_up_standby(self, name: str, primary: EmbeddedServer, waiting: Waiting) -> bool:
        server = self._server(name)
        gone = is_gone(Layout(self._data_dir, name).cluster)
        if server.alive() and not gone:
            return True
        try:
            if gone:
                self._build(name, primary, waiting)
            else:
                self._start_or_build(name, primary, waiting)
        except EmbeddedFault as fault:
            waiting.report(f"Standby {name} failed to start: {_one_line(fault)}")
            return False
        return True

    def _start_or_build(self, name: str, primary: EmbeddedServer, waiting: Waiting) -> None:
        try:
            self._start_again(name, waiting)
        except StartFailed as fault:
            waiting.check()
            waiting.report(f"Standby {name} failed to start and will be rebuilt: {_one_line(fault)}")
            self._build(name, primary, waiting)

    def _build(self, name: str, primary: EmbeddedServer, waiting: Waiting) -> None:
        assert self._group is not None
        server = self._server(name)
        server.stop(hard=True)
        server.start_for(waiting, model=primary, anew=True)
        make_slots(server.line(), self._group.others(name))

    def _watch(self, primary: EmbeddedServer, others: tuple[str, ...], waiting: Waiting) -> bool:
        """Periodically check the standbys, and recover those that are not replicating."""
        now = time.monotonic()
        if now < self._watch_at:
            return True
        self._watch_at = now + self._timing.watch
        try:
            seen = followers(primary.line(), others, self._timing.status_query)
        except NoAnswer as fault:
            waiting.report(f"Cannot query the primary about its standbys: {_one_line(fault)}")
            return True
        if all(follower.streams for follower in seen.values()):
            caught_up(self._data_dir)
        helped = [self._help(name, follower, primary, waiting) for name, follower in seen.items()]
        return all(helped)

    def _help(self, name: str, follower: Follower, primary: EmbeddedServer, waiting: Waiting) -> bool:
        place = None if follower.connected else self._place_of(name)
        remedy = self._patience[name].judge(time.monotonic(), follower, place)
        if remedy is Remedy.NONE:
            return True
        why = "needs WAL that the primary has removed" if follower.lost else "is not replicating"
        waiting.report(f"Standby {name} {why}. {remedy.value}")
        try:
            if remedy is Remedy.RESTART:
                self._server(name).stop(hard=True)
                self._start_again(name, waiting)
            else:
                self._build(name, primary, waiting)
        except EmbeddedFault as fault:
            waiting.report(f"Standby {name} failed to start: {_one_line(fault)}")
            return False
        return True

    def _place_of(self, name: str) -> str | None:
        try:
            return position(self._server(name).line(), self._timing.status_query)
        except EmbeddedFault:  # The watchdog treats this as no progress.
            return None

    def _sound(self, name: str) -> bool:
        return self._server(name).alive() and not is_gone(Layout(self._data_dir, name).cluster)

    def _is_standby(self, name: str) -> bool:
        return is_standby(Layout(self._data_dir, name).cluster)


def _waiting(on_progress: Callable[[str], None], give_up: threading.Event | None) -> Waiting:
    return Waiting(on_progress, give_up.is_set if give_up is not None else bool)


def _once_each(report: Callable[[str], None]) -> Callable[[str], None]:
    """Wrap `report` so that a message common to several servers is reported only once."""
    told: set[str] = set()

    def tell(line: str) -> None:
        if line not in told:
            told.add(line)
            report(line)

    return tell


def _one_line(fault: BaseException) -> str:
    return " ".join(str(fault).split())
