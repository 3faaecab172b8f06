"""Render receipts from the API's JSON as list rows, headlines and timeline entries. The `timeline` module renders a
receipt in full.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Any

from rich.text import Text

from relay.cli.output.tables import Columns, escaped_text
from relay.domain.delivery.lifecycle import OPEN_STATES
from relay.wording.limits import PAUSED, wait_label
from relay.wording.stages import entry_labels, outcome_text, state_of, state_text

Receipt = Mapping[str, Any]

_MAX_BEFORE = 10

_STYLES = {"delivered": "green", "dead": "red", "retrying": "yellow", "pending": "yellow", "closed": "green"}


def status(delivery: Mapping[str, Any]) -> Text:
    """Return a delivery's colored state."""
    return escaped_text(state_text(delivery), _STYLES.get(state_of(delivery), ""))


def mark_test(text: Text, row: Mapping[str, Any]) -> Text:
    """Mark a test event's row. Use a column that narrow terminals show in full."""
    return Text.assemble(text, " (test)") if row.get("test") else text


def event_status(receipt: Receipt) -> Text:
    """Return an event's outcome, or else the most urgent state of its deliveries."""
    if receipt["state"] == "closed":
        if receipt["outcome"] == "closed_incomplete" and receipt.get("discarded"):
            return escaped_text("Discarded")
        outcome = _outcome(receipt).replace("_", " ").capitalize()
        return escaped_text("Delivered", "green") if outcome.startswith("Delivered") else escaped_text(outcome)
    if receipt.get("reason"):
        return escaped_text("Dead: no endpoint", "red")
    states = set(map(state_of, receipt["deliveries"]))
    worst = next((each for each in reversed(OPEN_STATES) if each in states), "pending")
    return escaped_text(worst.capitalize(), _STYLES.get(worst, ""))


def deliveries_status(deliveries: Iterable[Mapping[str, Any]]) -> Text:
    """Return the deliveries' distinct states, in the style of `event_status`."""
    states = dict.fromkeys(map(state_of, deliveries))
    return Text(", ").join(escaped_text(each.capitalize(), _STYLES.get(each, "")) for each in states)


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
    "state": lambda each: mark_test(_state_text(each), each),
    "not delivered": lambda each: "" if each["state"] == "closed" else _undelivered(each),
}


def _undelivered(receipt: Receipt) -> str:
    """Summarize a receipt's outstanding deliveries as counts by status and wait reason."""
    kinds = Counter(_kind(each) for each in receipt["deliveries"] if state_of(each) != "delivered")
    return ", ".join(f"{count} {kind}" for kind, count in kinds.items())


def _kind(delivery: Mapping[str, Any]) -> str:
    if reason := wait_label(delivery):
        return f"waiting: {reason}"
    return "due" if delivery["status"] == "pending" else state_text(delivery)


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
        escaped_text(f" (channels: {', '.join(receipt['channels'])})" if receipt.get("channels") else ""),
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
