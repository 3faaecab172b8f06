"""The gateway worker, which serves ingest, the API and the console on one socket.

On shutdown, readiness fails first. After the configured delay the socket closes, requests in progress finish, and
accepted events are appended. No accepted request is dropped before the drain timeout.
"""

from __future__ import annotations

import asyncio
import logging
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from functools import partial

from starlette.types import ASGIApp

from relay import __version__
from relay.api import create_api
from relay.app.connections import GATEWAY_OWN, check_connections, of_gateways
from relay.app.installation import (
    Installation,
    away,
    check_pooler,
    check_quorum,
    check_reach,
    check_ready,
    find,
    unused_standbys,
)
from relay.app.wiring.clock_skew import comparing
from relay.app.wiring.egress import platforms_of, policy_of
from relay.app.wiring.key_warnings import tell_of_keys
from relay.app.wiring.metrics import numbers_of
from relay.app.wiring.runtime import ambient
from relay.app.wiring.stats_buffer import Tally
from relay.app.wiring.telemetry import accounts, emit_to, spans_of
from relay.console import ConsoleDeps, create_console
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, Process, ProcessDraining, ProcessStarted, ProcessStopped
from relay.gateway import APPEND_SECONDS, Gateway, IngestLimits, Rulebook, Senders, create_gateway
from relay.observability.metrics import Metrics
from relay.process.context import Work
from relay.process.roles import LAST_APPENDS_SECONDS, Role
from relay.process.sockets import address_of
from relay.process.worker import main
from relay.sandbox.pool import Judge, judging
from relay.services import EndpointLimits, ServiceDeps
from relay.settings import Settings
from relay.settings.loader import LEASE_MARGIN_SECS
from relay.store.auth.audit import Audit
from relay.store.auth.credentials import Issuer
from relay.store.auth.sessions import Sessions
from relay.store.auth.signed_requests import SignedRequests
from relay.store.auth.snapshot import CredentialReader
from relay.store.db.database import Commits, Database
from relay.store.db.errors import StoreUnavailable
from relay.store.dead_letters.listing import DeadLetters
from relay.store.dead_letters.redrive import Redrives
from relay.store.encryption.vault import Vault
from relay.store.endpoints.config import Destinations, Endpoints
from relay.store.endpoints.health import EndpointsHealth
from relay.store.history.listing import History
from relay.store.history.receipts import Receipts
from relay.store.history.signals import GATEWAY_SESSION, Signals
from relay.store.journal.append import Journal
from relay.store.journal.schemas import Schemas
from relay.store.journal.tail import Tail
from relay.store.maintenance.health import Health, Promises
from relay.store.queue.acks import Acks
from relay.store.queue.deliveries import Queue
from relay.store.queue.wakeups import WakeupSender
from relay.store.replication.barrier import NAME as BARRIER
from relay.store.replication.barrier import Barrier
from relay.store.replication.quorum import examine, see
from relay.web.auth.authenticator import Prover
from relay.web.auth.caller import Register
from relay.web.auth.replay_guard import Once
from relay.web.middleware import beneath, by_path
from relay.web.server.peers import Peers
from relay.web.server.server import serve
from relay.web.server.tls import tls_of

NAME = "relay gateway"

logger = logging.getLogger("relay")

_APPENDING, _WAKING, _CHECKING = 2, 1, 1
_BARRIER = GATEWAY_OWN - _APPENDING - _WAKING - _CHECKING
"""Dedicated connections for appends and routing rules, wake-ups, readiness checks and the quorum barrier, which blocks
while the quorum is missing. The API gets the rest of `RELAY_DATABASE_POOL`, optionally through a pooler, so API load
cannot delay ingest or fail health checks.
"""

API_SECONDS = 8.0
"""The database timeout for an API request."""

API_BODY_BYTES = 1024 * 1024
"""The maximum size of an API request body. The largest valid endpoint is about a tenth of this."""


@dataclass(frozen=True, slots=True)
class _Pools:
    appends: Database
    wakeups: Database
    checks: Database
    barrier: Database
    api: Database


@dataclass(frozen=True, slots=True)
class _Parts:
    gateway: Gateway
    prover: Prover
    judge: Judge
    barrier: Barrier
    emit: Listener


async def run_gateway(work: Work) -> None:
    """Serve until asked to stop. Raise `CannotRun` if the database or the encryption keys are unusable."""
    installation = find(work.settings)
    world = ambient()
    vault = installation.vault()
    async with _pools(installation, work.settings) as pools:
        await check_ready(pools.api, vault)
        await check_pooler(installation, pools.appends, pools.api)
        await check_reach(Issuer(pools.api, vault), address_of(work.listener))
        await check_connections(pools.api, of_gateways(work.settings), work.settings)
        await tell_of_keys(pools.api, vault)
        with numbers_of(Process.GATEWAY, work) as metrics:
            spans = spans_of(Process.GATEWAY, work.settings.otlp_endpoint)
            tally = Tally(_signals(pools, work.settings), world)
            emit = emit_to(metrics, work.lines, spans, tally)
            barrier = _barrier(work.settings, pools, world, emit)
            await check_quorum(barrier.check)
            await _tell_of_unused(pools, work.settings)
            clocks = comparing(Health(pools.checks), world, every_seconds=work.settings.heartbeat_secs, emit=emit)
            told = accounts(work.lines, spans, tally, world, emit)
            async with told, clocks, barrier.running(), judging() as judge:
                prover = _prover(work, pools, vault, world)
                rulebook = Rulebook(Endpoints(pools.appends, vault), Schemas(pools.appends), Schemas(pools.api), judge)
                gateway = _gateway(work.settings, pools, rulebook, prover, world, barrier, emit)
                parts = _Parts(gateway, prover, judge, barrier, emit)
                deps = _deps(work, pools, vault, parts)
                await _serve(work, gateway, _behind_the_ingest(work.settings, deps, pools, metrics), emit)


async def _serve(work: Work, gateway: Gateway, otherwise: ASGIApp, emit: Listener) -> None:
    """Serve requests until asked to stop, then drain the gateway."""
    tls = tls_of(work.settings)
    try:
        await gateway.start()
    except StoreUnavailable as fault:
        raise away(fault) from fault
    draining = asyncio.create_task(_tell_of_drain(work.stop, emit))
    try:
        emit(ProcessStarted(Process.GATEWAY, str(address_of(work.listener))))
        await serve(
            by_path(gateway.routes, otherwise),
            work.listener,
            stop=work.stop,
            ready=work.ready,
            drain_seconds=work.drain_seconds,
            tls=tls,
            peers=Peers(work.settings.trusted_proxies),
        )
    finally:
        draining.cancel()
        emit(ProcessStopped(Process.GATEWAY, await gateway.drain(LAST_APPENDS_SECONDS)))


async def _tell_of_drain(stop: asyncio.Event, emit: Listener) -> None:
    await stop.wait()
    emit(ProcessDraining(Process.GATEWAY))


def _barrier(settings: Settings, pools: _Pools, world: Ambient, emit: Listener) -> Barrier:
    seconds = settings.journal_timeout_ms / 1000
    return Barrier(pools.barrier, quorum=settings.journal_quorum, seconds=seconds, ambient=world, emit=emit)


async def _tell_of_unused(pools: _Pools, settings: Settings) -> None:
    """Warn about standbys that the quorum ignores, because the operator probably expects a 202 to include them."""
    unused = unused_standbys(await examine(pools.checks, settings.journal_quorum), settings.journal_quorum)
    if unused is not None:
        logger.warning("standbys_not_waited_for", extra={"fields": {"detail": unused}})


def _prover(work: Work, pools: _Pools, vault: Vault, world: Ambient) -> Prover:
    """Create the authenticator. Without credentials, anonymous access is allowed only on a loopback address."""
    reader = CredentialReader(pools.appends, vault, monotonic=world.monotonic)
    register = Register(reader.read, monotonic=world.monotonic, is_private=address_of(work.listener).is_loopback)
    return Prover(register=register, signers=reader.signer, ambient=world)


def _signals(pools: _Pools, settings: Settings) -> Signals:
    return Signals(pools.api, Promises(settings.retry.window_seconds, settings.receipt_deadline_secs))


def _gateway(
    settings: Settings,
    pools: _Pools,
    rulebook: Rulebook,
    prover: Prover,
    world: Ambient,
    barrier: Barrier,
    emit: Listener,
) -> Gateway:
    return create_gateway(
        journal=Journal(pools.appends, key_retention_seconds=settings.idempotency_retention_secs),
        rulebook=rulebook,
        senders=Senders(prover=prover, requests=SignedRequests(pools.wakeups)),
        wakeups=WakeupSender(pools.wakeups),
        ambient=world,
        emit=emit,
        barrier=barrier,
        limits=IngestLimits(
            settings.max_payload_bytes, settings.max_batch_bytes, traces=settings.otlp_endpoint is not None
        ),
    )


def _deps(work: Work, pools: _Pools, vault: Vault, parts: _Parts) -> ServiceDeps:
    settings, gateway = work.settings, parts.gateway
    return ServiceDeps(
        endpoints=Endpoints(pools.api, vault),
        destinations=Destinations(pools.api, vault, default_retry=settings.retry),
        receipts=Receipts(pools.api),
        history=History(pools.api),
        endpoints_health=EndpointsHealth(pools.api),
        dead_letters=DeadLetters(pools.api),
        redrives=Redrives(
            pools.api,
            entropy=gateway.ambient.entropy,
            key_retention_seconds=settings.idempotency_retention_secs,
        ),
        acks=Acks(pools.api),
        audit=Audit(pools.api),
        queue=Queue(pools.api, pools.api),
        signals=_signals(pools, settings),
        schemas=Schemas(pools.api),
        judge=parts.judge,
        issuer=Issuer(pools.api, vault),
        prover=parts.prover,
        health=Health(pools.checks),
        intake=Health(pools.appends),
        barrier=parts.barrier,
        ambient=gateway.ambient,
        emit=parts.emit,
        egress=policy_of(settings),
        platforms=platforms_of(settings),
        limits=EndpointLimits(
            in_flight=settings.endpoint_concurrency,
            most_in_flight=settings.global_concurrency // 2,
            most_timeout_seconds=settings.lease_secs - LEASE_MARGIN_SECS,
            retry=settings.retry,
        ),
        secret_overlap_seconds=settings.secret_overlap_secs,
        ready_late_seconds=settings.ready_late_secs,
        wake=gateway.wakeups.announce,
        publisher=gateway.publisher,
        is_leaving=work.leaving.is_set,
        is_draining=work.stop.is_set,
    )


def _behind_the_ingest(settings: Settings, deps: ServiceDeps, pools: _Pools, metrics: Metrics) -> ASGIApp:
    once = Once(SignedRequests(pools.wakeups))
    api = create_api(deps, once=once, max_body_bytes=API_BODY_BYTES, exposition=metrics.exposition, version=__version__)
    if not settings.console:
        return api
    return beneath("/console", create_console(_console_deps(settings, deps, pools)), api)


def _console_deps(settings: Settings, deps: ServiceDeps, pools: _Pools) -> ConsoleDeps:
    return ConsoleDeps(
        services=deps,
        sessions=Sessions(pools.api),
        requests=SignedRequests(pools.api),
        sight=partial(see, pools.checks),
        quorum=settings.journal_quorum,
        tail=Tail(pools.api, deps.barrier),
        ambient=deps.ambient,
        is_draining=deps.is_draining,
        version=__version__,
    )


@asynccontextmanager
async def _pools(installation: Installation, settings: Settings) -> AsyncIterator[_Pools]:
    """Open the process's pools, which total `RELAY_DATABASE_POOL` connections."""
    left = settings.database_pool - GATEWAY_OWN
    async with (
        installation.database(f"{NAME} appends", _APPENDING, within=APPEND_SECONDS) as appends,
        installation.database(f"{NAME} wake-ups", _WAKING, commits=Commits.LAZY, within=APPEND_SECONDS) as wakeups,
        installation.database(GATEWAY_SESSION, _CHECKING, within=API_SECONDS) as checks,
        installation.database(BARRIER, _BARRIER, commits=Commits.AS_SERVER_SAYS, within=APPEND_SECONDS) as barrier,
        installation.pooled(f"{NAME} api", left, within=API_SECONDS) as api,
    ):
        yield _Pools(appends, wakeups, checks, barrier, api)


if __name__ == "__main__":
    sys.exit(main(Role.GATEWAY, run_gateway))
