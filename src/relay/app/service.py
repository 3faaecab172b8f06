"""Run a gateway or a dispatcher in the foreground, as the parent of its workers.

A failed start leaves no socket bound and no process running.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import AsyncIterator, Callable, Iterable, Iterator, Mapping
from contextlib import ExitStack, asynccontextmanager, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from tempfile import gettempdir

from relay.app.installation import find
from relay.app.wiring.broker import broker_address
from relay.domain.telemetry.events import Process
from relay.observability.metrics import Slot, bury, prepare
from relay.process.errors import CannotRun
from relay.process.metrics_dir import number_folder
from relay.process.roles import Role, bounds
from relay.process.sockets import address_of, listen, url_of
from relay.process.worker_pool import Burial, Crew, Duty, Notice
from relay.settings import Settings
from relay.web.server.tls import tls_of


def socket_of(role: Role, settings: Settings) -> socket.socket:
    """Bind the role's listening socket, after validating any TLS files. May raise `CannotRun`."""
    match role:
        case Role.GATEWAY:
            tls_of(settings)
            return listen(settings.bind, "RELAY_BIND")
        case Role.DISPATCHER:
            return listen(settings.metrics_bind, "RELAY_METRICS_BIND")
        case Role.RECEIVER:
            return listen(settings.testkit_bind, "RELAY_TESTKIT_BIND")


def sockets_of(roles: Iterable[Role], settings: Settings) -> dict[Role, socket.socket]:
    """Bind the sockets of all roles. If any fails, close the others and raise `CannotRun` with every error."""
    bound: dict[Role, socket.socket] = {}
    faults: list[str] = []
    for role in roles:
        try:
            bound[role] = socket_of(role, settings)
        except CannotRun as fault:
            faults.append(str(fault))
    if faults:
        for listener in bound.values():
            listener.close()
        raise CannotRun("\n".join(faults))
    return bound


@asynccontextmanager
async def crew_of(
    role: Role,
    settings: Settings,
    environment: Mapping[str, str],
    *,
    listener: socket.socket,
    notice: Notice,
    hurry: asyncio.Event,
) -> AsyncIterator[Crew]:
    """Run a worker pool for the duration of the block. Entering may raise `CannotRun`."""
    with _shared_numbers(role) as numbers:
        duty = Duty(
            role=role,
            workers=1 if role is Role.RECEIVER else settings.workers,
            listener=listener,
            environment=environment,
            bounds=bounds(role, settings),
            numbers=numbers,
        )
        if numbers is not None:
            duty = replace(duty, bury=_burial(Process(role), numbers, settings.metric_consumers))
        async with Crew(duty, notice=notice, hurry=hurry) as crew:
            yield crew


async def run_service(
    role: Role,
    settings: Settings,
    environment: Mapping[str, str],
    *,
    started: Callable[[str], None],
    notice: Notice,
    hurry: asyncio.Event,
) -> None:
    """Run a gateway or a dispatcher until canceled, and pass its URL to `on_started`.

    May raise `CannotRun` or `SettingsError`.
    """
    broker_address(settings)
    find(settings)
    listener = socket_of(role, settings)
    url = url_of(address_of(listener), scheme_of(role, settings))
    async with crew_of(role, settings, environment, listener=listener, notice=notice, hurry=hurry) as crew:
        started(url)
        await crew.watch()


def scheme_of(role: Role, settings: Settings) -> str:
    return "https" if role is Role.GATEWAY and settings.tls_cert is not None else "http"


def _burial(process: Process, numbers: Path, consumers: int) -> Burial:
    """Return a callback that clears a dead worker's gauges as soon as the parent notices its exit."""

    def bury_slot(slot: int) -> None:
        with suppress(OSError):  # The replacement worker retries, and reports the error if it fails too.
            bury(process, Slot(numbers, slot), consumers=consumers)

    return bury_slot


@contextmanager
def _shared_numbers(role: Role) -> Iterator[Path | None]:
    """Yield the directory in which a pool's workers share metrics, or None for the testkit."""
    if role is Role.RECEIVER:
        yield None
        return
    with ExitStack() as stack:
        try:
            folder = stack.enter_context(number_folder(f"relay-{role}-"))
            prepare(folder)
        except OSError as fault:
            raise CannotRun(
                f"Cannot create the {role}'s metrics directory at {fault.filename or gettempdir()}: "
                f"{fault.strerror}. Free up space there, or set TMPDIR to another directory."
            ) from fault
        yield folder
