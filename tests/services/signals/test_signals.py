"""Tests for `GET /v1/signals`."""

from tests.gateway.api.harness import Harness

SIGNALS = "/v1/signals"


async def test_new_installation_reports_empty_signals(harness: Harness) -> None:
    signals = (await harness.get(SIGNALS)).json()
    assert signals["commit_latency"]["verdict"] == "unknown"
    assert signals["commit_latency"]["normal"] is None
    assert signals["oldest_open_receipt"] == {
        "seconds": 0.0,
        "receipt_id": None,
        "tenant": None,
        "normal": None,
        "marks": {"warn": 300.0, "page": 900.0},
        "verdict": "normal",
    }
    assert signals["dead_letter_inflow"] == {
        "data": [], "more": 0, "marks": {"warn": 5.0, "page": 20.0}, "verdict": "normal"
    }  # fmt: skip


async def test_unrouted_event_raises_page_verdict_immediately(harness: Harness) -> None:
    await harness.post_event()
    inflow = (await harness.get(SIGNALS)).json()["dead_letter_inflow"]
    (found,) = inflow["data"]
    assert (found["consumer"], found["reasons"], found["verdict"]) == (None, {"no_route": 1}, "page")
    assert inflow["verdict"] == "page"


async def test_oldest_open_receipt_is_reported(harness: Harness) -> None:
    await harness.create()
    sent = await harness.post_event()
    signals = (await harness.get(SIGNALS)).json()
    assert signals["oldest_open_receipt"]["receipt_id"] == sent["receipt_id"]
    assert signals["depth"]["pending"] == 1
    assert signals["throughput"]["accepted_per_second"] > 0


async def test_unknown_parameter_is_rejected(harness: Harness) -> None:
    reply = await harness.get(f"{SIGNALS}?account=acct_other")
    assert (reply.status, reply.json()["code"]) == (400, "bad_filter")


async def test_other_tenant_is_forbidden(harness: Harness) -> None:
    reply = await harness.get(f"{SIGNALS}?tenant=acct_other")
    assert (reply.status, reply.json()["code"]) == (403, "scope_missing")
