"""Assemble, start and drain one process's gateway."""

from __future__ import annotations

from dataclasses import dataclass

from starlette.types import ASGIApp

from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener
from relay.gateway.append.appender import DEFAULT_TUNING, MOST_WAITING, Appender, AppendTuning
from relay.gateway.append.wakeups import Wakeups
from relay.gateway.publisher import JournalPublisher
from relay.gateway.route_cache import Snapshots
from relay.gateway.routes import batch
from relay.gateway.routes import single as ingest
from relay.gateway.routes.batch import Batch
from relay.gateway.routes.senders import Senders
from relay.gateway.routes.single import Ingest
from relay.gateway.validation import Checks
from relay.sandbox.pool import Judge
from relay.store.endpoints.config import Endpoints
from relay.store.journal.append import Journal
from relay.store.journal.schemas import Schemas
from relay.store.queue.wakeups import WakeupSender
from relay.store.replication.barrier import Barrier
from relay.web.auth.caller import Register


@dataclass(frozen=True, slots=True)
class IngestLimits:
    """The gateway's limits.

    `payload_bytes` limits one event and `batch_bytes` one batch request. `max_waiting` limits the events queued for an
    append. `traces` enables request spans, whose context is stored with the events.
    """

    payload_bytes: int
    batch_bytes: int
    waiting: int = MOST_WAITING
    traces: bool = False
    tuning: AppendTuning = DEFAULT_TUNING


@dataclass(frozen=True, slots=True)
class Rulebook:
    """The sources of routing rules and schemas.

    `endpoints` and `catalog` use the append's connections. `schemas` loads individual schemas and must use other
    connections, so that it cannot delay an append.
    """

    endpoints: Endpoints
    catalogue: Schemas
    schemas: Schemas
    judge: Judge


@dataclass(frozen=True, slots=True)
class Gateway:
    """A running gateway. `routes` maps paths to ASGI apps, and services publish through `publisher`."""

    routes: dict[str, ASGIApp]
    publisher: JournalPublisher
    snapshots: Snapshots
    register: Register
    appender: Appender
    wakeups: Wakeups
    ambient: Ambient

    async def start(self) -> None:
        """Preload the routing rules and credentials for the first event. Raises `StoreUnavailable`."""
        await self.snapshots.current()
        await self.register.known()

    async def drain(self, within: float) -> int:
        """Reject new events, and finish queued events and notifications within `timeout` seconds.

        Return the number of abandoned events. No task of this gateway runs afterward.
        """
        ends = self.ambient.monotonic() + within
        abandoned = await self.appender.drain(within)
        await self.wakeups.finish(max(0.0, ends - self.ambient.monotonic()))
        return abandoned


def create_gateway(
    *,
    journal: Journal,
    rulebook: Rulebook,
    senders: Senders,
    wakeups: WakeupSender,
    ambient: Ambient,
    emit: Listener,
    barrier: Barrier,
    limits: IngestLimits,
) -> Gateway:
    """Create a gateway.

    `wakeups` needs its own connection pool, or one with a connection to spare during an append. The caller runs
    `barrier` and the validator pool, and must keep them running until the gateway has drained.
    """
    snapshots = Snapshots(rulebook.endpoints, rulebook.catalogue)
    checks = Checks(snapshots=snapshots, schemas=rulebook.schemas, judge=rulebook.judge, ambient=ambient)
    waker = Wakeups(wakeups, ambient)
    appender = Appender(
        journal=journal,
        register=senders.register,
        checks=checks,
        wakeups=waker,
        ambient=ambient,
        emit=emit,
        barrier=barrier,
        most_waiting=limits.waiting,
        tuning=limits.tuning,
    )
    single = Ingest(
        appender=appender,
        senders=senders,
        checks=checks,
        ambient=ambient,
        emit=emit,
        max_body_bytes=limits.payload_bytes,
        traces=limits.traces,
    )
    several = Batch(
        appender=appender,
        senders=senders,
        checks=checks,
        ambient=ambient,
        emit=emit,
        max_body_bytes=limits.batch_bytes,
        max_payload_bytes=limits.payload_bytes,
        traces=limits.traces,
    )
    publisher = JournalPublisher(appender, senders, checks, ambient, emit, limits.payload_bytes)
    return Gateway(
        {ingest.PATH: single, batch.PATH: several}, publisher, snapshots, senders.register, appender, waker, ambient
    )
