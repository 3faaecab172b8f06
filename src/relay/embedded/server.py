"""A handle to one embedded server. A failed start leaves no new process running."""

import contextlib
import threading
from collections.abc import Callable, Mapping
from pathlib import Path

from relay.embedded.errors import EmbeddedError
from relay.embedded.layout import ServerPaths, translate_os_errors
from relay.embedded.postgres.configuration import DEFAULT_MAX_CONNECTIONS
from relay.embedded.postgres.full_disk import explain_full_disk
from relay.embedded.postgres.launch import StartupProgress, abort_server, stop_server
from relay.embedded.postgres.startup import CopySource, RunningServer, ServerSpec, ServerStartup
from relay.embedded.query import PsqlClient
from relay.embedded.replication.configuration import ReplicationGroup
from relay.embedded.sockets import remove_socket_dir
from relay.embedded.timing import DEFAULT_TIMING, Timing


def ignore_progress(_: str) -> None:
    """Discard a progress message."""


class EmbeddedServer:
    """One local PostgreSQL server in `DIR/pg/<replica>`. Call `start` to run it. Not thread-safe.

    `connections` sets `max_connections`, and `settings` lets tests override other PostgreSQL settings. `group` lists
    the servers that replicate the database. `bin_dir` replaces the bundled PostgreSQL executables.
    """

    def __init__(
        self,
        data_dir: Path,
        replica: str = "r1",
        *,
        connections: int = DEFAULT_MAX_CONNECTIONS,
        settings: Mapping[str, str] | None = None,
        group: ReplicationGroup | None = None,
        timing: Timing = DEFAULT_TIMING,
        bin_dir: Path | None = None,
    ) -> None:
        self._layout = ServerPaths(data_dir, replica)
        self._spec = ServerSpec(self._layout, connections, dict(settings or {}), group, timing, bin_dir)
        self._running: RunningServer | None = None

    @property
    def dsn(self) -> str:
        """The database owner's URL, including the password. Raises `EmbeddedError` if the server is not started."""
        running = self._require()
        return running.credentials.url(running.sockets)

    @property
    def superuser_dsn(self) -> str:
        """The superuser's connection URL, for tests and repairs only."""
        running = self._require()
        return running.credentials.url(running.sockets, superuser=True)

    @property
    def pid(self) -> int:
        """The server's process id. Raises `EmbeddedError` if the server is not started."""
        return self._require().postmaster.pid

    def client(self) -> PsqlClient:
        """Return a superuser client. Raise `EmbeddedError` if the server is not started."""
        return self._require().client()

    def start(
        self, on_progress: Callable[[str], None] = ignore_progress, *, cancel: threading.Event | None = None
    ) -> None:
        """Start the server and wait until it accepts queries. May raise `EmbeddedError`.

        Create the data directory if it is missing. Reuse the server if it is already running, even if an earlier Relay
        process started it. Set `cancel` from another thread to abort.
        """
        is_canceled = cancel.is_set if cancel is not None else lambda: False
        self.start_with(StartupProgress(on_progress, is_canceled))

    def start_with(
        self, progress: StartupProgress, *, source: EmbeddedServer | None = None, rebuild: bool = False
    ) -> None:
        """Start the server like `start`, optionally as a standby of `source`.

        If `source` is given and this server has no data directory, copy the directory from `source`. With `rebuild`,
        replace the data directory even if it exists.
        """
        if self._running is None:
            copy_source = None if source is None else CopySource(source._layout.cluster, source._require())
            with explain_full_disk(self._layout), translate_os_errors(self._layout), contextlib.ExitStack() as undo:
                self._running = ServerStartup(self._spec, progress, undo).run(copy_source, rebuild=rebuild)
                undo.pop_all()

    def stop(self, *, immediate: bool = False) -> None:
        """Stop the server if it is started. Raise `EmbeddedError` if it does not exit.

        A fast shutdown is tried first, unless `immediate` is set.
        """
        running, self._running = self._running, None
        if running is None:
            return
        with translate_os_errors(self._layout), contextlib.ExitStack() as cleanup:
            cleanup.callback(running.lock.release)
            running.trimmer.stop()
            stop = abort_server if immediate else stop_server
            stop(running.postmaster, self._spec.timing)
            remove_socket_dir(running.sockets)

    @property
    def started(self) -> bool:
        """Whether `start` has succeeded and `stop` has not been called since. This stays True after a crash."""
        return self._running is not None

    def alive(self) -> bool:
        """Return whether the server was started and is still running."""
        return self._running is not None and self._running.postmaster.alive()

    def _require(self) -> RunningServer:
        if self._running is None:
            raise EmbeddedError(f"The server in {self._layout.cluster} is not started.")
        return self._running
