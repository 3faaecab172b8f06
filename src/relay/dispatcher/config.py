"""The settings and stores that a dispatcher is built from."""

from dataclasses import dataclass, field

from relay.broker import Broker
from relay.dispatcher.broker.consumer import ConsumerTuning
from relay.dispatcher.broker.mode import MIN_COOLDOWN_SECONDS
from relay.dispatcher.maintenance.stats_rollup import ROLLUP_INTERVAL_SECONDS
from relay.dispatcher.pipeline.claimer import ClaimConfig
from relay.dispatcher.pipeline.payloads import MIN_BUDGET_BYTES
from relay.dispatcher.pipeline.recorder import QUIET_SECONDS
from relay.domain.telemetry.events import Loop
from relay.store.db.database import Database
from relay.store.endpoints.destinations import Destinations
from relay.store.maintenance.health import DEFAULT_DEADLINES, DeliveryDeadlines, HealthStore
from relay.store.maintenance.retention import DEFAULT_RETENTION, RetentionPeriods
from relay.store.queue.announcements import PublisherElection
from relay.store.queue.deliveries import Queue
from relay.store.queue.wakeups import WakeupListener


@dataclass(frozen=True, slots=True)
class DispatcherConfig:
    """The dispatcher's settings."""

    claim: ClaimConfig
    concurrency: int
    """Maximum number of simultaneous sends."""
    max_payload_bytes: int
    heartbeat_seconds: float
    drain_seconds: float
    """Time allowed at shutdown for sends in progress to finish."""
    deadlines: DeliveryDeadlines = DEFAULT_DEADLINES
    """The ages at which deliveries count as overdue."""
    windows: RetentionPeriods = DEFAULT_RETENTION
    quorum: int = 1
    """Number of database servers that must store an event before it is sent."""
    quorum_seconds: float = 0.25
    """How long a batch of deliveries waits for its events to be replicated."""
    sweep_seconds: float = 15.0
    """How long a delivery may stay unclaimed before its id is published to the broker again."""
    quiet_seconds: float = QUIET_SECONDS
    """Interval at which the recorder of attempt results reports that it is alive while idle."""
    condense_seconds: float = ROLLUP_INTERVAL_SECONDS
    """Interval between rollups of per-minute statistics into daily rows."""
    broker_rest_seconds: float = MIN_COOLDOWN_SECONDS
    """Minimum time before the broker is used again after a failure."""
    expiry_wait_seconds: float = 3.0
    """How long the first claim waits while Relay dead-letters the deliveries that expired when no dispatcher ran."""
    payload_budget_bytes: int = MIN_BUDGET_BYTES
    """Memory for large payloads, unless `max_payload_bytes` requires more."""
    consumer: ConsumerTuning = field(default_factory=ConsumerTuning)
    """The intervals and limits for reading from the broker."""
    maintenance: frozenset[Loop] = frozenset(Loop)
    """The maintenance loops to run."""


@dataclass(frozen=True, slots=True)
class BrokerDependencies:
    """The broker and the publisher election, which a dispatcher needs in broker mode."""

    broker: Broker
    election: PublisherElection


@dataclass(frozen=True, slots=True)
class DispatcherStores:
    """The database stores that a dispatcher uses.

    `records`, `housekeeping` and `retention` are the connection pools on which the maintenance loops build their own
    stores. If `fleet` is set, the dispatcher uses a broker instead of polling.
    """

    queue: Queue
    health: HealthStore
    wakeups: WakeupListener
    destinations: Destinations
    records: Database
    housekeeping: Database
    retention: Database
    fleet: BrokerDependencies | None = None
