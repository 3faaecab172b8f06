"""Why a lane is closed, in words.

Owns the words. Works on the JSON of the API. Invariant: where only a person can help, the sentence says with what.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

PAUSED = "paused"
"""What a delivery waits for whose endpoint a person has paused, or its own answer has disabled."""

GATES = {
    "breaker": "attempts kept failing, so its breaker is open until a probe gets through",
    "rate_limit": "its rate_per_second and burst are used up",
    "retry_after": "its receiver asked for a pause",
    "endpoint_concurrency": "its max_in_flight requests are under way",
}


def gate_words(gate: str) -> str:
    """What it means that this gate is closed."""
    return GATES.get(gate, "its lane is closed")


def lane_note(endpoint: Mapping[str, Any], resume: str) -> str | None:
    """What keeps everything for this endpoint waiting, until when or until what is done; None if nothing does.
    `resume` is what a person does to resume it."""
    name = endpoint["name"]
    if endpoint["state"] == PAUSED:
        return f"{name} is paused: it waits until {resume}"
    if endpoint["state"] == "disabled":
        return f"{name} is disabled ({endpoint['state_reason']}): it waits until that is mended, then {resume}"
    gate = endpoint["closed_by"]
    if gate is None:
        return None
    until = f" until {endpoint['opens_at']}" if endpoint["opens_at"] else ""
    return f"{name} takes nothing now ({gate}: {gate_words(gate)}): it waits{until}"
