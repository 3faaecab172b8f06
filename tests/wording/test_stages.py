"""Tests for an event's stages, the order of its deliveries and the summary of an attempt."""

import pytest

from relay.wording.stages import StageStatus, outstanding_first, stages
from relay.wording.timeline import attempt_result
from tests.support.receipts import delivery, receipt, timeline_entry


def test_deliveries_sort_dead_then_active_then_delivered() -> None:
    deliveries = [delivery(id=status, status=status) for status in ("delivered", "in_flight", "dead", "pending")]
    assert [each["status"] for each in outstanding_first(deliveries)] == ["dead", "pending", "in_flight", "delivered"]


@pytest.mark.parametrize(("boundary", "expected"), [("B3", StageStatus.AHEAD), ("B4", StageStatus.PASSED)])
def test_event_is_sent_only_once_the_endpoint_has_received_it(boundary: str, expected: StageStatus) -> None:
    _, _, sent, _ = stages(receipt(delivery(boundary=boundary)))
    assert sent.status is expected


def test_rerouted_event_has_passed_the_third_stage() -> None:
    rerouted = receipt(
        delivery(status="delivered", boundary="B4"),
        timeline=[
            timeline_entry("B1", "checked", 0.1),
            timeline_entry("B2", "committed", 7.0),
            timeline_entry("B3", "dead_lettered", 7.0),
            timeline_entry("B4", "redriven", 9000.0, "ledger"),
        ],
    )
    _, _, route, _ = stages(rerouted)
    assert (route.status, route.at_ms) == (StageStatus.PASSED, 9000.0)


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
    attempt = {"outcome_class": "retryable", "status_code": status, "error_class": error, "reason": reason}
    assert attempt_result(attempt) == expected


def test_attempt_summary_has_the_confirmation_of_a_queue() -> None:
    assert "offset 7" in attempt_result({"outcome_class": "success", "status_code": None, "snippet": "offset 7"})


def test_event_whose_deliveries_were_all_canceled_is_neither_sent_nor_confirmed() -> None:
    canceled = delivery(status="delivered", state="canceled", canceled=True, canceled_by="user", replaced_by=None)
    _, _, sent, confirmed = stages(receipt(canceled, state="closed", outcome="delivered"))
    assert (sent.status, confirmed.status) == (StageStatus.STOPPED, StageStatus.AHEAD)


def test_event_canceled_in_flight_is_confirmed_at_its_ack() -> None:
    canceled = receipt(
        delivery(status="delivered", boundary="B4"),
        state="closed",
        outcome="delivered",
        timeline=[timeline_entry("B4", "closed", 1800.0), timeline_entry("B4", "acked", 9000.0, "ledger")],
    )
    *_, confirmed = stages(canceled)
    assert confirmed.at_ms == 9000.0
