"""Describe how a delivery was acknowledged, and how a consumer gets its key."""

from __future__ import annotations

from relay.domain.delivery.acks import AckedVia
from relay.wording.commands import command_line

_KINDS: dict[str, str] = {
    AckedVia.RESPONSE: "by its response",
    AckedVia.CONSUMER: "by the consumer",
    AckedVia.API: "through the API",
    AckedVia.MANUAL: "manually",
    AckedVia.UNKNOWN: "in an unrecorded way",
}


def describe_ack(via: str | None, actor: str | None) -> str:
    """Return the words that follow "acked", such as "by the consumer (key:ledger)", or "" if there was no ack."""
    if via is None:
        return ""
    kind = _KINDS.get(via, f"via {via}")
    return kind if actor is None else f"{kind} ({actor})"


def create_consume_key(endpoint: str) -> str:
    """Return the command that creates the key with which an endpoint's consumer pulls or acknowledges."""
    return command_line("keys", "create", "--scope", "consume", "--endpoint", endpoint)
