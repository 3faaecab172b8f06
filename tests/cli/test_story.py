"""Tests for rendering a receipt's timeline, using fixed receipts."""

from __future__ import annotations

import re
from datetime import timedelta
from typing import Any

import pytest
from rich.console import Console

from relay.cli.output.blocked import Commands
from relay.cli.output.story import MOST_STEPS, Story, drawn
from relay.cli.output.tables import words
from relay.web.story.durations import instant_words
from relay.web.story.explanation import why
from relay.web.story.stages import MOST_LANES
from tests.support.messages import numbers
from tests.support.receipts import ID, RECEIPT, RECEIVED, at, attempt, delivery, moment, receipt, wait

WIDTHS = [40, 80, 200]


def lines(shown: dict[str, Any], *attempts: dict[str, Any], now: float = 60.0, width: int = 80) -> list[str]:
    story = Story(shown, RECEIVED + timedelta(seconds=now), {ID: attempts})
    return [line.plain for line in drawn(story, width)]


def text(*shown: Any, **choices: Any) -> str:
    return "\n".join(lines(*shown, **choices))


def unwrapped(*shown: Any, **choices: Any) -> str:
    return " ".join(text(*shown, **choices).split())


def explanation(shown: dict[str, Any]) -> str:
    """Return the sentence that says why the event has or has not arrived, and check that it is drawn."""
    sentence = why(shown, {}, RECEIVED + timedelta(seconds=60), Commands())
    assert sentence in unwrapped(shown)
    return sentence


DELIVERED = receipt(
    delivery(status="delivered", attempts=1, acked_at=at(0.02), boundary="B4"),
    moments=(moment("B4", "acked", 21.6, "ledger"), moment("B4", "closed", 21.6)),
    state="closed",
    outcome="delivered",
)
WAITING = receipt(
    delivery(attempts=2, waiting_for="retry", next_attempt_at=at(64), last_error="the answer was 503"),
)
TRIED = (attempt(1, 0.01), attempt(2, 2.1, reason="the answer was 503"))
PAUSED = receipt(delivery(waiting_for="paused"))
DEAD = receipt(
    delivery(status="dead", attempts=1, reason="permanent_failure", last_error="the answer was 400"),
    moments=(moment("B3", "dead_lettered", 30.0, "ledger"),),
)
REDRIVEN = receipt(
    delivery(status="delivered", attempts=2, generation=1, boundary="B4"),
    moments=(
        moment("B3", "dead_lettered", 30.0, "ledger"),
        moment("B4", "redriven", 3_600_000.0, "ledger"),
        moment("B4", "acked", 3_600_020.0, "ledger"),
        moment("B4", "closed", 3_600_020.0),
    ),
    state="closed",
    outcome="delivered_after_redrive",
)


def test_a_delivered_event_is_drawn_as_one_line_of_boundaries_and_a_lane() -> None:
    shown = lines(DELIVERED, attempt(1, 0.01, "success", status_code=200))
    heading, stages, scale, lane = (block.splitlines() for block in "\n".join(shown).split("\n\n"))
    assert heading[0] == f"{RECEIPT}  invoice.paid  closed: delivered"
    assert 21.6 in numbers(explanation(DELIVERED))
    assert stages == [
        "B1 Accept --------- B2 Durable -------- B3 Route ---------- B4 Prove",
        "* 0.2 ms            * 7.0 ms            * 7.0 ms            * 21.6 ms",
    ]
    assert scale[1] == "  |1 ms                                                     |10 ms"
    assert re.findall(r"  (\S) ", " ".join(scale[2:])) == ["-", ":", "o", "*"]
    assert re.fullmatch(rf"ledger  delivered  1 \w+  {ID}", lane[0])
    assert lane[1] == "                                                   -------------------------o::*"
    received, acknowledged = unbroken(lane[2:])
    assert (received.split()[0], numbers(received)) == ("o", [19.4, 1, 200, 0.5, 1.5, 0.2, 7.5, 9.4])
    assert (acknowledged.split()[0], numbers(acknowledged)) == ("*", [21.6])


def test_what_waits_for_a_retry_says_why_and_when_it_is_tried_next() -> None:
    sentence = explanation(WAITING)
    assert all(part in sentence for part in ("ledger", "the answer was 503", instant_words(at(64))))
    assert {2, 4.0} <= set(numbers(sentence))


def test_the_wait_between_two_attempts_is_told_with_its_length_and_its_cause() -> None:
    assert re.search(r" 2\.1 s .*backoff", text(WAITING, *TRIED))


@pytest.mark.parametrize("gate", ["breaker", "rate_limit", "endpoint_concurrency", "retry_after"])
def test_a_wait_behind_a_gate_is_told_by_the_name_of_the_gate(gate: str) -> None:
    shown = lines(WAITING, TRIED[0], wait(1.5, 2.0, gate), TRIED[1])
    assert any(line.startswith("  ~") and 1.5 in numbers(line) and gate in line for line in shown)


@pytest.mark.parametrize("gate", ["breaker", "rate_limit", "retry_after"])
def test_what_stands_before_a_gate_that_opens_says_when(gate: str) -> None:
    sentence = explanation(receipt(delivery(waiting_for=gate, next_attempt_at=at(90))))
    assert all(part in sentence for part in ("ledger", gate, instant_words(at(90)), "30.0 s"))


def test_what_is_paused_says_that_a_person_has_to_resume_it() -> None:
    assert "paused" in explanation(PAUSED)
    assert "`relay endpoints resume ledger`" in explanation(PAUSED)


def test_what_its_own_answer_disabled_is_told_from_what_a_person_paused() -> None:
    endpoint = {"state": "disabled", "state_reason": "it answered 410"}
    story = Story(PAUSED, RECEIVED, {}, {"ep_1": endpoint})
    shown = " ".join(" ".join(line.plain for line in drawn(story, 80)).split())
    assert "disabled" in shown
    assert "it answered 410" in shown


def test_a_dead_letter_names_its_boundary_its_reason_and_the_way_out() -> None:
    shown = unwrapped(DEAD, attempt(1, 0.01, "permanent", status_code=400))
    assert all(part in explanation(DEAD) for part in ("B3", "permanent_failure", "the answer was 400"))
    assert f"`relay redrive {RECEIPT} --consumer ledger`" in shown
    assert "! 1 " in shown


def test_a_redrive_begins_a_generation_on_the_same_lane() -> None:
    shown = text(REDRIVEN, attempt(1, 0.01), attempt(2, 3600.005, "success", generation=1, status_code=200))
    marks = [line.split()[0] for line in shown.splitlines() if line.startswith("  ") and " +" in line]
    assert marks == ["x", "!", "R", "o", "*"]
    (redriven,) = [line for line in shown.splitlines() if line.startswith("  R +")]
    assert numbers(redriven)[-1] == 1
    assert explanation(REDRIVEN) != explanation({**REDRIVEN, "outcome": "delivered"})


def test_an_ack_that_is_awaited_is_no_attempt_under_way() -> None:
    awaited, sending = (receipt(delivery(status="in_flight", attempts=1, waiting_for=each)) for each in ("ack", None))
    assert explanation(awaited) != explanation(sending)
    assert "o::" in text(awaited, attempt(1, 0.01, "success"))


def test_an_event_that_nobody_wanted_stops_at_the_third_boundary() -> None:
    nobody = receipt(reason="no_route", timeline=[moment("B1", "checked", 0.1), moment("B2", "committed", 7.0)])
    shown = unwrapped(nobody)
    assert "invoice.paid" in explanation(nobody)
    assert f"`relay redrive {RECEIPT}`" in explanation(nobody)
    assert "! no_route" in shown


def test_what_was_given_up_is_not_said_to_have_arrived() -> None:
    given_up = receipt(
        delivery(status="dead", attempts=1, reason="exhausted", discarded_at=at(50)),
        state="closed",
        outcome="closed_incomplete",
        discarded=1,
    )
    assert numbers(explanation(given_up)) == [1, 1]


def test_of_several_that_miss_it_the_dead_one_is_told_and_when_another_is_tried() -> None:
    two = receipt(
        delivery(id="1", consumer="later", attempts=1, waiting_for="retry", next_attempt_at=at(70)),
        delivery(id="2", consumer="dead", status="dead", reason="exhausted"),
    )
    sentence = explanation(two)
    assert numbers(sentence)[:4] == [2, 2, 1, 1]
    assert all(part in sentence for part in ("exhausted", "--consumer dead", "later", instant_words(at(70)), "10.0 s"))


def test_a_thousand_consumers_are_some_lanes_and_a_count() -> None:
    many = [delivery(id=f"id-{number}", consumer=f"c{number}", status="delivered") for number in range(998)]
    many += [delivery(id="w", consumer="waits", waiting_for="retry", next_attempt_at=at(70))]
    many += [delivery(id="d", consumer="dies", status="dead", reason="exhausted")]
    shown = lines(receipt(*many))
    assert len(shown) < 100
    assert [line.split()[0] for line in shown if "  id-" in line or line.endswith(("  w", "  d"))][:2] == [
        "dies",
        "waits",
    ]
    assert (numbers(shown[-1]), "delivered" in shown[-1]) == ([1000 - MOST_LANES] * 2, True)


def test_of_very_many_attempts_the_first_and_the_last_are_told() -> None:
    shown = lines(WAITING, *(attempt(number, number / 1000) for number in range(1, 501)))
    tries = [line for line in shown if line.startswith("  x ")]
    assert len(tries) <= MOST_STEPS
    assert (numbers(tries[0])[1], numbers(tries[-1])[1]) == (1, 500)
    (skipped,) = [line for line in unbroken(shown) if f"relay deliveries {ID}" in line]
    assert numbers(skipped)[0] == 501 - MOST_STEPS


def unbroken(shown: list[str]) -> list[str]:
    """Join each indented continuation line to the line before it."""
    whole: list[str] = []
    for line in shown:
        if line.startswith("    ") and whole:
            whole[-1] += " " + line.strip()
        else:
            whole.append(line)
    return whole


ODD = "\x1b[2Jcaf\u00e9\n\x9b31m\u202egnp"


def test_control_characters_of_names_and_reasons_are_shown_as_escapes() -> None:
    odd = receipt(
        delivery(consumer=ODD, attempts=1, waiting_for=ODD, last_error=ODD, next_attempt_at=at(64)),
        delivery(id="2", consumer=ODD, status="dead", reason=ODD, last_error=ODD),
        type=ODD,
    )
    shown = lines(odd, attempt(1, 0.01, reason=ODD, error_class=ODD, outcome_class=ODD))
    assert all(character.isprintable() for line in shown for character in line)
    assert str(words(ODD)) in "\n".join(shown)


@pytest.mark.parametrize("width", WIDTHS)
@pytest.mark.parametrize("shown", [DELIVERED, WAITING, PAUSED, DEAD, REDRIVEN])
def test_no_line_is_wider_than_the_terminal(shown: dict[str, Any], width: int) -> None:
    wide = [line for line in lines(shown, *TRIED, width=width) if len(line) > width]
    assert all(" " not in line.strip() for line in wide)


@pytest.mark.parametrize("shown", [DELIVERED, WAITING, PAUSED, DEAD, REDRIVEN])
def test_it_is_ascii_where_the_names_are(shown: dict[str, Any]) -> None:
    assert text(shown, *TRIED).isascii()


def test_a_pipe_gets_plain_lines() -> None:
    console = Console(width=80, force_terminal=False, color_system=None)
    with console.capture() as capture:
        console.print(Story(WAITING, RECEIVED, {ID: TRIED}), crop=False)
    assert "\x1b" not in capture.get()


def test_clocks_that_disagree_never_run_a_lane_backwards() -> None:
    late = receipt(delivery(status="delivered", attempts=1), moments=(moment("B4", "acked", 8.0, "ledger"),))
    shown = lines(late, attempt(1, -5.0, "success"))
    assert [line.split()[1] for line in shown if line.startswith(("  o +", "  * +"))] == ["+7.0", "+8.0"]
