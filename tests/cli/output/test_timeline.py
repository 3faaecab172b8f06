"""Tests for rendering a receipt's timeline, using fixed receipts."""

import re
from datetime import timedelta
from typing import Any

import pytest
from rich.console import Console

from relay.cli.output.tables import escaped_text
from relay.cli.output.timeline import MAX_STEPS, ReceiptView, render_receipt
from relay.wording.disk import HISTORY_OMITTED
from relay.wording.durations import format_timestamp
from relay.wording.stages import MAX_TIMELINES
from tests.support.messages import numbers
from tests.support.receipts import ID, RECEIPT, RECEIVED, at, attempt, deferral, delivery, receipt, timeline_entry

WIDTHS = [40, 80, 200]


def lines(shown: dict[str, Any], *attempts: dict[str, Any], now: float = 60.0, width: int = 80) -> list[str]:
    story = ReceiptView(shown, RECEIVED + timedelta(seconds=now), {ID: attempts})
    return [line.plain for line in render_receipt(story, width)]


def text(*shown: Any, **options: Any) -> str:
    return "\n".join(lines(*shown, **options))


def unwrapped(*shown: Any, **options: Any) -> str:
    return " ".join(text(*shown, **options).split())


def diagnosed(shown: dict[str, Any], code: str, sentence: str = "Why.") -> dict[str, Any]:
    return {**shown, "diagnosis": {"code": code, "text": sentence}}


DELIVERED = receipt(
    delivery(status="delivered", attempts=1, acked_at=at(0.02), boundary="B4"),
    entries=(timeline_entry("B4", "acked", 21.6, "ledger"), timeline_entry("B4", "closed", 21.6)),
    state="closed",
    outcome="delivered",
)
WAITING = receipt(
    delivery(attempts=2, waiting_for="retry", next_attempt_at=at(64), last_error="HTTP status 503"),
)
ATTEMPTS = (attempt(1, 0.01), attempt(2, 2.1, reason="HTTP status 503"))
PAUSED = receipt(delivery(waiting_for="paused", endpoint_state="paused"))
DEAD = receipt(
    delivery(status="dead", attempts=1, reason="permanent_failure", last_error="HTTP status 400"),
    entries=(timeline_entry("B3", "dead_lettered", 30.0, "ledger"),),
)
REDRIVEN = receipt(
    delivery(status="delivered", attempts=2, generation=1, boundary="B4"),
    entries=(
        timeline_entry("B3", "dead_lettered", 30.0, "ledger"),
        timeline_entry("B4", "redriven", 3_600_000.0, "ledger"),
        timeline_entry("B4", "acked", 3_600_020.0, "ledger"),
        timeline_entry("B4", "closed", 3_600_020.0),
    ),
    state="closed",
    outcome="delivered_after_redrive",
)


def test_a_vendors_query_is_shown_whole():
    query = "order=" + "7" * 100
    shown = lines({**DELIVERED, "query": query}, width=40)
    assert query in "".join(shown)
    assert max(map(len, shown)) <= 40


def test_delivered_event_shows_stages_and_one_timeline() -> None:
    shown = lines(DELIVERED, attempt(1, 0.01, "success", status_code=200))
    _diagnosis, (heading, *stages), scale, timeline = (block.splitlines() for block in "\n".join(shown).split("\n\n"))
    assert heading == f"{RECEIPT}  invoice.paid  closed: delivered"
    assert stages == [
        "B1 Accepted ------- B2 Stored --------- B3 Sent ----------- B4 Confirmed",
        "* 0.2 ms            * 7.0 ms            * to 1 endpoint     * 21.6 ms",
    ]
    assert scale[1] == "  |1 ms                                                     |10 ms"
    assert re.findall(r"  (\S) ", " ".join(scale[2:])) == ["-", ":", "o", "*"]
    assert re.fullmatch(rf"ledger  delivered  1 \w+  {ID}", timeline[0])
    assert timeline[1] == "                                                   -------------------------o::*"
    received, acknowledged = join_wrapped(timeline[2:])
    assert (received.split()[0], numbers(received)) == ("o", [19.4, 1, 200, 0.5, 1.5, 0.2, 7.5, 9.4])
    assert (acknowledged.split()[0], numbers(acknowledged)) == ("*", [21.6])


def test_diagnosis_comes_first_with_a_countdown() -> None:
    due = format_timestamp(at(64))
    assert lines(diagnosed(WAITING, "retry", f"Due at {due}. Wait."))[0] == f"Due at {due}, in 4.0 s. Wait."


def test_body_of_the_last_failed_attempt_is_shown():
    first, last = attempt(1, 0.01, snippet="starting"), attempt(2, 2.1, snippet='{"error":\n  "no\x1b[2J card"}')
    shown = unwrapped(WAITING, first, last, deferral(1.0, 4.0, "breaker"))
    assert r'{"error": "no\x1b[2J card"}' in shown
    assert "starting" not in shown
    assert "starting" not in text(WAITING, first, attempt(2, 2.1))
    assert "starting" not in text(DELIVERED, first, attempt(2, 2.1, "success"))


def test_long_response_body_is_shortened():
    shown = text(WAITING, attempt(1, 0.01, snippet="word " * 800))
    assert 0 < shown.count("word") < 100


def test_gap_between_attempts_shows_duration_and_cause() -> None:
    assert re.search(r" 2\.1 s .*backoff", text(WAITING, *ATTEMPTS))


@pytest.mark.parametrize("gate", ["breaker", "rate_limit", "endpoint_concurrency", "retry_after"])
def test_deferral_shows_its_reason(gate: str) -> None:
    shown = lines(WAITING, ATTEMPTS[0], deferral(1.5, 2.0, gate), ATTEMPTS[1])
    assert any(line.startswith("  ~") and 1.5 in numbers(line) and gate in line for line in shown)


def test_paused_delivery_suggests_resume() -> None:
    assert "`relay endpoints resume ledger`" in unwrapped(diagnosed(PAUSED, "paused"))


def test_delivery_to_disabled_endpoint_is_never_called_paused() -> None:
    shown = " ".join(lines(receipt(delivery(waiting_for="paused", endpoint_state="disabled"))))
    assert "disabled" in shown
    assert "paused" not in shown


def test_dead_letter_shows_stage_reason_and_redrive_command() -> None:
    shown = unwrapped(diagnosed(DEAD, "permanent_failure"), attempt(1, 0.01, "permanent", status_code=400))
    assert f"`relay events resend {RECEIPT} --endpoint ledger`" in shown
    assert "! 1 " in shown


def test_redrive_adds_generation_to_same_timeline() -> None:
    shown = text(REDRIVEN, attempt(1, 0.01), attempt(2, 3600.005, "success", generation=1, status_code=200))
    marks = [line.split()[0] for line in shown.splitlines() if line.startswith("  ") and " +" in line]
    assert marks == ["x", "!", "R", "o", "*"]
    (redriven,) = [line for line in shown.splitlines() if line.startswith("  R +")]
    assert numbers(redriven)[-1] == 1


def test_awaiting_ack_differs_from_sending() -> None:
    awaited, sending = (receipt(delivery(status="in_flight", attempts=1, waiting_for=each)) for each in ("ack", None))
    assert "o::" not in text(sending)
    assert "o::" in text(awaited, attempt(1, 0.01, "success"))


def test_unrouted_event_stops_at_route_stage() -> None:
    unrouted = receipt(
        reason="no_route", timeline=[timeline_entry("B1", "checked", 0.1), timeline_entry("B2", "committed", 7.0)]
    )
    shown = unwrapped(diagnosed(unrouted, "no_route"))
    assert f"`relay events resend {RECEIPT}`" in shown
    assert "! no_route" in shown


def test_many_consumers_are_truncated_with_a_count() -> None:
    many = [delivery(id=f"id-{number}", consumer=f"c{number}", status="delivered") for number in range(998)]
    many += [delivery(id="w", consumer="waits", waiting_for="retry", next_attempt_at=at(70))]
    many += [delivery(id="d", consumer="dies", status="dead", reason="exhausted")]
    shown = lines(receipt(*many))
    assert len(shown) < 100
    assert [line.split()[0] for line in shown if "  id-" in line or line.endswith(("  w", "  d"))][:2] == [
        "dies",
        "waits",
    ]
    assert (numbers(shown[-1]), "delivered" in shown[-1]) == ([1000 - MAX_TIMELINES] * 2, True)


def test_many_attempts_show_only_first_and_last() -> None:
    shown = lines(WAITING, *(attempt(number, number / 1000) for number in range(1, 501)))
    tries = [line for line in shown if line.startswith("  x ")]
    assert len(tries) <= MAX_STEPS
    assert (numbers(tries[0])[1], numbers(tries[-1])[1]) == (1, 500)
    (skipped,) = [line for line in join_wrapped(shown) if f"relay deliveries show {ID}" in line]
    assert numbers(skipped)[0] == 501 - MAX_STEPS


def join_wrapped(shown: list[str]) -> list[str]:
    """Join each indented continuation line to the line before it."""
    whole: list[str] = []
    for line in shown:
        if line.startswith("    ") and whole:
            whole[-1] += " " + line.strip()
        else:
            whole.append(line)
    return whole


CONTROL_TEXT = "\x1b[2Jcaf\u00e9\n\x9b31m\u202egnp"


def test_control_characters_are_escaped() -> None:
    odd = receipt(
        delivery(
            consumer=CONTROL_TEXT, attempts=1, waiting_for=CONTROL_TEXT, last_error=CONTROL_TEXT, next_attempt_at=at(64)
        ),
        delivery(id="2", consumer=CONTROL_TEXT, status="dead", reason=CONTROL_TEXT, last_error=CONTROL_TEXT),
        type=CONTROL_TEXT,
    )
    shown = lines(odd, attempt(1, 0.01, reason=CONTROL_TEXT, error_class=CONTROL_TEXT, outcome_class=CONTROL_TEXT))
    assert all(character.isprintable() for line in shown for character in line)
    assert str(escaped_text(CONTROL_TEXT)) in "\n".join(shown)


@pytest.mark.parametrize("width", WIDTHS)
@pytest.mark.parametrize("shown", [DELIVERED, WAITING, PAUSED, DEAD, REDRIVEN])
def test_no_line_is_wider_than_the_terminal(shown: dict[str, Any], width: int) -> None:
    wide = [line for line in lines(shown, *ATTEMPTS, width=width) if len(line) > width]
    assert all(" " not in line.strip() for line in wide)


@pytest.mark.parametrize(
    ("shown", "command"),
    [
        (diagnosed(PAUSED, "paused"), "`relay endpoints resume ledger`"),
        (diagnosed(DEAD, "permanent_failure"), f"`relay events resend {RECEIPT} --endpoint ledger`"),
        (diagnosed(DEAD, "other", "Run `relay keys list --tenant 'a b'`."), "`relay keys list --tenant 'a b'`"),
    ],
)
def test_a_command_stays_on_one_line_at_every_width(shown, command):
    for width in range(20, 161):
        assert any(command in line for line in lines(shown, width=width)), width


@pytest.mark.parametrize("shown", [DELIVERED, WAITING, PAUSED, DEAD, REDRIVEN])
def test_output_is_ascii_for_ascii_names(shown: dict[str, Any]) -> None:
    assert text(shown, *ATTEMPTS).isascii()


def test_pipe_gets_plain_text() -> None:
    console = Console(width=80, force_terminal=False, color_system=None)
    with console.capture() as capture:
        console.print(ReceiptView(WAITING, RECEIVED, {ID: ATTEMPTS}), crop=False)
    assert "\x1b" not in capture.get()


def test_clock_skew_does_not_reorder_timeline() -> None:
    late = receipt(delivery(status="delivered", attempts=1), entries=(timeline_entry("B4", "acked", 8.0, "ledger"),))
    shown = lines(late, attempt(1, -5.0, "success"))
    assert [line.split()[1] for line in shown if line.startswith(("  o +", "  * +"))] == ["+7.0", "+8.0"]


@pytest.mark.parametrize("is_omitted", [False, True])
def test_incomplete_history_is_pointed_out(is_omitted: bool) -> None:
    assert (HISTORY_OMITTED in text(receipt(delivery(history_omitted=is_omitted)), width=200)) is is_omitted
