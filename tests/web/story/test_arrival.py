"""Tests for the explanation of why an event has not arrived, with advice for the CLI or the console."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

import pytest

from relay.cli.output.blocked import Commands
from relay.console.pages.receipts.view import Buttons
from relay.web.story.explanation import Advice, why
from relay.web.story.stages import Passage, boundaries, missing_first
from relay.web.story.timeline import what_came
from tests.support.receipts import RECEIPT, RECEIVED, delivery, moment, receipt

NOW = RECEIVED + timedelta(seconds=60)
DEAD = receipt(delivery(status="dead", attempts=1, reason="exhausted", last_error="503"))


each_advice = pytest.mark.parametrize("advice", [Commands(), Buttons()], ids=["cli", "console"])


@each_advice
def test_a_dead_letter_is_advised_on_where_it_is_read(advice: Advice) -> None:
    assert advice.redrive(DEAD, "ledger") in why(DEAD, {}, NOW, advice)


@each_advice
def test_what_is_held_is_advised_on_where_it_is_read(advice: Advice) -> None:
    held = delivery(waiting_for="paused")
    assert advice.resume(held) in why(receipt(held), {}, NOW, advice)


def test_the_advice_of_the_cli_names_complete_commands() -> None:
    removed = delivery(status="dead", reason="endpoint_removed")
    assert f"relay redrive {RECEIPT} --consumer ledger" in Commands().redrive(DEAD, "ledger")
    assert "relay endpoints resume ledger" in Commands().resume(delivery())
    assert "relay dlq discard --consumer ledger --reason endpoint_removed" in Commands().discard(removed)


@pytest.mark.parametrize("shown", [receipt(), DEAD, receipt(delivery(waiting_for="paused"), delivery(id="2"))])
@each_advice
def test_it_is_one_line(shown: Any, advice: Advice) -> None:
    assert len(why(shown, {}, NOW, advice).splitlines()) == 1


def test_dead_letters_are_told_before_what_moves_and_that_before_what_is_done() -> None:
    owed = [delivery(id=status, status=status) for status in ("delivered", "in_flight", "dead", "pending")]
    assert [each["status"] for each in missing_first(owed)] == ["dead", "pending", "in_flight", "delivered"]


def test_an_event_that_was_routed_anew_has_passed_b3() -> None:
    anew = receipt(
        delivery(),
        timeline=[
            moment("B1", "checked", 0.1),
            moment("B2", "committed", 7.0),
            moment("B3", "dead_lettered", 7.0),
            moment("B4", "redriven", 9000.0, "ledger"),
        ],
    )
    _, _, route, _ = boundaries(anew)
    assert (route.passage, route.at_ms) == (Passage.PASSED, 9000.0)


@each_advice
@pytest.mark.parametrize("attempts", [0, 3])
def test_what_a_removed_endpoint_was_owed_can_only_be_given_up(advice: Advice, attempts: int) -> None:
    owed = delivery(status="dead", attempts=attempts, reason="endpoint_removed", endpoint_state="removed")
    explanation = why(receipt(owed), {}, NOW, advice)
    assert advice.discard(owed) in explanation
    assert advice.redrive(receipt(owed), "ledger") not in explanation


@pytest.mark.parametrize(
    ("status", "error", "reason", "said"),
    [
        (200, None, None, "200"),
        (500, None, "500 (server_error)", "500 (server_error)"),
        (None, "connect", "connect: refused", "connect: refused"),
        (200, "reset", None, "200, reset"),
    ],
)
def test_what_came_of_an_attempt_is_said_once(
    status: int | None, error: str | None, reason: str | None, said: str
) -> None:
    assert what_came({"status_code": status, "error_class": error, "reason": reason}) == said


def test_an_attempt_under_way_does_not_hide_what_went_wrong_before() -> None:
    owed = delivery(status="in_flight", attempts=7, last_error="500 (server_error)")
    explanation = why(receipt(owed), {}, NOW, Buttons())
    assert "7" in explanation
    assert "500 (server_error)" in explanation
