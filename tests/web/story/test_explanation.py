"""Tests for the explanation of why an event has not arrived, with advice for the CLI or the console."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

import pytest

from relay.cli.output.blocked import CommandHints
from relay.console.pages.receipts.view import Buttons
from relay.web.story.explanation import Advice, explain
from relay.web.story.stages import StageStatus, outstanding_first, stages
from relay.web.story.timeline import attempt_result
from tests.support.receipts import RECEIPT, RECEIVED, delivery, receipt, timeline_entry

NOW = RECEIVED + timedelta(seconds=60)
DEAD = receipt(delivery(status="dead", attempts=1, reason="exhausted", last_error="503"))


each_advice = pytest.mark.parametrize("advice", [CommandHints(), Buttons()], ids=["cli", "console"])


@each_advice
def test_dead_letter_explanation_includes_redrive_advice(advice: Advice) -> None:
    assert advice.redrive(DEAD, "ledger") in explain(DEAD, {}, NOW, advice)


@each_advice
def test_paused_explanation_includes_resume_advice(advice: Advice) -> None:
    held = delivery(waiting_for="paused")
    assert advice.resume(held) in explain(receipt(held), {}, NOW, advice)


def test_cli_advice_names_complete_commands() -> None:
    removed = delivery(status="dead", reason="endpoint_removed")
    assert f"relay redrive {RECEIPT} --consumer ledger" in CommandHints().redrive(DEAD, "ledger")
    assert "relay endpoints resume ledger" in CommandHints().resume(delivery())
    assert "relay dlq discard --consumer ledger --reason endpoint_removed" in CommandHints().discard(removed)


@pytest.mark.parametrize("view", [receipt(), DEAD, receipt(delivery(waiting_for="paused"), delivery(id="2"))])
@each_advice
def test_explanation_is_one_line(view: Any, advice: Advice) -> None:
    assert len(explain(view, {}, NOW, advice).splitlines()) == 1


def test_deliveries_sort_dead_then_active_then_delivered() -> None:
    deliveries = [delivery(id=status, status=status) for status in ("delivered", "in_flight", "dead", "pending")]
    assert [each["status"] for each in outstanding_first(deliveries)] == ["dead", "pending", "in_flight", "delivered"]


def test_rerouted_event_has_passed_routing_stage() -> None:
    rerouted = receipt(
        delivery(),
        timeline=[
            timeline_entry("B1", "checked", 0.1),
            timeline_entry("B2", "committed", 7.0),
            timeline_entry("B3", "dead_lettered", 7.0),
            timeline_entry("B4", "redriven", 9000.0, "ledger"),
        ],
    )
    _, _, route, _ = stages(rerouted)
    assert (route.passage, route.at_ms) == (StageStatus.PASSED, 9000.0)


@each_advice
@pytest.mark.parametrize("attempts", [0, 3])
def test_removed_endpoint_advises_only_discard(advice: Advice, attempts: int) -> None:
    entry = delivery(status="dead", attempts=attempts, reason="endpoint_removed", endpoint_state="removed")
    explanation = explain(receipt(entry), {}, NOW, advice)
    assert advice.discard(entry) in explanation
    assert advice.redrive(receipt(entry), "ledger") not in explanation


@pytest.mark.parametrize(
    ("status", "error", "reason", "expected"),
    [
        (200, None, None, "200"),
        (500, None, "500 (server_error)", "500 (server_error)"),
        (None, "connect", "connect: refused", "connect: refused"),
        (200, "reset", None, "200, reset"),
    ],
)
def test_attempt_summary_has_no_repetition(
    status: int | None, error: str | None, reason: str | None, expected: str
) -> None:
    assert attempt_result({"status_code": status, "error_class": error, "reason": reason}) == expected


def test_in_flight_attempt_keeps_previous_error_visible() -> None:
    entry = delivery(status="in_flight", attempts=7, last_error="500 (server_error)")
    explanation = explain(receipt(entry), {}, NOW, Buttons())
    assert "7" in explanation
    assert "500 (server_error)" in explanation


@pytest.mark.parametrize(("status", "reason"), [("pending", None), ("dead", "internal_error")])
def test_internal_failure_is_named_although_no_attempt_was_made(status: str, reason: str | None) -> None:
    entry = delivery(status=status, attempts=0, reason=reason, last_error="local: Too many open files")
    assert "Too many open files" in explain(receipt(entry), {}, NOW, CommandHints())


def test_dead_letter_of_disabled_endpoint_suggests_resuming_before_redriving() -> None:
    entry = delivery(status="dead", attempts=0, reason="endpoint_disabled")
    explanation = explain(receipt(entry), {}, NOW, CommandHints())
    assert explanation.index("relay endpoints resume") < explanation.index("relay redrive")
