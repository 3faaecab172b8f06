"""Explain in one line whether an event was delivered and, if not, why.

The explanation gives the time of the next attempt or, if Relay will not retry, the action to take.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, Protocol

from relay.domain.delivery.lifecycle import DeadReason
from relay.web.story.durations import format_duration, format_timestamp, milliseconds_between, parse_timestamp
from relay.web.story.limits import PAUSED, describe_limit, wait_reason
from relay.web.story.stages import has_no_endpoint, is_outstanding

Json = Mapping[str, Any]


class Advice(Protocol):
    """Describes how the user performs an action: with a command in the CLI, or with a button in the console."""

    def redrive(self, receipt: Json, consumer: str | None) -> str:
        """Name the action that re-drives an event to one endpoint, or to all if `consumer` is None."""
        ...

    def discard(self, delivery: Json) -> str:
        """Name the action that discards a dead letter."""
        ...

    def resume(self, delivery: Json) -> str:
        """Name the action that resumes a delivery's endpoint."""
        ...


def explain(receipt: Json, endpoints: Mapping[str, Json], now: datetime, advice: Advice) -> str:
    """Explain in one line whether the event was delivered. `endpoints` maps ids to the endpoints that are known."""
    if receipt["state"] == "closed":
        return _explain_closed(receipt) + (" The payload was erased." if receipt.get("erased_at") else "")
    if not receipt["deliveries"]:
        again = advice.redrive(receipt, None)
        return f"Not delivered because {no_route_reason(receipt)}. Subscribe an endpoint, then use {again}."
    missing = sorted((each for each in receipt["deliveries"] if is_outstanding(each)), key=_urgency)
    if not missing:
        return "Every delivery is acknowledged or discarded. The receipt is about to close."
    first = missing[0]
    where = f"to {first['consumer']}"
    if len(missing) > 1:
        where = (
            f"to {len(missing)} of {receipt['delivery_count']} endpoints ({_count_by_status(missing)}), including "
            f"{first['consumer']}"
        )
    cause = _cause(receipt, first, endpoints, now, advice)
    return f"Not delivered {where}: {cause}{_earliest_other_attempt(missing, first, now)}."


def no_route_reason(receipt: Json) -> str:
    return f"no endpoint was subscribed to {receipt['type']} when the event arrived"


def _explain_closed(receipt: Json) -> str:
    count = receipt["delivery_count"]
    match receipt["outcome"]:
        case "delivered" | "delivered_after_redrive":
            last = max((each["at_ms"] for each in receipt["timeline"] if each["what"] == "acked"), default=0.0)
            endpoints = "1 endpoint" if count == 1 else f"all {count} endpoints"
            after = " after a re-drive" if receipt["outcome"] == "delivered_after_redrive" else ""
            elapsed = format_duration(last)
            return f"Delivered to {endpoints}{after}. The last acknowledgment came {elapsed} after the request."
        case "no_subscribers":
            return "No endpoint's event types and filter matched the event, so there was nothing to deliver."
        case "closed_incomplete":
            discarded = f"{receipt['discarded']} of {max(count, 1)} deliveries discarded"
            return f"Not fully delivered: {discarded}. Relay will make no more attempts."
        case outcome:
            return f"The receipt is closed ({outcome}). Relay will make no more attempts."


def _urgency(delivery: Json) -> int:
    """Return a sort key that puts dead letters first, then paused deliveries, then other waiting deliveries."""
    if delivery["status"] == "dead":
        return 0
    if delivery["waiting_for"] == PAUSED:
        return 1
    return 2 if delivery["waiting_for"] else 3


def _count_by_status(missing: Sequence[Json]) -> str:
    kinds = Counter(map(_status, missing))
    return ", ".join(f"{count} {kind}" for kind, count in kinds.items())


def _status(delivery: Json) -> str:
    if delivery["status"] == "dead":
        return "dead"
    return f"waiting: {wait_reason(delivery)}" if delivery["waiting_for"] else "in progress"


def _dead_letter_cause(receipt: Json, delivery: Json, failed: str, advice: Advice) -> str:
    if has_no_endpoint(delivery):
        return (
            "the endpoint was removed, so the delivery cannot be re-driven. To discard it, use "
            f"{advice.discard(delivery)}"
        )
    reason, redrive = delivery["reason"], advice.redrive(receipt, delivery["consumer"])
    if reason == DeadReason.INTERNAL_ERROR:
        return (
            f'Relay kept failing with "{delivery["last_error"]}", so the delivery became a dead letter ({reason}). '
            f"Fix the cause, then use {redrive}"
        )
    last = f" after {failed}" if failed else ""
    dead = f"the delivery became a dead letter at stage {delivery['boundary']} ({reason}){last}"
    if reason == DeadReason.ENDPOINT_DISABLED:
        return f"{dead}. If the endpoint is still disabled, use {advice.resume(delivery)}. Then use {redrive}"
    return f"{dead}. To retry it, use {redrive}"


def _cause(receipt: Json, delivery: Json, endpoints: Mapping[str, Json], now: datetime, advice: Advice) -> str:
    error = delivery["last_error"]
    failed = (
        f'attempt {delivery["attempts"]} failed with "{_truncate(error)}"' if error and delivery["attempts"] else ""
    )
    match delivery["status"], delivery["waiting_for"]:
        case "dead", _:
            return _dead_letter_cause(receipt, delivery, failed, advice)
        case "pending", "paused":
            endpoint = endpoints.get(delivery["endpoint_id"], {})
            state = wait_reason(delivery)
            if endpoint.get("state") == "disabled":
                state = f"disabled ({endpoint['state_reason']})"
            return f"the endpoint is {state}. To continue, use {advice.resume(delivery)}"
        case "pending", "order":
            awaited = delivery["waiting_for_event"]
            return (
                f"the delivery waits for event {_truncate(awaited['event_id'])} ({awaited['receipt_id']}), because "
                "the endpoint receives events in order"
            )
        case "pending", "retry":
            return f"{failed or 'its last attempt failed'}; {next_attempt(delivery, now)}"
        case "pending", None if error and not delivery["attempts"]:
            return f'Relay could not send it ("{_truncate(error)}"); {next_attempt(delivery, now)}'
        case "pending", None:
            return f"the delivery is queued; {next_attempt(delivery, now)}"
        case "pending", limit:
            before = f"{failed}, and " if failed else ""
            return (
                f"{before}the delivery is blocked by {limit} ({describe_limit(limit)}); {next_attempt(delivery, now)}"
            )
        case _, "ack":
            return (
                f"the endpoint received attempt {delivery['attempts']} but has not acknowledged it. Relay will "
                "retry if no acknowledgment arrives in time"
            )
        case _:
            before = f', after "{_truncate(error)}"' if error else ""
            return f"attempt {delivery['attempts']} is in progress{before}"


def _truncate(text: str, max_length: int = 80) -> str:
    return text if len(text) <= max_length else text[: max_length - 3] + "..."


def next_attempt(delivery: Json, now: datetime) -> str:
    if not delivery["next_attempt_at"]:
        return "the next attempt starts as soon as the endpoint is available"
    remaining = milliseconds_between(now, parse_timestamp(delivery["next_attempt_at"]))
    if remaining <= 0:
        return f"the next attempt has been due since {format_timestamp(delivery['next_attempt_at'])}"
    return f"the next attempt is at {', '.join(due_time(delivery['next_attempt_at'], now))}"


def due_time(timestamp: str, now: datetime) -> tuple[str, str]:
    """Format a future time as absolute and relative text, such as `("2026-11-30 09:05:00 UTC", "in 5.0 min")`."""
    return format_timestamp(timestamp), f"in {format_duration(milliseconds_between(now, parse_timestamp(timestamp)))}"


def _earliest_other_attempt(missing: Sequence[Json], explained: Json, now: datetime) -> str:
    """Describe the earliest scheduled attempt among the `missing` (unacknowledged) deliveries.

    Return "" if there is none, or if it belongs to `explained`, the delivery that the message already describes.
    """
    waiting = [each for each in missing if each["next_attempt_at"] and each["status"] == "pending"]
    if not waiting:
        return ""
    earliest = min(waiting, key=lambda each: parse_timestamp(each["next_attempt_at"]))
    if earliest is explained:
        return ""
    return f"; for {earliest['consumer']}, {next_attempt(earliest, now)}"
