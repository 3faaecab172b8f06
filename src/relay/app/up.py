"""Run the database, the optional test receiver, the dispatcher and the gateway on one machine.

They start in that order and stop in reverse, so that ingest stops first and work in progress can still be written.
Ports are bound before anything starts, and a failed or interrupted start leaves nothing running. The receiver's secrets
are stored in the data directory, so they last as long as the endpoints do.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from relay.app.connections import check_all_connections
from relay.app.installation import Installation, away, find
from relay.app.local_database import Say, local_database
from relay.app.migration import migrate_database
from relay.app.receiver_secrets import FILE
from relay.app.service import crew_of, scheme_of, sockets_of
from relay.app.wiring.broker import broker_address
from relay.process.errors import CannotRun
from relay.process.roles import Role
from relay.process.sockets import address_of, url_of
from relay.process.worker_pool import Crew
from relay.settings import Settings
from relay.store.auth.credentials import Issuer
from relay.store.db.errors import StoreUnavailable


@dataclass(frozen=True, slots=True)
class Site:
    """The running services and their local URLs.

    `receiver` is None without a receiver, and `data_dir` is None with an external database. `requires_auth` is true if
    a credential existed at startup.
    """

    gateway: str
    dispatcher: str
    receiver: str | None
    data_dir: Path | None
    asks_for_keys: bool
    crews: tuple[Crew, ...]
    keeper: asyncio.Task[None] | None

    async def watch(self) -> None:
        """Wait forever, and re-raise any exception from a supervisor."""
        watched = [crew.watch() for crew in self.crews]
        if self.keeper is not None:
            # Canceling this call must not stop the supervision of the database.
            watched.append(_shielded(self.keeper))
        await asyncio.gather(*watched)


async def _shielded(task: asyncio.Task[None]) -> None:
    await asyncio.shield(task)


@asynccontextmanager
async def everything(
    settings: Settings,
    environment: Mapping[str, str],
    *,
    receiver: bool,
    replicas: int,
    say: Say,
    notice: Say,
    hurry: asyncio.Event,
) -> AsyncIterator[Site]:
    """Run all services for the duration of the block. May raise `CannotRun` or `SettingsError`.

    `replicas` is the number of embedded database servers. `log` receives progress messages and `warn` receives problems
    that are being recovered from.
    """
    broker_address(settings)
    _check_replicas(settings, replicas)
    roles = [Role.DISPATCHER, Role.GATEWAY]
    if receiver:
        roles.insert(0, Role.RECEIVER)
    async with AsyncExitStack() as stack:
        listeners = sockets_of(roles, settings)
        for listener in listeners.values():
            stack.enter_context(listener)
        urls = {role: url_of(address_of(listeners[role]), scheme_of(role, settings)) for role in roles}
        keeper = None
        if settings.database_url is None:
            keeper = await stack.enter_async_context(local_database(settings, replicas, say=say, notice=notice))
        installation = find(settings)
        await check_all_connections(installation, settings)
        await migrate_database(installation, say)
        asks_for_keys = await _asks_for_keys(installation)
        crews = []
        ours = {"RELAY_URL": urls[Role.GATEWAY], **_receivers_file(settings)}
        for role in roles:
            say(f"Starting the {role}")
            crew = crew_of(
                role,
                settings,
                {**environment, **ours},
                listener=listeners[role],
                notice=notice,
                hurry=hurry,
            )
            crews.append(await stack.enter_async_context(crew))
            stack.callback(say, f"Stopping the {role}")
        yield Site(
            gateway=urls[Role.GATEWAY],
            dispatcher=urls[Role.DISPATCHER],
            receiver=urls.get(Role.RECEIVER),
            data_dir=settings.data_dir.expanduser().absolute() if settings.database_url is None else None,
            asks_for_keys=asks_for_keys,
            crews=tuple(crews),
            keeper=keeper,
        )


def _check_replicas(settings: Settings, replicas: int) -> None:
    """Raise `CannotRun` if the number of replicas conflicts with the settings."""
    if settings.database_url is not None:
        if replicas > 1:
            raise CannotRun("--replicas applies only to the embedded database. Omit it, or unset DATABASE_URL.")
    elif settings.journal_quorum > replicas:
        there = "1 server. Lower it, or use --replicas 3." if replicas == 1 else "3 servers. Lower it."
        raise CannotRun(f"RELAY_JOURNAL_QUORUM is {settings.journal_quorum}, but the database has {there}")


async def _asks_for_keys(installation: Installation) -> bool:
    async with installation.database("relay up", 1) as database:
        try:
            return not await Issuer(database, installation.vault()).is_open()
        except StoreUnavailable as fault:
            raise away(fault) from fault


def _receivers_file(settings: Settings) -> dict[str, str]:
    file = settings.testkit_secrets_file or settings.data_dir.expanduser().absolute() / FILE
    return {"RELAY_TESTKIT_SECRETS_FILE": str(file)}
