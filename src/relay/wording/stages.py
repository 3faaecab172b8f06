"""Determine how far an event has progressed from acceptance to acknowledgment, and the time of each stage."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any

from relay.domain.delivery.lifecycle import FAILED_STATES, OPEN_STATES, CanceledBy
from relay.wording.durations import format_duration

Json = Mapping[str, Any]

MAX_TIMELINES = 12
"""Maximum number of deliveries for which a timeline is drawn."""

STAGE_NAMES = {"B1": "Accepted", "B2": "Stored", "B3": "Sent", "B4": "Confirmed"}

_RANK = {"dead": 0, "pending": 1, "in_flight": 2}


class StageStatus(Enum):
    """The status of an event at one stage."""

    PASSED = auto()
    STOPPED = auto()
    AHEAD = auto()


@dataclass(frozen=True, slots=True)
class Stage:
    """One of the four stages, with a short summary of the event's progress.

    `at_ms` is when the event passed the stage, in milliseconds since the request, if that time was recorded.
    """

    code: str
    passage: StageStatus
    summary: str
    at_ms: float | None

    @property
    def name(self) -> str:
        return STAGE_NAMES[self.code]


def stages(receipt: Json) -> tuple[Stage, ...]:
    at = {entry["what"]: float(entry["at_ms"]) for entry in reversed(receipt["timeline"])}
    dead = Counter(each["boundary"] for each in receipt["deliveries"] if is_dead(each))
    return (
        _ingest_stage("B1", at, ("receipt_assigned", "checked")),
        _ingest_stage("B2", at, ("confirmed", "committed")),
        _route_stage(receipt, at, dead["B3"]),
        _final_stage(receipt, at.get("closed"), dead["B4"]),
    )


def _route_stage(receipt: Json, at: Mapping[str, float], dead: int) -> Stage:
    routed = at.get("routed")
    if receipt["outcome"] == "no_subscribers":
        return Stage("B3", StageStatus.PASSED, "no subscribers", at.get("closed"))
    if not receipt["deliveries"]:
        return Stage("B3", StageStatus.STOPPED, str(receipt["reason"] or "no route"), at.get("dead_lettered"))
    if dead:
        return Stage("B3", StageStatus.STOPPED, f"{dead} dead", routed)
    if pending := sum(each["boundary"] == "B3" and each["status"] != "delivered" for each in receipt["deliveries"]):
        return Stage("B3", StageStatus.AHEAD, f"{pending} not delivered", routed)
    if routed is None:
        return Stage("B3", StageStatus.PASSED, "resent", at.get("redriven"))
    if _is_abandoned(receipt):
        return Stage("B3", StageStatus.STOPPED, outcome_text(receipt), at.get("closed"))
    sent = receipt["delivery_count"] - _count_canceled(receipt)
    return Stage("B3", StageStatus.PASSED, f"to {sent} endpoint{'' if sent == 1 else 's'}", routed)


def _ingest_stage(code: str, at: Mapping[str, float], entry_types: tuple[str, ...]) -> Stage:
    passed = next((at[what] for what in entry_types if what in at), None)
    if passed is None:
        return Stage(code, StageStatus.AHEAD, "not yet", None)
    return Stage(code, StageStatus.PASSED, format_duration(passed), passed)


def _final_stage(receipt: Json, closed: float | None, dead: int) -> Stage:
    if _is_abandoned(receipt):
        return Stage("B4", StageStatus.AHEAD, "nothing acked", None)
    if receipt["state"] == "closed":
        summary = "closed" if closed is None else format_duration(closed)
        return Stage("B4", StageStatus.PASSED if is_complete(receipt) else StageStatus.STOPPED, summary, closed)
    if dead:
        return Stage("B4", StageStatus.STOPPED, f"{dead} dead", None)
    if not receipt["deliveries"]:
        return Stage("B4", StageStatus.AHEAD, "nothing sent", None)
    canceled = _count_canceled(receipt)
    acked = sum(state_of(each) == "delivered" for each in receipt["deliveries"])
    return Stage("B4", StageStatus.AHEAD, f"{acked}/{receipt['delivery_count'] - canceled} acked", None)


def _count_canceled(receipt: Json) -> int:
    return sum(map(is_unsent, receipt["deliveries"]))


def _is_abandoned(receipt: Json) -> bool:
    """Return whether users or newer events canceled every delivery."""
    ended = sum(map(is_withdrawn, receipt["deliveries"]))
    return bool(0 < ended == receipt["delivery_count"])


def outcome_text(receipt: Json) -> str:
    """Return the outcome, or "" for an open receipt. Name its canceled and replaced deliveries."""
    outcome, canceled = str(receipt["outcome"] or ""), _count_canceled(receipt)
    if not outcome or not canceled:
        return outcome
    if canceled < receipt["delivery_count"]:
        return f"{outcome}, {canceled} canceled"
    labels = set(map(state_text, receipt["deliveries"]))
    return labels.pop() if len(labels) == 1 else "canceled"


def state_of(delivery: Json) -> str:
    return str(delivery.get("state") or _state_from_older_gateway(delivery))


def _state_from_older_gateway(delivery: Json) -> str:
    """Approximate the state for commands that call a gateway before 0.6.0, which omits it."""
    if delivery.get("canceled"):
        return "replaced" if delivery.get("replaced_by") else "canceled"
    if delivery["status"] not in ("pending", "in_flight"):
        return "discarded" if delivery.get("discarded_at") else str(delivery["status"])
    if delivery.get("waiting_for") == "scheduled":
        return "scheduled"
    return "retrying" if delivery.get("last_error") is not None and delivery["boundary"] == "B3" else "pending"


def is_unsent(delivery: Json) -> bool:
    """Return whether the delivery was canceled or replaced."""
    return state_of(delivery) in ("canceled", "replaced")


def is_canceled_by_script(delivery: Json) -> bool:
    """Return whether a script canceled the delivery. Older gateways omit `canceled_by`."""
    return is_unsent(delivery) and delivery.get("canceled_by") in (None, CanceledBy.TRANSFORMATION)


def is_withdrawn(delivery: Json) -> bool:
    """Return whether a user canceled the delivery, or a newer event replaced it. It is resent only by name."""
    return is_unsent(delivery) and not is_canceled_by_script(delivery)


def state_text(delivery: Json) -> str:
    """Return a delivery's state, with a note on a script's cancellation or an unknown kind of cancellation."""
    if is_canceled_by_script(delivery):
        return "canceled, not sent"
    if is_unsent(delivery) and delivery["canceled_by"] not in set(CanceledBy):
        return f"canceled ({delivery['canceled_by']})"
    return state_of(delivery)


def entry_labels(receipt: Json) -> list[str]:
    """Return a label for each timeline entry. A script's cancellation is its delivery's last `acked` entry."""
    entries = receipt["timeline"]
    last_acks = {each.get("delivery_id"): index for index, each in enumerate(entries) if each["what"] == "acked"}
    canceled = {last_acks.get(each["id"]) for each in receipt["deliveries"] if is_canceled_by_script(each)}
    return [
        "canceled, not sent" if index in canceled else str(each["what"]).replace("_", " ")
        for index, each in enumerate(entries)
    ]


def is_complete(receipt: Json) -> bool:
    """Return whether the receipt closed with every delivery acknowledged, or with none to make."""
    return receipt["outcome"] in {"delivered", "delivered_after_redrive", "no_subscribers"}


def is_dead(delivery: Json) -> bool:
    """Return whether the delivery is a dead letter that has not been discarded."""
    return state_of(delivery) == "dead"


def is_failed(delivery: Json) -> bool:
    return state_of(delivery) in FAILED_STATES


def has_no_endpoint(delivery: Json) -> bool:
    return bool(delivery["endpoint_state"] == "removed")


def is_outstanding(delivery: Json) -> bool:
    """Return whether the delivery keeps its receipt open."""
    return state_of(delivery) in OPEN_STATES


def timeline_deliveries(receipt: Json) -> list[Json]:
    """Return up to `MAX_TIMELINES` deliveries to draw, unacknowledged deliveries first."""
    return outstanding_first(receipt["deliveries"])[:MAX_TIMELINES]


def outstanding_first(deliveries: Iterable[Json]) -> list[Json]:
    """Sort deliveries: dead letters, then pending, then in flight, then delivered."""
    return sorted(deliveries, key=lambda delivery: status_rank(delivery["status"]))


def status_rank(status: str) -> int:
    return _RANK.get(status, 3)
