"""The stores, settings and per-process state that use cases depend on."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property

from relay.domain.delivery.backoff import RetryPolicy
from relay.domain.egress.policy import EgressPolicy
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener
from relay.sandbox.pool import Judge
from relay.services.publisher import Publisher
from relay.services.readiness import CHECK_SECONDS, Readiness
from relay.services.receipts.batcher import Acking
from relay.services.receipts.waiting import Waiting
from relay.services.signals.cache import Looks
from relay.store.auth.audit import Audit
from relay.store.auth.credentials import Issuer
from relay.store.dead_letters.listing import DeadLetters
from relay.store.dead_letters.redrive import Redrives
from relay.store.endpoints.config import Destinations, Endpoints
from relay.store.endpoints.health import EndpointsHealth
from relay.store.history.listing import History
from relay.store.history.receipts import Receipts
from relay.store.history.signals import Signals
from relay.store.journal.schemas import Schemas
from relay.store.maintenance.health import Health
from relay.store.queue.acks import Acks
from relay.store.queue.deliveries import Queue
from relay.store.replication.barrier import Barrier
from relay.transports.base import Platforms
from relay.web.auth.authenticator import Prover


@dataclass(frozen=True, slots=True)
class EndpointLimits:
    """Installation-wide defaults and limits for endpoint options.

    `in_flight` is the default for `max_in_flight`, and `most_in_flight` is its maximum. `most_timeout_seconds` leaves
    enough of the lease to record an attempt's result. `retry` is the policy that an endpoint's own settings override.
    """

    in_flight: int
    most_in_flight: int
    most_timeout_seconds: float
    retry: RetryPolicy


@dataclass(frozen=True)
class ServiceDeps:
    """The dependencies of all use cases. Create one instance per process.

    `wake` notifies dispatchers that deliveries are due. `is_leaving` is true once the process has been asked to stop,
    and `is_draining` once it accepts no more work. `credential_turn_seconds` limits how long a credential change waits
    for earlier changes in the same process.
    """

    endpoints: Endpoints
    endpoints_health: EndpointsHealth
    destinations: Destinations
    receipts: Receipts
    history: History
    dead_letters: DeadLetters
    redrives: Redrives
    acks: Acks
    audit: Audit
    queue: Queue
    signals: Signals
    schemas: Schemas
    judge: Judge
    issuer: Issuer
    prover: Prover
    health: Health
    intake: Health
    barrier: Barrier
    publisher: Publisher
    ambient: Ambient
    emit: Listener
    egress: EgressPolicy
    platforms: Platforms
    limits: EndpointLimits
    secret_overlap_seconds: float
    ready_late_seconds: float
    wake: Callable[[], None]
    is_leaving: Callable[[], bool]
    is_draining: Callable[[], bool]
    ready_check_seconds: float = CHECK_SECONDS
    credential_turn_seconds: float = 5.0

    @cached_property
    def readiness(self) -> Readiness:
        return Readiness(
            health=self.health,
            intake=self.intake,
            barrier=self.barrier,
            ambient=self.ambient,
            late_seconds=self.ready_late_seconds,
            check_seconds=self.ready_check_seconds,
        )

    @cached_property
    def receipt_watcher(self) -> Waiting:
        return Waiting(receipts=self.receipts, ambient=self.ambient, is_draining=self.is_draining)

    @cached_property
    def signals_cache(self) -> Looks:
        return Looks(self.signals, self.ambient)

    @cached_property
    def ack_batcher(self) -> Acking:
        return Acking(acks=self.acks, ambient=self.ambient, emit=self.emit)
