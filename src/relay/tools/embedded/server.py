"""A handle to one embedded server. A failed start leaves no new process running."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Mapping
from pathlib import Path

from relay.tools.embedded.errors import EmbeddedFault
from relay.tools.embedded.layout import Layout, told_in_words
from relay.tools.embedded.postgres.configuration import CONNECTIONS
from relay.tools.embedded.postgres.launch import Waiting, abort, end
from relay.tools.embedded.postgres.startup import Model, Running, Start, Wish
from relay.tools.embedded.query import Line
from relay.tools.embedded.replication.configuration import Group
from relay.tools.embedded.sockets import discard_sockets
from relay.tools.embedded.timing import DEFAULT_TIMING, Timing


def silently(_: str) -> None:
    """Discard a progress message."""


class EmbeddedServer:
    """One local PostgreSQL server in `DIR/pg/<replica>`.

    `connections` sets `max_connections`. `settings` override Relay's defaults and are meant for tests. `group`
    configures replication. Nothing happens until `start` is called. This class is not thread-safe.
    """

    def __init__(
        self,
        data_dir: Path,
        replica: str = "r1",
        *,
        connections: int = CONNECTIONS,
        settings: Mapping[str, str] | None = None,
        group: Group | None = None,
        timing: Timing = DEFAULT_TIMING,
    ) -> None:
        self._layout = Layout(data_dir, replica)
        self._wish = Wish(self._layout, connections, dict(settings or {}), group, timing)
        self._running: Running | None = None

    @property
    def dsn(self) -> str:
        """The owner's connection URL, including the password. Raises `EmbeddedFault` if the server is not started."""
        running = self._require()
        return running.credentials.url(running.sockets)

    @property
    def superuser_dsn(self) -> str:
        """The superuser's connection URL, for tests and repairs only."""
        running = self._require()
        return running.credentials.url(running.sockets, superuser=True)

    @property
    def pid(self) -> int:
        """The server's process id. Raises `EmbeddedFault` if the server is not started."""
        return self._require().postmaster.pid

    def line(self) -> Line:
        """Return a superuser client. Raise `EmbeddedFault` if the server is not started."""
        return self._require().line()

    def start(
        self,
        on_progress: Callable[[str], None] = silently,
        *,
        give_up: threading.Event | None = None,
        model: EmbeddedServer | None = None,
        anew: bool = False,
    ) -> None:
        """Start the server, if it is not started yet, and return when it accepts queries. May raise `EmbeddedFault`.

        A missing data directory is initialized, or copied from the running server `source` as a standby. `rebuild`
        replaces an existing directory. A crashed server recovers first, and one left running by a killed Relay is
        adopted. Set `cancel` from another thread to abort.
        """
        self.start_for(Waiting(on_progress, give_up.is_set if give_up is not None else bool), model=model, anew=anew)

    def start_for(self, waiting: Waiting, *, model: EmbeddedServer | None = None, anew: bool = False) -> None:
        """Like `start`, but with an existing `Waiting`."""
        if self._running is None:
            copied = None if model is None else Model(model._layout.cluster, model._require())
            with told_in_words(self._layout), contextlib.ExitStack() as undo:
                self._running = Start(self._wish, waiting, undo).run(copied, anew=anew)
                undo.pop_all()

    def stop(self, *, hard: bool = False) -> None:
        """Stop the server if it is started. Raise `EmbeddedFault` if it does not exit.

        A fast shutdown is tried first, unless `immediate` is set.
        """
        running, self._running = self._running, None
        if running is None:
            return
        with told_in_words(self._layout), contextlib.ExitStack() as last:
            last.callback(running.lock.release)
            running.trimmer.stop()
            (abort if hard else end)(running.postmaster, self._wish.timing)
            discard_sockets(running.sockets)

    @property
    def started(self) -> bool:
        """Whether the server was started and not stopped. It may have crashed since."""
        return self._running is not None

    def alive(self) -> bool:
        """Return whether the server was started and is still running."""
        return self._running is not None and self._running.postmaster.alive()

    def _require(self) -> Running:
        if self._running is None:
            raise EmbeddedFault(f"The server in {self._layout.cluster} is not started.")
        return self._running
