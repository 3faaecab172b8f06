"""Turn telemetry events into log entries.

Every event class has a level, and an entry is built only if that level is enabled. Each attempt produces one line at
`info` or above. A blocked loop is logged when it becomes blocked, at most once a minute after that, and when it
resumes. Nothing here blocks.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Sequence
from dataclasses import fields
from typing import Any, assert_never

from relay.domain import ids
from relay.domain.delivery.attempt import AckFact, AttemptFact
from relay.domain.delivery.circuit_breaker import BreakerState
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import Acked, Bury, HandBack, HandBackReason, OutcomeClass, Received, Retry
from relay.domain.telemetry import events as t
from relay.domain.telemetry import maintenance as h
from relay.observability.logs.formatting import Told

DEBUG, INFO, WARNING, ERROR = logging.DEBUG, logging.INFO, logging.WARNING, logging.ERROR

HELD_UP_EVERY_SECONDS = 60.0
"""Minimum interval between lines about the same blocked loop, which retries every few seconds."""

_TOLD_PER_ATTEMPT = frozenset({DeadReason.EXHAUSTED, DeadReason.PERMANENT_FAILURE, DeadReason.REFUSED})
"""Dead-letter reasons that the attempt's own line already reports."""

_TOLD_OTHERWISE = frozenset({HandBackReason.GATE, HandBackReason.LOCAL})
"""Hand-back reasons that another event already reports."""


def _of_dead_letter(happening: t.DeadLettered) -> int:
    """debug if an attempt's line reports it, otherwise warning"""
    return DEBUG if happening.reason in _TOLD_PER_ATTEMPT and not happening.delivery_ids else WARNING


def _of_hand_back(happening: t.DeliveriesHandedBack) -> int:
    """debug for a blocked endpoint or a local error, otherwise info"""
    return DEBUG if happening.reason in _TOLD_OTHERWISE else INFO


def _of_breaker(happening: t.BreakerMoved) -> int:
    """warning when it opens, otherwise info"""
    return WARNING if happening.state is BreakerState.OPEN else INFO


def _of_broker(happening: t.BrokerModeChanged) -> int:
    """warning when the broker is lost, info when it is back"""
    return INFO if happening.active else WARNING


LEVELS: dict[type[t.Happening], int | Callable[[Any], int]] = {
    t.RequestRefused: DEBUG,  # Any client can trigger these, so they are only counted.
    t.RequestFailed: DEBUG,  # The underlying cause is logged separately.
    t.RequestServed: DEBUG,
    t.EventsAccepted: DEBUG,
    t.IdempotentReplay: DEBUG,
    t.AppendCommitted: DEBUG,
    t.JournalCouldNotWrite: DEBUG,  # The failed append is logged separately.
    t.QuorumFailed: DEBUG,  # The start and end of an outage are logged separately.
    t.QuorumLost: ERROR,
    t.QuorumRegained: WARNING,
    t.DurabilityKnown: INFO,
    t.DeliveriesClaimed: DEBUG,
    t.AttemptsRecorded: INFO,  # One line per attempt.
    t.RetriesScheduled: DEBUG,
    t.LaneFoundClosed: DEBUG,
    t.DeferralsRecorded: DEBUG,
    t.DeliveriesHandedBack: _of_hand_back,
    t.SendsFailedHere: WARNING,
    t.DeliveryMetBug: ERROR,
    t.PermitsAwaited: DEBUG,
    t.InFlightChanged: DEBUG,
    t.ClockCompared: DEBUG,
    t.LeasesLost: WARNING,
    t.LeasesReaped: WARNING,
    t.DeadLettered: _of_dead_letter,
    t.DeliveriesAcked: INFO,  # One line per acknowledgment.
    t.ReceiptsClosed: DEBUG,
    t.ReceiptsRedriven: INFO,
    t.BreakerMoved: _of_breaker,
    t.LaneHeld: INFO,
    t.EndpointDisabled: WARNING,
    h.QueueMeasured: DEBUG,
    h.ReportingEnded: INFO,
    t.BrokerModeChanged: _of_broker,
    t.BrokerEmptied: WARNING,
    t.BrokerEntriesDropped: WARNING,
    h.BrokerStrangersFound: WARNING,
    h.DaysDropped: INFO,
    h.EventsPruned: INFO,
    t.LoopStarted: DEBUG,
    t.LoopSucceeded: DEBUG,
    t.LoopHeldUp: WARNING,
    t.LoopCrashed: ERROR,
    t.LoopStopped: DEBUG,
    t.SpansDropped: WARNING,  # At most one line a minute.
    t.LogLinesDropped: DEBUG,  # The writer inserts its own line at the gap.
    t.ProcessStarted: INFO,
    t.ProcessDraining: INFO,
    t.ProcessStopped: INFO,
}


ATTEMPT_EVENTS = {
    "delivery_acked": ("info", "A delivery was acknowledged, by its response or explicitly."),
    "delivery_received": ("info", "An endpoint received a delivery and will acknowledge it explicitly."),
    "delivery_retries": ("info", "An attempt failed, and the delivery will be retried in `in_seconds`."),
    "delivery_dead": ("warning", "The last attempt failed, and the delivery is in the dead-letter queue."),
    "delivery_handed_back": ("info", "A delivery was returned to its queue without using an attempt."),
}
"""The level and description of the log event for each way in which an attempt can end."""

LOOP_RESUMED = ("loop_resumed", "A blocked loop resumed.")

_FOR_SPANS = "trace"
"""The telemetry event field that is never logged."""

MOST_SHOWN = 20
"""Lists in a log line are truncated to this length. The `count` field has the full number."""

Tell = Callable[[Sequence[Told]], None]


def log_listener(
    logger: logging.Logger | None = None, *, tell: Tell | None = None, clock: Callable[[], float] = time.monotonic
) -> t.Listener:
    """Return a listener that logs telemetry events, by default to the `relay` logger.

    If `write_entries` is given, it receives batches. Otherwise each entry becomes its own record. `clock` returns
    seconds.
    """
    return _Lines(logging.getLogger("relay") if logger is None else logger, tell, clock)


class _Lines:
    def __init__(self, logger: logging.Logger, tell: Tell | None, clock: Callable[[], float]) -> None:
        self._logger = logger
        self._tell_many = self._tell_each if tell is None else tell
        self._clock = clock
        self._held_up_since: dict[t.Loop, float] = {}
        self._held_up_told: dict[t.Loop, float] = {}
        self._spans_untold = 0
        self._spans_told: float | None = None

    def __call__(self, happening: t.Happening) -> None:
        if type(happening) is t.AttemptsRecorded:
            self._attempts(happening)
            return
        if type(happening) is t.DeliveriesAcked:
            self._acks(happening)
            return
        if type(happening) is t.SpansDropped:
            told = self._dropped(happening)
            if told is None:
                return
            happening = told
        elif type(happening) is t.LoopHeldUp:
            if not self._is_news(happening.loop):
                return
        elif type(happening) is t.LoopSucceeded and happening.whole and happening.loop in self._held_up_since:
            self._resumed(happening.loop)
        level = LEVELS[type(happening)]
        level = level if isinstance(level, int) else level(happening)
        if self._logger.isEnabledFor(level):
            self._tell(level, happening)

    def _tell(self, level: int, happening: t.Happening) -> None:
        told: dict[str, object] = {
            column.name: getattr(happening, column.name) for column in fields(happening) if column.name != _FOR_SPANS
        }
        for column, value in told.items():
            if isinstance(value, tuple) and len(value) > MOST_SHOWN:
                told[column] = value[:MOST_SHOWN]
        error = told.get("error")
        self._write(level, t.name_of(happening), told, error if isinstance(error, BaseException) else None)

    def _is_news(self, loop: t.Loop) -> bool:
        """Return whether enough time has passed to log this blocked loop again."""
        now = self._clock()
        told_at = self._held_up_told.get(loop)
        if told_at is not None and now - told_at < HELD_UP_EVERY_SECONDS:
            return False
        self._held_up_told[loop] = now
        self._held_up_since.setdefault(loop, now)
        return True

    def _dropped(self, happening: t.SpansDropped) -> t.SpansDropped | None:
        """Accumulate dropped spans. Return the total if it is time to log it, otherwise None."""
        self._spans_untold += happening.count
        now = self._clock()
        if self._spans_told is not None and now - self._spans_told < HELD_UP_EVERY_SECONDS:
            return None
        told = t.SpansDropped(self._spans_untold)
        self._spans_untold, self._spans_told = 0, now
        return told

    def _resumed(self, loop: t.Loop) -> None:
        seconds = round(self._clock() - self._held_up_since.pop(loop), 1)
        if self._logger.isEnabledFor(INFO):
            self._write(INFO, LOOP_RESUMED[0], {"loop": loop, "held_up_seconds": seconds})

    def _attempts(self, happening: t.AttemptsRecorded) -> None:
        """Log every attempt, or only the dead-lettered ones if `info` is disabled."""
        if self._logger.isEnabledFor(INFO):
            self._tell_many([_of_attempt(attempt) for attempt in happening.attempts])
        elif happening.counts[OutcomeClass.SUCCESS] < len(happening.attempts):
            told = [_of_attempt(attempt) for attempt in happening.attempts if type(attempt.verdict) is Bury]
            if told and self._logger.isEnabledFor(WARNING):
                self._tell_many(told)

    def _acks(self, happening: t.DeliveriesAcked) -> None:
        if self._logger.isEnabledFor(INFO):
            self._tell_many([_of_ack(ack) for ack in happening.acks])

    def _tell_each(self, told: Sequence[Told]) -> None:
        for each in told:
            self._write(*each)

    def _write(self, level: int, name: str, told: dict[str, object], error: BaseException | None = None) -> None:
        """Build the record directly, which skips the logger's lookup of the calling line."""
        exc_info = None if error is None else (type(error), error, error.__traceback__)
        logger = self._logger
        logger.handle(logger.makeRecord(logger.name, level, "", 0, name, (), exc_info, extra={"fields": told}))


def _of_attempt(attempt: AttemptFact) -> Told:
    """Build an attempt's log entry from its IDs, outcome and timings."""
    told: dict[str, object] = {
        "delivery_id": attempt.delivery_id,
        "receipt_id": ids.write(ids.RECEIPT, attempt.receipt_id),
        "event_id": attempt.event_id,
        "event_type": attempt.event_type,
        "tenant": attempt.tenant,
        "consumer": attempt.consumer,
        "attempt": attempt.attempt,
        "generation": attempt.generation,
        "outcome": attempt.outcome_class,
        "status_code": attempt.status_code,
        "error_class": attempt.error_class,
        "claim_ms": round(attempt.claim_seconds * 1000, 1),
        "gate_ms": round(attempt.gate_seconds * 1000, 1),
        "send_ms": round(attempt.send_seconds * 1000, 1),
        "persist_ms": round(attempt.persist_seconds * 1000, 1),
        "total_ms": round(attempt.total_seconds * 1000, 1),
    }
    if attempt.forwarded and (parent := attempt.forwarded[0])[0] == "traceparent":
        told["trace_id"] = parent[1][3:35]
    match attempt.verdict:
        case Acked():
            return Told(INFO, "delivery_acked", told)
        case Received():
            return Told(INFO, "delivery_received", told)
        case Retry(delay_seconds, reason):
            return Told(INFO, "delivery_retries", told | {"reason": reason, "in_seconds": round(delay_seconds, 3)})
        case Bury(dead_reason, reason):
            return Told(WARNING, "delivery_dead", told | {"reason": reason, "dead_reason": dead_reason})
        case HandBack(hand_back_reason):
            return Told(INFO, "delivery_handed_back", told | {"reason": hand_back_reason})
        case never:
            assert_never(never)


def _of_ack(ack: AckFact) -> Told:
    return Told(
        INFO,
        "delivery_acked",
        {
            "delivery_id": ack.delivery_id,
            "receipt_id": ids.write(ids.RECEIPT, ack.receipt_id),
            "consumer": ack.consumer,
            "outcome": OutcomeClass.SUCCESS,
            "total_ms": round(ack.seconds * 1000, 1),
        },
    )
