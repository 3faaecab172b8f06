"""Build and run a dispatcher worker.

Metrics are served until the last outcome has been recorded.
"""

from __future__ import annotations

import asyncio
import logging
import sys
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from functools import partial

from starlette.types import ASGIApp

from relay import __version__, broker
from relay.app.connections import check_connections, of_dispatchers
from relay.app.installation import Installation, check_quorum, check_ready, find
from relay.app.wiring.broker import broker_address
from relay.app.wiring.dispatcher_http import dispatcher_http
from relay.app.wiring.egress import platforms_of, policy_of, tell_of_bug
from relay.app.wiring.key_warnings import tell_of_keys
from relay.app.wiring.metrics import numbers_of
from relay.app.wiring.retention import windows_of
from relay.app.wiring.runtime import ambient
from relay.app.wiring.stats_buffer import Tally
from relay.app.wiring.telemetry import accounts, emit_to, spans_of
from relay.dispatcher import ClaimTuning, Directory, Dispatcher, Fleet, Flight, Stores, Tuning
from relay.dispatcher.dispatcher import Deliver
from relay.domain import ids
from relay.domain.runtime import Ambient
from relay.domain.telemetry.broadcast import Broadcast
from relay.domain.telemetry.events import Process
from relay.net import HttpSender, NoAuthorities, SendLimits
from relay.process.context import Work
from relay.process.errors import CannotRun
from relay.process.roles import Role
from relay.process.sockets import address_of
from relay.process.worker import main
from relay.settings import Settings
from relay.settings.loader import LEASE_MARGIN_SECS
from relay.store.db.database import Commits, Database
from relay.store.endpoints.config import Destinations
from relay.store.history.signal_rollup import SignalDays
from relay.store.history.signals import Signals
from relay.store.maintenance.health import Health, Promises
from relay.store.maintenance.retention import Retention
from relay.store.queue.acks import Acks
from relay.store.queue.announcements import Announcing
from relay.store.queue.deliveries import Gates, Queue
from relay.store.queue.wakeups import WakeupListener
from relay.store.replication.quorum import examine
from relay.transports.registry import prepare
from relay.web.server.server import serve

NAME = "relay dispatcher"

logger = logging.getLogger("relay")

PROOF_SECONDS = 0.25
"""The longest that a claimed batch waits for quorum confirmation, because it also delays the batches behind it."""

WORKING_SECONDS = 10.0
"""The timeout for a claim, a batch of outcomes or a heartbeat. It limits how long a silently dropped database
connection can delay deliveries.
"""

_LISTENING, _CLAIMING, _HOUSEKEEPING, _RETAINING, _ANNOUNCING = 1, 1, 2, 1, 1
"""Dedicated connections for wake-ups, claims, housekeeping (one of which holds the reporting lock), retention and
publishing to the broker. The rest of `RELAY_DATABASE_POOL` records outcomes and reads endpoints.
"""

RETAINING_SECONDS = 900.0
"""The timeout for one retention step, which may scan a whole day of many millions of events."""


@dataclass(frozen=True, slots=True)
class _Pools:
    claims: Database
    records: Database
    housekeeping: Database
    retaining: Database
    announcing: Database | None


async def run_dispatcher(work: Work) -> None:
    """Dispatch until asked to stop. Raise `CannotRun` if the database or the encryption keys are unusable."""
    installation = find(work.settings)
    world = ambient()
    async with _pools(installation, work.settings) as pools:
        await check_ready(pools.records, installation.vault())
        await check_quorum(partial(examine, pools.records, work.settings.journal_quorum))
        await check_connections(pools.records, of_dispatchers(work.settings), work.settings)
        await tell_of_keys(pools.records, installation.vault())
        await _settle(pools, installation, work.settings)
        with numbers_of(Process.DISPATCHER, work) as metrics:
            spans = spans_of(Process.DISPATCHER, work.settings.otlp_endpoint)
            tally = Tally(Signals(pools.housekeeping), world)
            emit = emit_to(metrics, work.lines, spans, tally)
            dispatcher = _dispatcher(installation, work, pools, world, emit)
            try:
                async with accounts(work.lines, spans, tally, world, emit):
                    trouble = None if work.settings.broker_url is None else dispatcher.trouble
                    http = dispatcher_http(metrics.exposition, work.stop.is_set, trouble)
                    await _run(dispatcher, http, work)
            except ExceptionGroup as trouble:
                if trouble.subgroup(NoAuthorities) is None:
                    raise
                raise CannotRun(
                    "No CA bundle was found, so endpoints cannot be verified. Install the ca-certificates package."
                ) from trouble


async def _settle(pools: _Pools, installation: Installation, settings: Settings) -> None:
    """Close circuit breakers if they are now disabled, and warn about endpoint timeouts that exceed the lease."""
    await Queue(pools.claims, pools.records, gates_of(settings)).close_breakers()
    cut = await _destinations(pools, installation, settings).beyond_timeout()
    if cut:
        detail = (
            f"These endpoints have a timeout_seconds above the {_most_timeout(settings):g} s that "
            "RELAY_LEASE_SECS allows, so it is capped. Lower their timeout or raise RELAY_LEASE_SECS."
        )
        logger.warning("timeouts_cut", extra={"fields": {"endpoints": cut, "detail": detail}})


def _destinations(pools: _Pools, installation: Installation, settings: Settings) -> Destinations:
    return Destinations(
        pools.records,
        installation.vault(),
        default_retry=settings.retry,
        most_timeout_seconds=_most_timeout(settings),
    )


def _most_timeout(settings: Settings) -> float:
    return settings.lease_secs - LEASE_MARGIN_SECS


async def _run(dispatcher: Dispatcher, http: ASGIApp, work: Work) -> None:
    """Dispatch until asked to stop, and serve metrics until the dispatcher has finished."""
    closing = asyncio.Event()
    async with asyncio.TaskGroup() as group:
        group.create_task(serve(http, work.listener, stop=closing, ready=work.ready, drain_seconds=1.0))
        await dispatcher.run(work.stop)
        closing.set()


def _dispatcher(installation: Installation, work: Work, pools: _Pools, world: Ambient, emit: Broadcast) -> Dispatcher:
    settings = work.settings
    destinations = _destinations(pools, installation, settings)
    ready = partial(
        prepare,
        user_agent=f"Relay/{__version__}",
        timeout_seconds=settings.total_timeout_secs,
        platforms=platforms_of(settings),
        traces=settings.otlp_endpoint is not None,
    )
    process = ids.uuid7(int(world.now().timestamp() * 1000), world.entropy(ids.ENTROPY_BYTES))
    return Dispatcher(
        process=process,
        stores=Stores(
            queue=Queue(pools.claims, pools.records, gates_of(settings)),
            acks=Acks(pools.housekeeping),
            health=Health(pools.housekeeping),
            retention=Retention(pools.retaining),
            signals=Signals(pools.housekeeping),
            signal_days=SignalDays(pools.retaining),
            wakeups=WakeupListener(installation.dsn.expose(), name=f"{NAME} wake-ups"),
            fleet=_fleet(settings, pools, str(process), emit),
        ),
        directory=Directory(destinations, ready),
        make_sender=partial(_sender, settings, world),
        tuning=tuning_of(settings, drain_seconds=work.drain_seconds),
        ambient=world,
        emit=emit,
        address=str(address_of(work.listener)),
    )


def _fleet(settings: Settings, pools: _Pools, consumer: str, emit: Broadcast) -> Fleet | None:
    address = broker_address(settings)
    if address is None or pools.announcing is None:
        return None
    return Fleet(
        broker.RedisStreams(address, consumer=consumer, emit=emit), Announcing(pools.announcing, gates_of(settings))
    )


def tuning_of(settings: Settings, *, drain_seconds: float) -> Tuning:
    return Tuning(
        claim=ClaimTuning(
            batch=settings.claim_batch, lease_seconds=settings.lease_secs, poll_seconds=settings.poll_secs
        ),
        concurrency=settings.global_concurrency,
        max_payload_bytes=settings.max_payload_bytes,
        heartbeat_seconds=settings.heartbeat_secs,
        drain_seconds=drain_seconds,
        promises=Promises(settings.retry.window_seconds, settings.receipt_deadline_secs),
        windows=windows_of(settings),
        quorum=settings.journal_quorum,
        quorum_seconds=min(settings.journal_timeout_ms / 1000, PROOF_SECONDS),
        sweep_seconds=settings.broker_sweep_secs,
    )


def gates_of(settings: Settings) -> Gates:
    """Return the settings that decide when an endpoint is blocked."""
    return Gates(breaker=settings.breaker_policy, timeout_seconds=settings.total_timeout_secs)


def send_limits_of(settings: Settings) -> SendLimits:
    """Return the sender's limits.

    Concurrency is limited per endpoint before a request starts. There is no lower per-host limit, because requests to
    endpoints on one host would then spend their timeouts waiting for each other.
    """
    return SendLimits(
        connect_seconds=settings.connect_timeout_secs,
        silence_seconds=settings.read_timeout_secs,
        response_cap_bytes=settings.response_cap_bytes,
        connections=settings.global_concurrency,
        connections_per_host=settings.global_concurrency,
    )


def _sender(settings: Settings, world: Ambient, deliver: Deliver) -> HttpSender[Flight]:
    return HttpSender(
        policy=policy_of(settings),
        limits=send_limits_of(settings),
        clock=world.monotonic,
        deliver=deliver,
        on_fault=tell_of_bug,
    )


@asynccontextmanager
async def _pools(installation: Installation, settings: Settings) -> AsyncIterator[_Pools]:
    """Open the process's pools, which total `RELAY_DATABASE_POOL` connections."""
    left = settings.database_pool - _LISTENING - _CLAIMING - _HOUSEKEEPING - _RETAINING
    if settings.broker_url is not None:
        left -= _ANNOUNCING
    async with (
        AsyncExitStack() as stack,
        installation.database(f"{NAME} claims", _CLAIMING, commits=Commits.LAZY, within=WORKING_SECONDS) as claims,
        installation.database(f"{NAME} records", left, within=WORKING_SECONDS) as records,
        installation.database(f"{NAME} housekeeping", _HOUSEKEEPING, within=WORKING_SECONDS) as housekeeping,
        installation.database(f"{NAME} retention", _RETAINING, within=RETAINING_SECONDS) as retaining,
    ):
        announcing = None
        if settings.broker_url is not None:
            announcing = await stack.enter_async_context(
                installation.database(f"{NAME} announcing", _ANNOUNCING, within=WORKING_SECONDS)
            )
        yield _Pools(claims, records, housekeeping, retaining, announcing)


if __name__ == "__main__":
    sys.exit(main(Role.DISPATCHER, run_dispatcher))
