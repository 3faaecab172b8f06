"""Run the database, the optional test receiver, the dispatcher and the gateway on one machine.

They start in that order and stop in reverse, so that ingest stops first and work in progress can still be written.
Ports are bound before anything starts, and a failed or interrupted start leaves nothing running. The receiver's secrets
are stored in the data directory, so they last as long as the endpoints do.
"""

import asyncio
from collections.abc import AsyncIterator, Mapping
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from relay.app.connections import check_all_connections
from relay.app.initial_key import apply_initial_key, may_be_keyless
from relay.app.installation import database_errors, find_installation
from relay.app.key_files import active_key_files, generate_first_key
from relay.app.local_database import LogMessage, local_database
from relay.app.migration import upgrade_database
from relay.app.receiver_secrets import SECRETS_FILE
from relay.app.service import bind_sockets, url_scheme, warn_if_ipv6_only, worker_pool
from relay.app.volume import check_data_directory, check_not_external, protect_secrets, record_external_database
from relay.app.wiring.broker import broker_address
from relay.app.wiring.egress import describe_blocked_handlers, egress_policy
from relay.domain.egress.policy import EgressRejection, check_url
from relay.portability.imports import LazyModule
from relay.process.errors import CannotRun
from relay.process.prefork import ForkedWorkers
from relay.process.roles import Role
from relay.process.sockets import bound_address, local_url
from relay.process.worker_pool import WorkerPool
from relay.settings import Settings
from relay.settings.local_key import offer_key
from relay.store.auth.credentials import CredentialStore
from relay.store.db.migrate import migrations
from relay.store.endpoints.blocked import possibly_blocked_endpoints
from relay.transports.registry import WEBHOOKS
from relay.web.auth.origin import is_for_other_machines

if TYPE_CHECKING:
    from relay.app import single_process as single
    from relay.process.in_process import InProcessWorker
else:
    single = LazyModule("relay.app.single_process")


@dataclass(frozen=True, slots=True)
class LocalStack:
    """The running services and their local URLs.

    `receiver` is None without a receiver, and `data_dir` is None with an external database. `requires_auth` is true if
    requests needed a credential at startup. `key_file` has an operator key, if Relay generated one.
    """

    gateway: str
    dispatcher: str
    receiver: str | None
    data_dir: Path | None
    requires_auth: bool
    pools: tuple[WorkerPool | InProcessWorker, ...]
    database_supervisor: asyncio.Task[None] | None
    warnings: tuple[str, ...] = ()
    key_file: Path | None = None

    async def watch(self) -> None:
        """Block until canceled. If a task that supervises the workers or the database fails, raise its exception."""
        watched = [pool.watch() for pool in self.pools]
        if self.database_supervisor is not None:
            # Canceling this call must not stop the supervision of the database.
            watched.append(_shielded(self.database_supervisor))
        await asyncio.gather(*watched)


async def _shielded(task: asyncio.Task[None]) -> None:
    await asyncio.shield(task)


def local_roles(*, receiver: bool, single_process: bool = False) -> list[Role]:
    """Return the roles that `run_local_stack` runs as child processes, in the order in which they start."""
    roles = [Role.RECEIVER] if receiver else []
    if not single_process:
        roles += [Role.DISPATCHER, Role.GATEWAY]
    return roles


@asynccontextmanager
async def run_local_stack(  # noqa: PLR0913 - All but two are keyword arguments.
    settings: Settings,
    environment: Mapping[str, str],
    *,
    forked: ForkedWorkers,
    receiver: bool,
    replicas: int,
    log: LogMessage,
    warn: LogMessage,
    force_stop: asyncio.Event,
    single_process: bool = False,
    container: bool = False,
) -> AsyncIterator[LocalStack]:
    """Run all services for the duration of the block. May raise `CannotRun` or `SettingsError`.

    `replicas` is the number of embedded database servers. `log` receives progress messages and `warn` receives messages
    about recoverable problems. With `single_process`, the dispatcher and the gateway run in this process.
    """
    data_dir = settings.data_dir.expanduser().absolute()
    broker_address(settings)  # Rejects an invalid RELAY_BROKER_URL before anything starts.
    check_replicas(settings, replicas)
    _check_volume(settings, data_dir, warn, container=container)
    async with AsyncExitStack() as stack:
        listeners = bind_sockets(local_roles(receiver=receiver), settings)
        for listener in listeners.values():
            stack.enter_context(listener)
        warn_if_ipv6_only(bound_address(listeners[Role.GATEWAY]), warn)
        urls = {
            role: local_url(bound_address(listener), url_scheme(role, settings)) for role, listener in listeners.items()
        }
        database_supervisor = await stack.enter_async_context(_database(settings, replicas, log, warn))
        has_credential = await _prepare_database(settings, log, data_dir, container=container)
        key_file = next(iter(await active_key_files(find_installation(settings), data_dir)), None)
        if key_file is not None:
            _offer_key(stack, key_file, urls[Role.GATEWAY], warn)
        if container and settings.database_url is not None:
            record_external_database(data_dir, warn)
        warnings = await _blocked_handler_warnings(settings)
        pools: list[WorkerPool | InProcessWorker] = []
        worker_env = {**environment, **_worker_overrides(settings, data_dir, urls[Role.GATEWAY])}
        for role in local_roles(receiver=receiver, single_process=single_process):
            log(f"Starting the {role}")
            pool = worker_pool(
                role, settings, worker_env, listener=listeners[role], forked=forked, warn=warn, force_stop=force_stop
            )
            pools.append(await stack.enter_async_context(pool))
            stack.callback(log, f"Stopping the {role}")
        if single_process:
            in_process = single.run_in_process(settings, listeners, log=log, warn=warn, force_stop=force_stop)
            pools += await stack.enter_async_context(in_process)
        yield LocalStack(
            gateway=urls[Role.GATEWAY],
            dispatcher=urls[Role.DISPATCHER],
            receiver=urls.get(Role.RECEIVER),
            data_dir=data_dir if settings.database_url is None else None,
            requires_auth=has_credential or is_for_other_machines(settings.public_url),
            pools=tuple(pools),
            database_supervisor=database_supervisor,
            warnings=tuple(warnings),
            key_file=key_file,
        )


def _offer_key(stack: AsyncExitStack, key_file: Path, url: str, warn: LogMessage) -> None:
    try:
        stack.enter_context(offer_key(key_file, url))
    except OSError as error:
        warn(f"Cannot write to {key_file.parent}: {error.strerror}. Set RELAY_API_KEY for your commands.")


def check_replicas(settings: Settings, replicas: int) -> None:
    """Raise `CannotRun` if the number of replicas conflicts with the settings."""
    if settings.database_url is not None:
        if replicas > 1:
            raise CannotRun("--replicas applies only to the embedded database. Omit it, or unset DATABASE_URL.")
    elif settings.journal_quorum > replicas:
        detail = "1 server. Lower the quorum, or use --replicas 3." if replicas == 1 else "3 servers. Lower the quorum."
        raise CannotRun(f"RELAY_JOURNAL_QUORUM is {settings.journal_quorum}, but the database has {detail}")


def _check_volume(settings: Settings, data_dir: Path, warn: LogMessage, *, container: bool) -> None:
    """Raise `CannotRun` if the embedded database must not start in the directory. Fix its secrets' permissions."""
    if settings.database_url is None:
        if container:
            check_data_directory(data_dir, warn)
        check_not_external(data_dir, settings.initial_api_key)
    protect_secrets(data_dir, warn)


def _database(
    settings: Settings, replicas: int, log: LogMessage, warn: LogMessage
) -> AbstractAsyncContextManager[asyncio.Task[None] | None]:
    """Run the embedded database and yield its supervisor, unless the database is external."""
    return local_database(settings, replicas, log=log, warn=warn) if settings.database_url is None else nullcontext()


def _worker_overrides(settings: Settings, data_dir: Path, gateway_url: str) -> dict[str, str]:
    secrets_file = settings.testkit_secrets_file or data_dir / SECRETS_FILE
    return {"RELAY_URL": gateway_url, "RELAY_TESTKIT_SECRETS_FILE": str(secrets_file)}


async def _blocked_handler_warnings(settings: Settings) -> list[str]:
    """Return warnings about the handlers whose URLs the egress policy blocks.

    This does not wait for DNS. The dispatcher also logs the handlers whose resolved addresses are blocked.
    """
    async with find_installation(settings).database("relay up", 1) as database:
        with database_errors():
            endpoints = await possibly_blocked_endpoints(database, WEBHOOKS)
    policy = egress_policy(settings)
    blocked = []
    for endpoint in endpoints:
        if endpoint.is_own_handler:
            result = check_url(policy, endpoint.url)
            if isinstance(result, EgressRejection):
                blocked.append((endpoint.name, result))
    return describe_blocked_handlers(blocked)


async def _prepare_database(settings: Settings, log: LogMessage, data_dir: Path, *, container: bool) -> bool:
    """Migrate the database and store its first key, if any. Return whether a credential exists.

    Unless the settings give a key, one is generated in `data_dir` if callers need it. A container's always do.
    """
    installation = find_installation(settings)
    await check_all_connections(installation, settings)
    applied = await upgrade_database(installation, settings, log)
    is_new_database = migrations()[0].name in applied
    if is_new_database:
        place = "the database at DATABASE_URL" if settings.database_url else settings.data_dir.expanduser().absolute()
        log(f"Created a new, empty installation in {place}")
    async with installation.database("relay up", 1) as database:
        credentials = CredentialStore(database, installation.vault())
        if settings.initial_api_key is not None:
            await apply_initial_key(installation, settings.initial_api_key, log)
        elif container or not await may_be_keyless(credentials, settings):
            await generate_first_key(installation, data_dir, log, container=container)
        with database_errors():
            return not await credentials.is_open()
