"""Telemetry events about processes and their background loops."""

from enum import StrEnum

from relay.domain.telemetry.declaration import DEBUG, ERROR, INFO, WARNING, TelemetryEvent, telemetry_event


class Loop(StrEnum):
    """The supervised background loops."""

    CLAIMER = "claimer"
    WAKEUPS = "wakeups"  # Listens for notifications of new work.
    RECORDER = "recorder"
    REAPER = "reaper"
    RECONCILER = "reconciler"  # Resends deliveries whose explicit ack is overdue.
    REPLAYER = "replayer"  # Runs background jobs, such as replays and recoveries.
    PRUNER = "pruner"
    ERASER = "eraser"
    MAINTAINER = "maintainer"  # Maintains table partitions.
    HEARTBEAT = "heartbeat"
    REPORTER = "reporter"  # Collects the queue's metrics.
    PUBLISHER = "publisher"  # Publishes the IDs of due deliveries to the broker.
    SWEEP = "sweep"  # Publishes unclaimed deliveries again, because the broker can lose messages.
    TALLY = "tally"  # Saves the buffered statistics.
    CONDENSER = "condenser"  # Rolls up health statistics.
    EXPIRER = "expirer"  # Applies the time limits of endpoints and deliveries.
    SEQUENCER = "sequencer"  # Releases each ordering key's next delivery.
    NOTIFIER = "notifier"
    POLLER = "poller"  # Checks which of the other loops have work.
    INDEXER = "indexer"  # Builds the search index.
    COUNTER = "counter"  # Counts deliveries by outcome.


class Process(StrEnum):
    """The role of a process."""

    GATEWAY = "gateway"
    DISPATCHER = "dispatcher"


@telemetry_event(DEBUG)
class LoopStarted(TelemetryEvent):
    """A background loop started."""

    loop: Loop


@telemetry_event(DEBUG)
class LoopSucceeded(TelemetryEvent):
    """A background loop finished an iteration that processed `handled` rows.

    `whole` is false if the iteration was only a partial success, because an earlier error still blocks some of the
    work.
    """

    loop: Loop
    handled: int = 0
    whole: bool = True


@telemetry_event(WARNING, log_name="loop_held_up")
class LoopRetrying(TelemetryEvent):
    """A background loop hit an infrastructure error, such as a database outage, and retries in `restart_seconds`.

    This event is emitted after every failed try. `reason` must not be used as a metric label.
    """

    loop: Loop
    reason: str
    restart_seconds: float


@telemetry_event(ERROR)
class LoopCrashed(TelemetryEvent):
    """A background loop crashed with an unexpected exception and restarts in `restart_seconds`."""

    loop: Loop
    error: BaseException
    restart_seconds: float


@telemetry_event(DEBUG)
class LoopStopped(TelemetryEvent):
    """A background loop stopped because its process is shutting down."""

    loop: Loop


@telemetry_event(DEBUG)  # The log writer itself inserts a line where the dropped ones were.
class LogLinesDropped(TelemetryEvent):
    """Log lines were dropped because the process that reads the log output is too slow or the disk is full."""

    count: int


@telemetry_event(WARNING)  # At most one line a minute.
class SpansDropped(TelemetryEvent):
    """Spans were dropped because the collector is unavailable or too slow. `reason` describes the latest drop."""

    count: int
    reason: str


@telemetry_event(INFO)
class ProcessStarted(TelemetryEvent):
    """A process is ready and listening on `address`."""

    process: Process
    address: str


@telemetry_event(INFO)
class ProcessDraining(TelemetryEvent):
    """A process stopped accepting new work and is finishing the work in progress."""

    process: Process


@telemetry_event(INFO)
class ProcessStopped(TelemetryEvent):
    """A process shut down. `abandoned` is the number of operations that were still unfinished at the deadline."""

    process: Process
    abandoned: int = 0
