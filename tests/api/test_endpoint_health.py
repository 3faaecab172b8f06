"""Tests for endpoint health: counts, circuit breaker and rate limit state, and paging."""

from __future__ import annotations

from typing import Any

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.endpoints.health import MOST_COUNTED, MOST_IN_DETAIL
from relay.store.queue.deliveries import FIRST_LANE
from tests.api.world import ENDPOINTS, World, attempt_record, new_id

HEALTH = "/v1/endpoint-health"


async def health(world: World, endpoint: Any) -> Any:
    reply = await world.get(f"{ENDPOINTS}/{endpoint['id']}/health")
    assert reply.status == 200, reply
    return reply.json()


async def listed(world: World, query: str = "") -> list[Any]:
    reply = await world.get(f"{HEALTH}{query}")
    assert reply.status == 200, reply
    data: list[Any] = reply.json()["data"]
    return data


async def attempted(
    world: World, move: DeliveryMove, outcome: OutcomeClass, dead_reason: DeadReason | None = None, **facts: Any
) -> Any:
    """Post an event, record one attempt, and return the 202 body."""
    accepted = await world.post_event()
    await world.attempt(move, outcome, dead_reason=dead_reason, delay_seconds=600.0, **facts)
    return accepted


async def test_rates_and_times_are_of_the_attempts(world: World) -> None:
    endpoint = await world.create(name="ledger")
    await attempted(world, DeliveryMove.ACK, OutcomeClass.SUCCESS)
    await attempted(world, DeliveryMove.RETRY, OutcomeClass.RETRYABLE)
    found = (await health(world, endpoint))["rates"]
    told = [found[name] for name in ("attempts", "succeeded", "success_rate", "p50_ms", "p95_ms")]
    assert told == [2, 1, 0.5, 7.0, 7.0]
    assert sum(slot["success"] + slot["retryable"] for slot in found["slots"]) == 2


async def test_failures_are_grouped_by_cause_with_their_last_receipt(world: World) -> None:
    endpoint = await world.create(name="ledger")
    facts: dict[str, Any] = {"reason": "server_error", "status_code": 503}
    await attempted(world, DeliveryMove.RETRY, OutcomeClass.RETRYABLE, **facts)
    last = await attempted(world, DeliveryMove.RETRY, OutcomeClass.RETRYABLE, **facts)
    (group,) = (await health(world, endpoint))["failures"]
    assert (group["reason"], group["status_code"], group["count"]) == ("server_error", 503, 2)
    assert (group["receipt_id"], group["delivery_id"]) == (last["receipt_id"], last["deliveries"][0]["id"])


async def test_what_waits_is_counted_by_status_and_without_what_was_given_up(world: World) -> None:
    endpoint = await world.create(name="ledger")
    for _ in range(2):
        await attempted(world, DeliveryMove.BURY, OutcomeClass.PERMANENT, DeadReason.PERMANENT_FAILURE, status_code=422)
    await world.send("POST", "/v1/dead-letters/discard", {"consumer": "ledger"})
    await attempted(world, DeliveryMove.BURY, OutcomeClass.PERMANENT, DeadReason.PERMANENT_FAILURE, status_code=422)
    await attempted(world, DeliveryMove.RETRY, OutcomeClass.RETRYABLE)
    await world.post_event()
    await world.claim()
    found = await health(world, endpoint)
    assert [found[name] for name in ("pending", "in_flight", "dead")] == [1, 1, 1]


async def attempt_many(world: World, count: int, move: DeliveryMove, outcome: OutcomeClass, **facts: Any) -> None:
    """Post `count` events and record one attempt for each."""
    await world.post_batch(count)
    while count:
        claim = await world.queue.claim_due(after=FIRST_LANE, batch=count, token=new_id(), lease_seconds=600.0)
        assert claim.deliveries
        await world.queue.record([attempt_record(each, move, outcome, **facts) for each in claim.deliveries])
        count -= len(claim.deliveries)


async def test_counting_ends_at_a_most(world: World) -> None:
    endpoint = await world.create(name="ledger")
    await world.post_batch(MOST_COUNTED)
    await world.post_event()
    assert (await health(world, endpoint))["pending"] == MOST_COUNTED


async def test_rates_of_many_attempts_are_of_the_last_ones_alone(world: World) -> None:
    """The success rate reflects recent attempts, however many dead letters there are."""
    endpoint = await world.create(name="ledger", rate_per_second=100_000, burst=100_000, max_in_flight=256)
    dead = {"dead_reason": DeadReason.PERMANENT_FAILURE, "status_code": 422}
    await attempt_many(world, MOST_IN_DETAIL + 1, DeliveryMove.BURY, OutcomeClass.PERMANENT, **dead)
    await attempt_many(world, MOST_IN_DETAIL + 1, DeliveryMove.ACK, OutcomeClass.SUCCESS)
    found = await health(world, endpoint)
    assert found["rates"]["attempts"] >= MOST_IN_DETAIL
    assert found["rates"]["success_rate"] == 1.0
    assert found["failures"][0]["count"] == MOST_IN_DETAIL


async def test_the_attempts_of_what_is_tried_again_are_found_behind_a_backlog(world: World) -> None:
    endpoint = await world.create(name="ledger")
    await attempted(world, DeliveryMove.RETRY, OutcomeClass.RETRYABLE, reason="unreachable", status_code=None)
    await world.post_batch(2 * MOST_IN_DETAIL)
    assert (await health(world, endpoint))["failures"][0]["reason"] == "unreachable"


async def test_instants_of_a_breaker_are_told_while_they_mean_something(world: World) -> None:
    endpoint = await world.create(name="ledger")
    expected = {"closed": (False, False, False), "open": (True, True, False), "half_open": (True, False, True)}
    for state, told in expected.items():
        await world.sql(
            "update endpoint_state set breaker = $1::text::breaker_status, opened_at = now(), cooldown_until = now(),"
            " probe_token = case when $1 = 'half_open' then endpoint_id end, probe_until = now()",
            state,
        )
        breaker = (await health(world, endpoint))["breaker"]
        assert breaker["state"] == state
        assert tuple(breaker[name] is not None for name in ("opened_at", "cooldown_until", "probe_until")) == told


async def test_a_bucket_that_was_emptied_has_what_came_since(world: World) -> None:
    endpoint = await world.create(name="ledger", rate_per_second=0.001, burst=5)
    await world.sql("update endpoint_state set tokens = 2, tokens_at = now(), held_until = now() + interval '1 hour'")
    bucket = (await health(world, endpoint))["bucket"]
    assert bucket["burst"] == 5
    assert 2 <= bucket["tokens"] < 3
    assert bucket["held_until"] is not None


async def test_the_list_has_the_endpoints_of_the_list_of_endpoints(world: World) -> None:
    for number in range(5):
        await world.create(name=f"e{number}")
    names = [each["name"] for each in await world.pages(ENDPOINTS, limit=2)]
    assert [each["name"] for each in await world.pages(HEALTH, limit=2)] == names
    await world.create(name="paused")
    (made, *_) = (await world.get(ENDPOINTS)).json()["data"]
    await world.send("POST", f"{ENDPOINTS}/{made['id']}/pause")
    assert [each["name"] for each in await listed(world, "?state=paused")] == ["paused"]
    assert [each["name"] for each in (await world.get(f"{ENDPOINTS}?state=paused")).json()["data"]] == ["paused"]


async def test_the_list_tells_the_last_attempts_of_each_alone(world: World) -> None:
    await world.create(name="one", event_types=["invoice.*"])
    await world.create(name="other", event_types=["nothing"])
    await attempted(world, DeliveryMove.ACK, OutcomeClass.SUCCESS)
    other, one = await listed(world)
    assert [one[name] for name in ("attempts", "succeeded", "p50_ms", "p95_ms")] == [1, 1, 7.0, 7.0]
    assert one["last_attempt_at"] is not None
    assert [other[name] for name in ("attempts", "succeeded", "p50_ms", "last_attempt_at")] == [0, 0, None, None]


@pytest.mark.parametrize("path", ["?state=ajar", "?states=active", "?cursor=nonsense"])
async def test_an_odd_question_is_refused(world: World, path: str) -> None:
    assert (await world.get(f"{HEALTH}{path}")).status == 400


async def test_a_cursor_is_good_for_its_filter_alone(world: World) -> None:
    for number in range(3):
        await world.create(name=f"e{number}")
    cursor = (await world.get(f"{ENDPOINTS}?limit=1")).json()["next_cursor"]
    assert (await world.get(f"{ENDPOINTS}?state=active&cursor={cursor}")).status == 400
    assert (await world.get(f"{HEALTH}?limit=1&cursor={cursor}")).status == 200


async def test_an_endpoint_that_is_removed_has_no_health(world: World) -> None:
    endpoint = await world.create(name="ledger")
    await world.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    assert (await world.get(f"{ENDPOINTS}/{endpoint['id']}/health")).status == 404
    assert await listed(world) == []
