"""The telemetry events from which logs, metrics and traces are derived.

Code emits these values, and listeners format them. Per-delivery events are batched: one `AttemptsRecorded` covers a
whole transaction.

Log names and field names are public. The first sentence of each docstring appears in the log reference. Metric labels
come only from enums and endpoint names, and no event contains a credential.
"""

from collections.abc import Callable, Iterable

from relay.domain.delivery.attempt import AttemptTelemetry
from relay.domain.events.ingest_failure import RejectReason as RejectReason
from relay.domain.telemetry import maintenance as maintenance  # Importing it declares its events.
from relay.domain.telemetry.declaration import EVENT_TYPES as EVENT_TYPES
from relay.domain.telemetry.declaration import TelemetryEvent as TelemetryEvent
from relay.domain.telemetry.events.backups import BackupsMeasured as BackupsMeasured
from relay.domain.telemetry.events.broker import BrokerEmptied as BrokerEmptied
from relay.domain.telemetry.events.broker import BrokerEntriesDropped as BrokerEntriesDropped
from relay.domain.telemetry.events.broker import BrokerModeChanged as BrokerModeChanged
from relay.domain.telemetry.events.deliveries import AttemptsRecorded as AttemptsRecorded
from relay.domain.telemetry.events.deliveries import ClockCompared as ClockCompared
from relay.domain.telemetry.events.deliveries import ClockSetBack as ClockSetBack
from relay.domain.telemetry.events.deliveries import ConcurrencySlotAwaited as ConcurrencySlotAwaited
from relay.domain.telemetry.events.deliveries import DeadLettered as DeadLettered
from relay.domain.telemetry.events.deliveries import DeferralsRecorded as DeferralsRecorded
from relay.domain.telemetry.events.deliveries import DeliveriesAcked as DeliveriesAcked
from relay.domain.telemetry.events.deliveries import DeliveriesClaimed as DeliveriesClaimed
from relay.domain.telemetry.events.deliveries import DeliveriesHandedBack as DeliveriesHandedBack
from relay.domain.telemetry.events.deliveries import DeliveryCrashed as DeliveryCrashed
from relay.domain.telemetry.events.deliveries import EndpointBlocked as EndpointBlocked
from relay.domain.telemetry.events.deliveries import InFlightChanged as InFlightChanged
from relay.domain.telemetry.events.deliveries import LeasesLost as LeasesLost
from relay.domain.telemetry.events.deliveries import LeasesReaped as LeasesReaped
from relay.domain.telemetry.events.deliveries import ReceiptsClosed as ReceiptsClosed
from relay.domain.telemetry.events.deliveries import ReceiptsRedriven as ReceiptsRedriven
from relay.domain.telemetry.events.deliveries import RetriesScheduled as RetriesScheduled
from relay.domain.telemetry.events.deliveries import SendsFailedLocally as SendsFailedLocally
from relay.domain.telemetry.events.disk import DiskAcceptsEvents as DiskAcceptsEvents
from relay.domain.telemetry.events.disk import DiskFilled as DiskFilled
from relay.domain.telemetry.events.disk import DiskMeasured as DiskMeasured
from relay.domain.telemetry.events.disk import DiskRecovered as DiskRecovered
from relay.domain.telemetry.events.disk import DiskSpaceLow as DiskSpaceLow
from relay.domain.telemetry.events.endpoints import BreakerMoved as BreakerMoved
from relay.domain.telemetry.events.endpoints import EmailNotSent as EmailNotSent
from relay.domain.telemetry.events.endpoints import EmailSent as EmailSent
from relay.domain.telemetry.events.endpoints import EndpointDisabled as EndpointDisabled
from relay.domain.telemetry.events.endpoints import EndpointThrottled as EndpointThrottled
from relay.domain.telemetry.events.gateway import AppendCommitted as AppendCommitted
from relay.domain.telemetry.events.gateway import DurabilityKnown as DurabilityKnown
from relay.domain.telemetry.events.gateway import EventsAccepted as EventsAccepted
from relay.domain.telemetry.events.gateway import IdempotentReplay as IdempotentReplay
from relay.domain.telemetry.events.gateway import JournalCouldNotWrite as JournalCouldNotWrite
from relay.domain.telemetry.events.gateway import QuorumFailed as QuorumFailed
from relay.domain.telemetry.events.gateway import QuorumLost as QuorumLost
from relay.domain.telemetry.events.gateway import QuorumRegained as QuorumRegained
from relay.domain.telemetry.events.gateway import RedundancyMeasured as RedundancyMeasured
from relay.domain.telemetry.events.gateway import RequestFailed as RequestFailed
from relay.domain.telemetry.events.gateway import RequestRefused as RequestRefused
from relay.domain.telemetry.events.gateway import RequestServed as RequestServed
from relay.domain.telemetry.events.gateway import VendorRequestRejected as VendorRequestRejected
from relay.domain.telemetry.events.processes import LogLinesDropped as LogLinesDropped
from relay.domain.telemetry.events.processes import Loop as Loop
from relay.domain.telemetry.events.processes import LoopCrashed as LoopCrashed
from relay.domain.telemetry.events.processes import LoopRetrying as LoopRetrying
from relay.domain.telemetry.events.processes import LoopStarted as LoopStarted
from relay.domain.telemetry.events.processes import LoopStopped as LoopStopped
from relay.domain.telemetry.events.processes import LoopSucceeded as LoopSucceeded
from relay.domain.telemetry.events.processes import Process as Process
from relay.domain.telemetry.events.processes import ProcessDraining as ProcessDraining
from relay.domain.telemetry.events.processes import ProcessStarted as ProcessStarted
from relay.domain.telemetry.events.processes import ProcessStopped as ProcessStopped
from relay.domain.telemetry.events.processes import SpansDropped as SpansDropped

Listener = Callable[[TelemetryEvent], None]
"""A callback that receives telemetry events in order. The emitting task calls it, so it must not block or raise."""


def attempts_recorded(attempts: Iterable[AttemptTelemetry], seconds: float) -> AttemptsRecorded:
    return AttemptsRecorded(tuple(attempts), seconds)
