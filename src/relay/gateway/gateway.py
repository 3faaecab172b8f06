"""Assemble, start and drain one process's gateway."""

from __future__ import annotations

from dataclasses import dataclass

from starlette.types import ASGIApp

from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener
from relay.gateway.append.appender import DEFAULT_TUNING, MAX_WAITING, Appender, AppendTuning
from relay.gateway.append.wakeups import DispatcherNotifier
from relay.gateway.publisher import JournalPublisher
from relay.gateway.route_cache import RouteCache
from relay.gateway.routes import batch
from relay.gateway.routes import single as ingest
from relay.gateway.routes.batch import BatchHandler
from relay.gateway.routes.senders import IngestAuth
from relay.gateway.routes.single import EventHandler
from relay.gateway.validation import PayloadValidator
from relay.sandbox.pool import ValidatorPool
from relay.store.endpoints.config import EndpointStore
from relay.store.journal.append import Journal
from relay.store.journal.schemas import SchemaStore
from relay.store.queue.wakeups import WakeupSender
from relay.store.replication.barrier import Barrier
from relay.web.auth.caller import CredentialCache


@dataclass(frozen=True, slots=True)
class IngestLimits:
    """The gateway's limits.

    `payload_bytes` limits one event and `batch_bytes` one batch request. `max_waiting` limits the events queued for an
    append. `traces` enables request spans, whose context is stored with the events.
    """

    payload_bytes: int
    batch_bytes: int
    max_waiting: int = MAX_WAITING
    traces: bool = False
    tuning: AppendTuning = DEFAULT_TUNING


@dataclass(frozen=True, slots=True)
class IngestRules:
    """The stores that provide routing rules and schemas.

    `endpoints` and `catalog` share database connections with journal appends. `schemas` loads individual schemas and
    must use separate connections, so that it cannot delay an append.
    """

    endpoints: EndpointStore
    catalog: SchemaStore
    schemas: SchemaStore
    validator_pool: ValidatorPool


@dataclass(frozen=True, slots=True)
class Gateway:
    """A running gateway. `routes` maps paths to ASGI apps, and services publish through `publisher`."""

    routes: dict[str, ASGIApp]
    publisher: JournalPublisher
    route_cache: RouteCache
    credential_cache: CredentialCache
    appender: Appender
    wakeups: DispatcherNotifier
    runtime: Runtime

    async def start(self) -> None:
        """Preload the routing rules and credentials for the first event. Raises `StoreUnavailable`."""
        await self.route_cache.current()
        await self.credential_cache.cached()

    async def drain(self, timeout: float) -> int:
        """Reject new events, and finish queued events and notifications within `timeout` seconds.

        Return the number of abandoned events. No task of this gateway runs afterward.
        """
        deadline = self.runtime.monotonic() + timeout
        abandoned = await self.appender.drain(timeout)
        await self.wakeups.finish(max(0.0, deadline - self.runtime.monotonic()))
        return abandoned


def create_gateway(
    *,
    journal: Journal,
    rules: IngestRules,
    senders: IngestAuth,
    wakeups: WakeupSender,
    runtime: Runtime,
    emit: Listener,
    barrier: Barrier,
    limits: IngestLimits,
) -> Gateway:
    """Create a gateway.

    `wakeups` needs its own connection pool, or a pool that has a spare connection during an append. `barrier` is the
    component that waits for the standbys to confirm writes. The caller must run `barrier` and the validator pool until
    the gateway has drained.
    """
    route_cache = RouteCache(rules.endpoints, rules.catalog)
    validator = PayloadValidator(
        route_cache=route_cache, schemas=rules.schemas, pool=rules.validator_pool, runtime=runtime
    )
    notifier = DispatcherNotifier(wakeups, runtime)
    appender = Appender(
        journal=journal,
        credential_cache=senders.credential_cache,
        validator=validator,
        wakeups=notifier,
        runtime=runtime,
        emit=emit,
        barrier=barrier,
        max_waiting=limits.max_waiting,
        tuning=limits.tuning,
    )
    event_route = EventHandler(
        appender=appender,
        senders=senders,
        validator=validator,
        runtime=runtime,
        emit=emit,
        max_body_bytes=limits.payload_bytes,
        traces=limits.traces,
    )
    batch_route = BatchHandler(
        appender=appender,
        senders=senders,
        validator=validator,
        runtime=runtime,
        emit=emit,
        max_body_bytes=limits.batch_bytes,
        max_payload_bytes=limits.payload_bytes,
        traces=limits.traces,
    )
    publisher = JournalPublisher(appender, senders, validator, runtime, emit, limits.payload_bytes)
    return Gateway(
        {ingest.PATH: event_route, batch.PATH: batch_route},
        publisher,
        route_cache,
        senders.credential_cache,
        appender,
        notifier,
        runtime,
    )
