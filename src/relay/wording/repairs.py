"""The commands that carry out the advice in a receipt's diagnosis."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from enum import StrEnum
from typing import Any

from relay.domain.delivery.diagnosis_codes import DiagnosisCode
from relay.wording.limits import DISABLED, PAUSED
from relay.wording.stages import has_no_endpoint, is_outstanding

_HELD_STATES = {DiagnosisCode.PAUSED: PAUSED, DiagnosisCode.HELD_WHILE_DISABLED: DISABLED}


class SkipRemedy(StrEnum):
    """How to send an event to an endpoint that it skipped. The values are public."""

    RECOVER = "recover"
    RESEND = "resend"
    RESUME_AND_RESEND = "resume_and_resend"


def repairs(receipt: Mapping[str, Any]) -> Iterator[tuple[str, ...]]:
    """Yield the arguments of each `relay` command to run, in order and without the tenant."""
    yield from _repair_deliveries(receipt)
    if skipped := receipt.get("skipped_endpoint"):
        yield from _repair_skip(skipped)


def _repair_skip(endpoint: Mapping[str, Any]) -> Iterator[tuple[str, ...]]:
    selection = ("--endpoint", endpoint["name"], "--since", endpoint["since"])
    if endpoint["remedy"] == SkipRemedy.RECOVER:
        yield "recover", *selection
        return
    if endpoint["remedy"] == SkipRemedy.RESUME_AND_RESEND:
        yield "endpoints", "resume", endpoint["name"]
    yield "events", "resend", "--status", "missing", *selection


def _repair_deliveries(receipt: Mapping[str, Any]) -> Iterator[tuple[str, ...]]:
    code = receipt["diagnosis"]["code"]
    outstanding = list(filter(is_outstanding, receipt["deliveries"]))
    if code == DiagnosisCode.NO_ROUTE and not receipt.get("no_customer"):
        yield "events", "resend", receipt["receipt_id"]
    elif dead := next((each for each in outstanding if each["reason"] == code), None):
        name = dead["consumer"]
        if dead["endpoint_state"] in _HELD_STATES.values():
            yield "endpoints", "resume", name
        if has_no_endpoint(dead):
            yield "dlq", "discard", "--endpoint", name, "--reason", code
        else:
            yield "events", "resend", receipt["receipt_id"], "--endpoint", name
    elif held := next((each for each in outstanding if each["endpoint_state"] == _HELD_STATES.get(code)), None):
        yield "endpoints", "resume", held["consumer"]
