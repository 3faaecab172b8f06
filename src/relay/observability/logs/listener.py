"""Turn telemetry events into log entries.

Every event class declares its log level, and an entry is built only if that level is enabled. Each delivery attempt
produces one line at `info` or above. Logging never blocks the caller.

A lock or a database outage can block a background loop. This is logged when it starts, at most once a minute while it
lasts, and when the loop resumes.
"""

import logging
import time
from collections.abc import Callable, Sequence
from dataclasses import fields
from typing import assert_never

from relay.domain import ids
from relay.domain.delivery.attempt import AckTelemetry, AttemptTelemetry
from relay.domain.delivery.outcome import (
    Acked,
    HandBack,
    MoveToDeadLetters,
    OutcomeClass,
    Received,
    Retry,
)
from relay.domain.endpoints.reference import EndpointRef
from relay.domain.telemetry import events as t
from relay.domain.telemetry.declaration import DEBUG, INFO, WARNING
from relay.observability.logs.formatting import LogEntry

REPEAT_LOG_SECONDS = 60.0
"""Minimum interval between repeated log lines about a blocked background loop or about dropped spans."""

LOOP_RESUMED = ("loop_resumed", "A background loop resumed after being blocked by a lock or a database outage.")
"""The name and the description of a log event that no telemetry event declares."""

_UNLOGGED_FIELDS = ("trace", "suggested_options")
"""The fields of telemetry events that logs omit: tracing data, and options that the logged `command` already shows."""

MAX_LIST_ITEMS = 20
"""Lists in a log line are truncated to this length. The `count` field has the full number."""

WriteEntries = Callable[[Sequence[LogEntry]], None]


def log_listener(
    logger: logging.Logger | None = None,
    *,
    write_entries: WriteEntries | None = None,
    clock: Callable[[], float] = time.monotonic,
) -> t.Listener:
    """Return a listener that logs telemetry events, by default to the `relay` logger.

    If `write_entries` is given, entries for delivery attempts and acknowledgments bypass the logger and are passed to
    that function in batches. `clock` returns monotonic time in seconds.
    """
    return _LogListener(logging.getLogger("relay") if logger is None else logger, write_entries, clock)


class _LogListener:
    def __init__(self, logger: logging.Logger, write_entries: WriteEntries | None, clock: Callable[[], float]) -> None:
        self._logger = logger
        self._write_entries = self._write_each if write_entries is None else write_entries
        self._clock = clock
        self._blocked_since: dict[t.Loop, float] = {}
        self._blocked_logged_at: dict[t.Loop, float] = {}
        self._unlogged_spans = 0
        self._spans_logged_at: float | None = None

    def handles(self, kind: type[t.TelemetryEvent]) -> bool:
        """Return False for an event class that is logged only at `debug`, if that level is disabled."""
        return kind.log_level != DEBUG or kind is t.LoopSucceeded or self._logger.isEnabledFor(DEBUG)

    def __call__(self, event: t.TelemetryEvent) -> None:
        if type(event) is t.AttemptsRecorded:
            self._log_attempts(event)
            return
        if type(event) is t.DeliveriesAcked:
            self._log_acks(event)
            return
        if type(event) is t.SpansDropped:
            summary = self._summarize_dropped(event)
            if summary is None:
                return
            event = summary
        elif type(event) is t.LoopRetrying:
            if not self._should_log_blocked(event.loop):
                return
        elif type(event) is t.LoopSucceeded and event.whole and event.loop in self._blocked_since:
            # `whole` means that no part of the loop's work is blocked.
            self._log_resumed(event.loop)
        level = type(event).log_level
        level = level if isinstance(level, int) else level(event)
        if self._logger.isEnabledFor(level):
            self._log(level, event)

    def _log(self, level: int, event: t.TelemetryEvent) -> None:
        values: dict[str, object] = {
            column.name: getattr(event, column.name) for column in fields(event) if column.name not in _UNLOGGED_FIELDS
        }
        if "endpoint" in values:
            endpoint = values.pop("endpoint")
            values = (endpoint.log_fields() if isinstance(endpoint, EndpointRef) else {"consumer": ""}) | values
        for column, value in values.items():
            if isinstance(value, tuple) and len(value) > MAX_LIST_ITEMS:
                values[column] = value[:MAX_LIST_ITEMS]
        error = values.get("error")
        self._write(level, event.log_name, values, error if isinstance(error, BaseException) else None)

    def _should_log_blocked(self, loop: t.Loop) -> bool:
        """Return whether enough time has passed to log this blocked loop again."""
        now = self._clock()
        logged_at = self._blocked_logged_at.get(loop)
        if logged_at is not None and now - logged_at < REPEAT_LOG_SECONDS:
            return False
        self._blocked_logged_at[loop] = now
        self._blocked_since.setdefault(loop, now)
        return True

    def _summarize_dropped(self, event: t.SpansDropped) -> t.SpansDropped | None:
        """Accumulate dropped spans. Return the total if it is time to log it, otherwise None."""
        self._unlogged_spans += event.count
        now = self._clock()
        if self._spans_logged_at is not None and now - self._spans_logged_at < REPEAT_LOG_SECONDS:
            return None
        summary = t.SpansDropped(self._unlogged_spans, event.reason)
        self._unlogged_spans, self._spans_logged_at = 0, now
        return summary

    def _log_resumed(self, loop: t.Loop) -> None:
        seconds = round(self._clock() - self._blocked_since.pop(loop), 1)
        if self._logger.isEnabledFor(INFO):
            self._write(INFO, LOOP_RESUMED[0], {"loop": loop, "held_up_seconds": seconds})

    def _log_attempts(self, event: t.AttemptsRecorded) -> None:
        """Log every attempt, or only the dead-lettered ones if `info` is disabled."""
        if self._logger.isEnabledFor(INFO):
            self._write_entries([_attempt_entry(attempt) for attempt in event.attempts])
        else:
            entries = [
                _attempt_entry(attempt) for attempt in event.attempts if type(attempt.verdict) is MoveToDeadLetters
            ]
            if entries and self._logger.isEnabledFor(WARNING):
                self._write_entries(entries)

    def _log_acks(self, event: t.DeliveriesAcked) -> None:
        if self._logger.isEnabledFor(INFO):
            self._write_entries([_ack_entry(ack) for ack in event.acks])

    def _write_each(self, entries: Sequence[LogEntry]) -> None:
        for entry in entries:
            self._write(*entry)

    def _write(self, level: int, name: str, values: dict[str, object], error: BaseException | None = None) -> None:
        """Create and log a record directly, to avoid the logger's costly stack inspection."""
        exc_info = None if error is None else (type(error), error, error.__traceback__)
        logger = self._logger
        logger.handle(logger.makeRecord(logger.name, level, "", 0, name, (), exc_info, extra={"fields": values}))


def _attempt_entry(attempt: AttemptTelemetry) -> LogEntry:
    values: dict[str, object] = {
        "delivery_id": attempt.delivery_id,
        "receipt_id": ids.write(ids.RECEIPT, attempt.receipt_id),
        "event_id": attempt.event_id,
        "event_type": attempt.event_type,
        "tenant": attempt.tenant,
        "consumer": attempt.consumer,
        "endpoint_id": ids.write(ids.ENDPOINT, attempt.endpoint_id),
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
    if attempt.forwarded:
        name, value = attempt.forwarded[0]
        if name == "traceparent":
            values["trace_id"] = value[3:35]  # The 32 digits after the version.
    if attempt.is_canceled:
        values["canceled"] = True
    match attempt.verdict:
        case Acked():
            return LogEntry(INFO, "delivery_acked", values)
        case Received():
            return LogEntry(INFO, "delivery_received", values)
        case Retry(delay_seconds, reason):
            return LogEntry(
                INFO, "delivery_retries", values | {"reason": reason, "in_seconds": round(delay_seconds, 3)}
            )
        case MoveToDeadLetters(dead_reason, reason):
            return LogEntry(WARNING, "delivery_dead", values | {"reason": reason, "dead_reason": dead_reason})
        case HandBack(hand_back_reason):
            return LogEntry(INFO, "delivery_handed_back", values | {"reason": hand_back_reason})
        case never:
            assert_never(never)


def _ack_entry(ack: AckTelemetry) -> LogEntry:
    return LogEntry(
        INFO,
        "delivery_acked",
        {
            "delivery_id": ack.delivery_id,
            "receipt_id": ids.write(ids.RECEIPT, ack.receipt_id),
            **EndpointRef(ack.consumer, ack.tenant, ack.endpoint_id).log_fields(),
            "outcome": OutcomeClass.SUCCESS,
            "total_ms": round(ack.seconds * 1000, 1),
        },
    )
