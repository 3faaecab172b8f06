"""Run a gateway or a dispatcher in the foreground, as the parent of its workers.

A failed start leaves no socket bound and no process running.
"""

import asyncio
import socket
from collections.abc import AsyncIterator, Callable, Iterable, Iterator, Mapping
from contextlib import ExitStack, asynccontextmanager, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from tempfile import gettempdir
from typing import TYPE_CHECKING

from relay.app.wiring.broker import broker_address
from relay.portability.imports import LazyModule
from relay.process.errors import CannotRun
from relay.process.metrics_dir import metrics_directory
from relay.process.prefork import ForkedWorkers
from relay.process.roles import Role, shutdown_timeouts
from relay.process.sockets import bound_address, listen, local_url
from relay.process.worker_pool import OnWarning, OnWorkerExit, WorkerPool, WorkerSpec
from relay.settings import BindAddress, Settings, check_database
from relay.web.server.tls import tls_from_settings

# Import these modules lazily to save memory. The parent rarely needs them, and shares few imports with its workers.
if TYPE_CHECKING:
    from relay.app.wiring import embedded, metrics
else:
    embedded, metrics = LazyModule("relay.app.wiring.embedded"), LazyModule("relay.app.wiring.metrics")


def bind_socket(role: Role, settings: Settings) -> socket.socket:
    """Bind the role's listening socket, after validating any TLS files. May raise `CannotRun`."""
    match role:
        case Role.GATEWAY:
            tls_from_settings(settings)
            return listen(settings.bind, "RELAY_BIND")
        case Role.DISPATCHER:
            return listen(settings.metrics_bind, "RELAY_METRICS_BIND")
        case Role.RECEIVER:
            return listen(settings.testkit_bind, "RELAY_TESTKIT_BIND")


def bind_sockets(roles: Iterable[Role], settings: Settings) -> dict[Role, socket.socket]:
    """Bind a socket for each role. If any bind fails, close every socket and raise `CannotRun` with all errors."""
    bound: dict[Role, socket.socket] = {}
    errors: list[str] = []
    for role in roles:
        try:
            bound[role] = bind_socket(role, settings)
        except CannotRun as error:
            errors.append(str(error))
    if errors:
        for listener in bound.values():
            listener.close()
        raise CannotRun("\n".join(errors))
    return bound


def warn_if_ipv6_only(address: BindAddress, warn: OnWarning) -> None:
    """Warn about a gateway at `[::]`, which means both address families in many other servers."""
    if address.host == "::":
        warn(f"RELAY_BIND={address} accepts only IPv6. To accept IPv4 too, set RELAY_BIND=*:{address.port}.")


def worker_count(role: Role, settings: Settings) -> int:
    return 1 if role is Role.RECEIVER else settings.workers


@asynccontextmanager
async def worker_pool(
    role: Role,
    settings: Settings,
    environment: Mapping[str, str],
    *,
    listener: socket.socket,
    forked: ForkedWorkers,
    warn: OnWarning,
    force_stop: asyncio.Event,
) -> AsyncIterator[WorkerPool]:
    """Run a worker pool for the duration of the block. Raise `CannotRun` if the pool cannot start."""
    with _shared_metrics_dir(role) as metrics_dir:
        spec = WorkerSpec(
            role=role,
            workers=worker_count(role, settings),
            listener=listener,
            environment=environment,
            timeouts=shutdown_timeouts(role, settings),
            metrics_dir=metrics_dir,
            forked=forked,
        )
        if metrics_dir is not None:
            spec = replace(spec, on_exit=_metrics_cleanup(role, metrics_dir, settings.metric_consumers))
        async with WorkerPool(spec, warn=warn, force_stop=force_stop) as pool:
            yield pool


async def run_service(
    role: Role,
    settings: Settings,
    environment: Mapping[str, str],
    *,
    forked: ForkedWorkers,
    on_started: Callable[[str], None],
    warn: OnWarning,
    force_stop: asyncio.Event,
) -> None:
    """Run a gateway or a dispatcher until canceled, and pass its URL to `on_started`.

    May raise `CannotRun` or `SettingsError`.
    """
    # These calls only validate the settings, so that a mistake is reported before any worker starts.
    broker_address(settings)
    if settings.database_url is None:
        embedded.embedded_dsn(settings.data_dir.expanduser().absolute())
    else:
        check_database(settings)
    if isinstance(settings.backup_dir, Path):
        warn(
            f"`relay {role}` writes no backups, and ignores RELAY_BACKUP_DIR={settings.backup_dir}. "
            "Run `relay admin backup FILE` every day, or use your database's own backups and set RELAY_BACKUP_DIR=off."
        )
    listener = bind_socket(role, settings)
    if role is Role.GATEWAY:
        warn_if_ipv6_only(bound_address(listener), warn)
    url = local_url(bound_address(listener), url_scheme(role, settings))
    async with worker_pool(
        role, settings, environment, listener=listener, forked=forked, warn=warn, force_stop=force_stop
    ) as pool:
        on_started(url)
        await pool.watch()


def url_scheme(role: Role, settings: Settings) -> str:
    return "https" if role is Role.GATEWAY and settings.tls_cert is not None else "http"


def _metrics_cleanup(role: Role, metrics_dir: Path, consumers: int) -> OnWorkerExit:
    """Return a callback that resets a worker's gauges after the worker exits unexpectedly."""

    def clean_slot(slot: int) -> None:
        with suppress(OSError, ImportError):  # The replacement worker clears the gauges too, and reports any error.
            metrics.record_exit(role, metrics_dir, slot, consumers)

    return clean_slot


@contextmanager
def _shared_metrics_dir(role: Role) -> Iterator[Path | None]:
    """Yield the directory in which a pool's workers share metrics, or None for the test receiver."""
    if role is Role.RECEIVER:
        yield None
        return
    with ExitStack() as stack:
        try:
            directory = stack.enter_context(metrics_directory(f"relay-{role}-"))
        except OSError as error:
            raise CannotRun(
                f"Cannot create the {role}'s metrics directory at {error.filename or gettempdir()}: "
                f"{error.strerror}. Free up space there, or set TMPDIR to another directory."
            ) from error
        yield directory
