"""Render receipts from the API's JSON as list rows, headlines and timeline entries. The `timeline` module renders a
receipt in full.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping
from typing import Any

from rich.text import Text

from relay.cli.output.tables import Columns, escaped_text
from relay.wording.limits import PAUSED, wait_reason
from relay.wording.stages import cancellation_text, entry_labels, is_dead, is_failed, outcome_text

Receipt = Mapping[str, Any]

_MAX_BEFORE = 10

_STYLES = {"delivered": "green", "dead": "red", "in_flight": "yellow", "pending": "yellow", "closed": "green"}


def status(delivery: Mapping[str, Any]) -> Text:
    """Return a delivery's colored status, marking dead letters that were discarded."""
    if delivery.get("canceled"):
        return escaped_text(cancellation_text(delivery), "")
    text = "dead, discarded" if delivery.get("discarded_at") else delivery["status"]
    return escaped_text(text, _STYLES.get(delivery["status"], ""))


def event_status(receipt: Receipt) -> Text:
    """Return an event's status in the words of the portal. The worst of its deliveries decides."""
    if receipt["state"] == "closed":
        outcome = _outcome(receipt).replace("_", " ").capitalize()
        return escaped_text("Delivered", "green") if outcome.startswith("Delivered") else escaped_text(outcome)
    if receipt.get("reason"):
        return escaped_text("Failed: no endpoint", "red")
    deliveries = receipt["deliveries"]
    if any(map(is_dead, deliveries)):
        return escaped_text("Failed", "red")
    will_retry = any(map(is_failed, deliveries))
    return escaped_text("Failed, will retry" if will_retry else "Pending", "yellow")


def match_text(receipt: Receipt) -> Text:
    """Show why a search found the event. The text before the match is short, so that a narrow column shows it."""
    match = receipt.get("match")
    if not match:
        return Text()
    before, text, after = (re.sub(r"\s+", " ", match[part]) for part in ("before", "text", "after"))
    label = {"event_id": "ID: ", "subject": "subject: "}.get(match["field"], "")
    return Text.assemble(
        escaped_text(label + before[-_MAX_BEFORE:], "dim"), escaped_text(text, "bold"), escaped_text(after, "dim")
    )


def _state_text(receipt: Receipt) -> Text:
    detail = _outcome(receipt) or receipt.get("reason")
    return escaped_text(
        f"{receipt['state']}: {detail}" if detail else receipt["state"], _STYLES.get(receipt["state"], "")
    )


def _outcome(receipt: Receipt) -> str:
    """Return the outcome without its `closed_` prefix, or an empty string for an open receipt."""
    return outcome_text(receipt).removeprefix("closed_")


RECEIPT_COLUMNS: Columns = {
    "received": "received_at",
    "receipt": "receipt_id",
    "type": "type",
    "deliveries": "delivery_count",
    "state": _state_text,
    "not delivered": lambda each: "" if each["state"] == "closed" else _undelivered(each),
}


def _undelivered(receipt: Receipt) -> str:
    """Summarize a receipt's outstanding deliveries as counts by status and wait reason."""
    kinds = Counter(
        _kind(each) for each in receipt["deliveries"] if each["status"] != "delivered" or each.get("canceled")
    )
    return ", ".join(f"{count} {kind}" for kind, count in kinds.items())


def _kind(delivery: Mapping[str, Any]) -> str:
    if reason := wait_reason(delivery):
        return f"waiting: {reason}"
    return "due" if delivery["status"] == "pending" else str(status(delivery).plain).replace("_", " ")


def headline(receipt: Receipt) -> Text:
    """Render the receipt's ID, event type and state."""
    outcome = _outcome(receipt)
    state = outcome or receipt["state"]
    if receipt.get("reason"):
        state = f"{state} ({receipt['reason']})"
    return Text.assemble(
        escaped_text(receipt["receipt_id"], "bold"),
        "  ",
        escaped_text(receipt["type"]),
        " (test)  " if receipt.get("test") else "  ",
        escaped_text(f"{receipt['state']}: {state}" if outcome else state, _STYLES.get(receipt["state"], "")),
    )


def timeline_lines(receipt: Receipt) -> list[Text]:
    return list(map(_timeline_line, receipt["timeline"], entry_labels(receipt)))


def _timeline_line(entry: Mapping[str, Any], label: str) -> Text:
    """Render a timeline entry: stage, description, milliseconds since the request arrived, and endpoint."""
    return Text.assemble(
        escaped_text(f"  {entry['boundary']}", "bold cyan"),
        escaped_text(f"  {label:<18}"),
        escaped_text(f"{entry['at_ms']:>10.1f} ms", "dim"),
        escaped_text(f"  {entry['consumer']}" if entry.get("consumer") else ""),
    )


def is_settled(receipt: Receipt) -> bool:
    """Return whether the receipt is closed or cannot progress until an operator acts."""
    if receipt["state"] == "closed":
        return True
    return all(
        each["status"] in ("delivered", "dead") or (each["status"] == "pending" and each["waiting_for"] == PAUSED)
        for each in receipt["deliveries"]
    )
