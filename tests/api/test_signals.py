"""Tests for `GET /v1/signals`."""

from __future__ import annotations

from tests.api.world import World

SIGNALS = "/v1/signals"


async def test_a_new_installation_has_nothing_to_tell(world: World) -> None:
    told = (await world.get(SIGNALS)).json()
    assert told["commit_latency"]["verdict"] == "unknown"
    assert told["commit_latency"]["normal"] is None
    assert told["oldest_open_receipt"] == {
        "seconds": 0.0,
        "receipt_id": None,
        "normal": None,
        "marks": {"warn": 300.0, "page": 900.0},
        "verdict": "normal",
    }
    assert told["dead_letter_inflow"] == {
        "data": [], "more": 0, "marks": {"warn": 5.0, "page": 20.0}, "verdict": "normal"
    }  # fmt: skip


async def test_an_event_that_no_endpoint_wants_is_told_at_once_and_pages(world: World) -> None:
    await world.post_event()
    inflow = (await world.get(SIGNALS)).json()["dead_letter_inflow"]
    (found,) = inflow["data"]
    assert (found["consumer"], found["reasons"], found["verdict"]) == (None, {"no_route": 1}, "page")
    assert inflow["verdict"] == "page"


async def test_the_oldest_open_receipt_is_named(world: World) -> None:
    await world.create()
    sent = await world.post_event()
    told = (await world.get(SIGNALS)).json()
    assert told["oldest_open_receipt"]["receipt_id"] == sent["receipt_id"]
    assert told["depth"]["pending"] == 1
    assert told["throughput"]["accepted_per_second"] > 0


async def test_a_parameter_that_there_is_not_is_refused(world: World) -> None:
    reply = await world.get(f"{SIGNALS}?tenant=acct_other")
    assert (reply.status, reply.json()["code"]) == (400, "bad_filter")
