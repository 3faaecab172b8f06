"""The catalog of log events and fields, from which the log reference is generated.

A log event comes from a telemetry event, from the end of an attempt, or from a direct logging call (`DIRECT_EVENTS`).
Tests check that Relay logs no event or field that is missing here.
"""

import inspect
from collections.abc import Callable
from dataclasses import fields

from relay.domain.telemetry import events as t
from relay.observability.logs.listener import LOOP_RESUMED

FIELDS: dict[str, str] = {
    "at": "The time by the local clock, in RFC 3339 format, UTC, with milliseconds.",
    "level": "`debug`, `info`, `warning`, `error` or `critical`.",
    "event": "The name of the log event.",
    "process": "The process that logged it: `gateway`, `dispatcher`, `receiver`, or `relay` for their parent.",
    "pid": "The process ID.",
    "logger": "The logger's name, for a message from a library.",
    "message": "The text of a library's message.",
    "traceback": "The exception's traceback. Line breaks are escaped in JSON.",
    "delivery_id": "The delivery ID, as sent in `Relay-Delivery-Id`.",
    "delivery_ids": "The delivery IDs.",
    "source_id": "The ID of the source.",
    "receipt_id": "The event's receipt ID.",
    "event_id": "The event ID that the sender supplied.",
    "event_type": "The event's type.",
    "source": "The API key or source that sent the event.",
    "tenant": "The tenant that owns the event or endpoint.",
    "consumer": "The endpoint's name.",
    "trace_id": "The event's trace ID, if it has one.",
    "canceled": "True if the endpoint's script canceled the delivery, so nothing was sent.",
    "attempt": "The attempt number, including attempts made before a re-drive.",
    "generation": "A number that increases by one with each re-drive of the delivery.",
    "outcome": "`success`, `retryable`, `permanent` or `deferred`, or a receipt's outcome.",
    "status_code": "The HTTP status, if there was a response.",
    "error_class": "The reason why the response was missing or incomplete.",
    "provider": "The provider of a vendor source.",
    "reason": "A reason code or description.",
    "dead_reason": "The reason why the delivery was dead-lettered.",
    "in_seconds": "Seconds until the next attempt.",
    "claim_ms": "Duration of the claim query that returned the delivery.",
    "gate_ms": "Time from the claim to the send, including the quorum check and the wait for a concurrency slot.",
    "send_ms": "Duration of the send: DNS, connection, request and response.",
    "persist_ms": "Time from the end of the send until the outcome was recorded.",
    "total_ms": "Time since the event was accepted.",
    "role": "The role of the process that crashed.",
    "loop": "The background loop's name.",
    "error": "The exception. See `traceback` for details.",
    "thread": "The thread's name.",
    "detail": "A description of the problem.",
    "why": "A description of the cause.",
    "count": "The number of items affected.",
    "connections": "The size of the HTTP connection pool.",
    "events": "The number of events.",
    "deliveries": "The number of deliveries.",
    "unrouted": "The number of events that no endpoint subscribes to.",
    "is_customer": "Whether the cause is the endpoint of an organization's customer.",
    "lanes": "The number of endpoint queues.",
    "endpoints": "The affected endpoints.",
    "seconds": "A duration in seconds, or one for each item.",
    "held_up_seconds": "Seconds for which the loop was blocked.",
    "restart_seconds": "Seconds until the loop tries again.",
    "retry_seconds": "Seconds until an email is retried.",
    "ahead_seconds": "Seconds by which the local clock is ahead of the database's.",
    "handled": "The number of rows that the iteration processed.",
    "whole": "False if some of the loop's work is still blocked.",
    "state": "The circuit breaker's new state.",
    "trips": "How often the circuit breaker opened since it was last closed.",
    "active": "Whether the broker is in use.",
    "confirmed": "The number of database servers that must store an event before Relay returns 202.",
    "of": "The total number of database servers that store events.",
    "abandoned": "The amount of work that was unfinished at shutdown.",
    "age_seconds": "The age of the last backup.",
    "failing": "Whether daily backups are failing.",
    "lost": "Whether the database has no spare standby.",
    "size_bytes": "The size of the embedded database's volume.",
    "available_bytes": "The space for new events on that volume.",
    "seconds_left": "The time until that volume is full.",
    "days_left": "The days until that volume is full, unless retention stops its growth first.",
    "remedy": "How to fix the problem.",
    "address": "The listening address.",
    "path": "A file path.",
    "endpoint_id": "The endpoint's ID.",
    "limit": "The cause of a backlog: the endpoint's rate or concurrency limit, or the dispatcher's capacity.",
    "value": "The limit's current value.",
    "backlog": "The number of due deliveries.",
    "drain_seconds": "The estimated time to send the backlog.",
    "command": "A shell command that raises the limit. After an `export`, restart Relay.",
    "pending": "The number of pending deliveries.",
    "in_flight": "The number of in-flight deliveries.",
    "scheduled": "The number of deliveries whose scheduled time is still ahead.",
    "dead": "The number of dead letters.",
    "oldest_pending_age": "Seconds by which the oldest due delivery is late.",
    "oldest_open_receipt_age": "Age in seconds of the oldest open receipt with a delivery in progress.",
    "dead_by_consumer": "The number of dead letters per endpoint.",
    "open_breakers": "The endpoints whose circuit breaker is open or half-open.",
    "active_customers": "The number of recently active customers.",
    "failing_customers": "The number of recently active customers that are failing.",
    "widespread_failures": "The number of organizations with a widespread failure.",
    "leases_expired": "The number of in-flight deliveries whose lease has expired.",
    "default_partition_rows": "The number of attempts in the default partition.",
    "journal_default_partition_rows": "The number of events in the default partition.",
    "days_ahead": "The number of future daily partitions per table.",
    "table": "The table's name.",
    "day": "The UTC day.",
    "event_days": "The number of days of events whose deletion is overdue.",
    "payload_days": "How many days payload expiry is behind.",
    "attempt_days": "The number of days of attempts whose deletion is overdue.",
    "kept": "The number of events kept because they are pending, dead-lettered or too recent.",
    "unaccounted": "The number of deliveries that the last verification could not account for.",
}
"""Every log field and its description, in documentation order."""

ATTEMPT_EVENTS = {
    "delivery_acked": ("info", "A delivery was acknowledged, by its response or explicitly."),
    "delivery_received": ("info", "An endpoint received a delivery and will acknowledge it explicitly."),
    "delivery_retries": ("info", "An attempt failed, and the delivery will be retried in `in_seconds`."),
    "delivery_dead": ("warning", "The last attempt failed, and the delivery is in the dead-letter queue."),
    "delivery_handed_back": ("info", "A delivery was returned to its queue without using an attempt."),
}
"""The level and description of the log event for each way in which an attempt can end."""

DIRECT_EVENTS: dict[str, tuple[str, str]] = {
    "notice": ("warning", "A message from the parent process, in `detail`."),
    "worker_crashed": ("critical", "A worker crashed with an unexpected exception and is being replaced."),
    "process_frozen": (
        "critical",
        "The event loop of `relay up --single-process` was blocked for `seconds` at `traceback`. The process exits.",
    ),
    "uncaught_exception": ("critical", "A command crashed with an unexpected exception."),
    "thread_ended_by_bug": ("error", "A thread ended with an uncaught exception."),
    "exception_ignored": ("error", "An exception occurred where it cannot be raised, such as in a destructor."),
    "library_message": ("set by the library", "A `message` from a library, the event loop or Python."),
    "log_line_failed": ("error", "A log record could not be formatted. `detail` names its logger."),
    "handlers_blocked": ("warning", "The egress settings block a handler. `detail` has the entries to add."),
    "early_retry_failed": ("warning", "Deliveries that are no longer blocked wait for their next scheduled retry."),
    "timeouts_cut": ("warning", "An endpoint's timeout was shortened to fit within the lease. Up to ten are logged."),
    "http_pool_lowered": ("info", "The open file limit allows only `connections`, fewer than `RELAY_HTTP_POOL`."),
    "http_pool_exceeds_memory": ("warning", "`RELAY_HTTP_POOL` applies, but is too high for the memory limit."),
    "warm_up_failed": ("warning", "The service started without preparing its queries. The first events may be slower."),
    "settings_not_published": ("warning", "The service could not store its settings for `relay doctor`."),
    "rejections_not_kept": ("warning", "The gateway could not store a source's rejected requests. They are lost."),
    "source_activity_not_recorded": (
        "warning",
        "The gateway could not record a source's last event or rejection. It tries again.",
    ),
    "key_usage_not_recorded": ("warning", "The gateway could not record the use of keys. It tries again in 5 seconds."),
    "initial_api_key_created": ("info", "The gateway created an operator key from RELAY_INITIAL_API_KEY."),
    "initial_api_key_ignored": (
        "warning",
        "RELAY_INITIAL_API_KEY is not an active key, and the installation has already had a credential.",
    ),
    "secret_keys": ("warning", "RELAY_SECRET_KEYS needs attention. `detail` says what to do."),
    "standbys_not_waited_for": (
        "warning",
        "The database has synchronous standbys, but is configured to commit without waiting for them.",
    ),
    "first_key_missing": ("warning", "The gateway allows no anonymous access, and no API key exists yet."),
    "database_not_utf8": ("warning", "The database's encoding is not UTF8, so requests with some characters can fail."),
    "fsync_off": ("warning", "The database runs with `fsync=off`, so a power failure can lose accepted events."),
    "connection_parameter_ignored": ("warning", "Relay ignores or replaces a parameter of a connection string."),
    "append_failed": ("warning", "A journal append failed. Its senders received 503, except vendors that can wait."),
    "append_met_bug": ("error", "A journal append raised an unexpected exception."),
    "event_too_complex": (
        "warning",
        "A payload is too deep or has too many values for a filter, which therefore has no result.",
    ),
    "event_failed_schema": ("warning", "A producer's event was rejected by its schema. At most one a minute."),
    "producer_errors_not_recorded": (
        "warning",
        "Some of the producers' errors went uncounted: a write failed, or too many producers had errors.",
    ),
    "event_without_channels": (
        "warning",
        "An event without channels reached no endpoint, but one with channels wants its type. At most one a minute.",
    ),
    "event_refused_by_database": ("error", "The database cannot store an event, and its sender received an error."),
    "confirmation_met_bug": ("error", "The wait for a quorum raised an unexpected exception."),
    "standing_unknown": (
        "warning",
        "Relay could not determine whether `count` resent events had been marked void (not accepted).",
    ),
    "void_failed": ("warning", "`count` events, starting with `receipt_id`, could not be marked void (not accepted)."),
    "wakeup_not_sent": ("warning", "Dispatchers were not notified of new work. Their next poll will find it."),
    "check_met_bug": ("error", "Revalidating an event against a schema raised an unexpected exception."),
    "preview_met_bug": ("error", "A preview raised an unexpected exception. This does not block the change."),
    "event_met_bug": ("error", "An ingest request returned 500."),
    "request_met_bug": ("error", "A request other than an ingest request returned 500."),
    "console_feed_met_bug": ("error", "A live console feed crashed. Open pages will reconnect."),
    "user_name_unavailable": ("warning", "UserInfo failed, so a user signed in without a name for the audit log."),
    "call_failed": ("warning", "An API call returned 503 because the database did not respond."),
    "download_failed": ("warning", "An export ended early because the database failed or the client stopped reading."),
    "script_worker_lost": ("warning", "A process that runs transformations exited and is being restarted."),
    "schema_judge_lost": ("warning", "The schema validation process exited and is being restarted."),
    "schema_judge_lost_again": (
        "error",
        "The schema validation process exited on the retry too, so the payload was rejected.",
    ),
    "connection_not_made": ("debug", "A client disconnected or failed the TLS handshake before its request."),
    "connections_cut_off": ("error", "The drain timeout passed with `count` connections still open."),
    "client_certificate_rejected": (
        "warning",
        "A TLS handshake failed because of the client's certificate. At most one a minute from each worker.",
    ),
    "connections_not_accepted": ("error", "The system has no file descriptors or memory for new connections."),
    "vendor_request_dropped": (
        "warning",
        (
            "A request to `source_id` was cut off, exceeded Relay's capacity or stopped waiting for the database. "
            "Logged once per source in 10 seconds."
        ),
    ),
    "connections_shed": ("warning", "`count` anonymous connections were closed to stay within their limits."),
    "probe_request_failed": ("warning", "A test event was stored, but may wait for the circuit breaker's cooldown."),
    "burial_left_to_dispatcher": ("warning", "A removed endpoint's deliveries will be dead-lettered by a dispatcher."),
    "sender_met_bug": ("error", "The HTTP sender raised an unexpected exception."),
    "spans_met_bug": ("error", "Spans were lost because of an unexpected exception."),
    "barrier_met_bug": ("error", "The task that waits for standbys to confirm events raised an unexpected exception."),
    "barrier_may_wait": (
        "warning",
        "Relay gave up waiting for standbys to confirm events, but the query may still be waiting on the server.",
    ),
    "log_not_cut": ("warning", "The embedded server's log file could not be truncated. Relay will try again."),
}
"""The level and description of each event that is logged directly, without a telemetry event."""


def events() -> dict[str, tuple[str, str]]:
    """Return the level and description of every log event, by name."""
    table = {name: (level, description) for name, (level, description) in ATTEMPT_EVENTS.items()}
    table[LOOP_RESUMED[0]] = ("info", LOOP_RESUMED[1])
    table |= {
        kind.log_name: (_level(kind.log_level), _description(kind))
        for kind in t.EVENT_TYPES
        if kind not in _LOGGED_PER_ITEM
    }
    # The log writer inserts this line itself, at a higher level than its telemetry event has.
    table[t.LogLinesDropped.log_name] = ("warning", _description(t.LogLinesDropped))
    return dict(sorted((table | DIRECT_EVENTS).items()))


_LOGGED_PER_ITEM = frozenset({t.AttemptsRecorded, t.DeliveriesAcked})
"""Batch events that produce one log line per item, under other event names."""


def event_fields(kind: type[t.TelemetryEvent]) -> set[str]:
    """Return the log fields of a telemetry event class."""
    names = {column.name for column in fields(kind)}
    if "endpoint" in names:
        names |= {"consumer", "tenant", "endpoint_id"}
    return names - {"trace", "suggested_options", "endpoint"}


def reference() -> str:
    """Return the events and fields as Markdown tables for the documentation."""
    lines = ["### Events", "", "| event | level | meaning |", "|---|---|---|"]
    lines += [f"| `{name}` | {level} | {description} |" for name, (level, description) in events().items()]
    lines += ["", "### Fields", "", "| field | meaning |", "|---|---|"]
    lines += [f"| `{name}` | {description} |" for name, description in FIELDS.items()]
    return "\n".join(lines) + "\n"


def _level(level: int | Callable[..., int]) -> str:
    if isinstance(level, int):
        return {10: "debug", 20: "info", 30: "warning", 40: "error"}[level]
    return (inspect.getdoc(level) or "").splitlines()[0]


def _description(kind: type[t.TelemetryEvent]) -> str:
    """Return the first sentence of the class's docstring."""
    text = " ".join((inspect.getdoc(kind) or "").split())
    return text.partition(". ")[0].removesuffix(".") + "."
