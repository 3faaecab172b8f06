"""Tests for endpoint health: counts, circuit breaker and rate limit state, and paging."""

from typing import Any

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.endpoints.health import DETAIL_SAMPLE_SIZE, MAX_COUNTED
from tests.gateway.api.harness import ENDPOINTS, Harness, attempt_record, new_id
from tests.support.claiming import claim_due

HEALTH = "/v1/endpoint-health"


async def health(harness: Harness, endpoint: Any) -> Any:
    reply = await harness.get(f"{ENDPOINTS}/{endpoint['id']}/health")
    assert reply.status == 200, reply
    return reply.json()


async def list_health(harness: Harness, query: str = "") -> list[Any]:
    reply = await harness.get(f"{HEALTH}{query}")
    assert reply.status == 200, reply
    data: list[Any] = reply.json()["data"]
    return data


async def post_and_attempt(
    harness: Harness,
    move: DeliveryTransition,
    outcome: OutcomeClass,
    dead_reason: DeadReason | None = None,
    **fields: Any,
) -> Any:
    """Post an event, record one attempt, and return the 202 body."""
    accepted = await harness.post_event()
    await harness.attempt(move, outcome, dead_reason=dead_reason, delay_seconds=600.0, **fields)
    return accepted


async def test_rates_and_latencies_come_from_attempts(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    await post_and_attempt(harness, DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    await post_and_attempt(harness, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE)
    found = (await health(harness, endpoint))["rates"]
    values = [found[name] for name in ("attempts", "succeeded", "success_rate", "p50_ms", "p95_ms")]
    assert values == [2, 1, 0.5, 7.0, 7.0]
    assert sum(slot["success"] + slot["retryable"] for slot in found["slots"]) == 2


async def test_failures_are_grouped_by_cause_with_latest_receipt(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    fields: dict[str, Any] = {"reason": "server_error", "status_code": 503}
    await post_and_attempt(harness, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, **fields)
    last = await post_and_attempt(harness, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, **fields)
    (group,) = (await health(harness, endpoint))["failures"]
    assert (group["reason"], group["status_code"], group["count"]) == ("server_error", 503, 2)
    assert (group["receipt_id"], group["delivery_id"]) == (last["receipt_id"], last["deliveries"][0]["id"])


async def test_backlog_counts_exclude_discarded_deliveries(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    for _ in range(2):
        await post_and_attempt(
            harness,
            DeliveryTransition.DEAD_LETTER,
            OutcomeClass.PERMANENT,
            DeadReason.PERMANENT_FAILURE,
            status_code=422,
        )
    await harness.send("POST", "/v1/dead-letters/discard", {"consumer": "ledger"})
    await post_and_attempt(
        harness, DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, DeadReason.PERMANENT_FAILURE, status_code=422
    )
    await post_and_attempt(harness, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE)
    await harness.post_event()
    await harness.claim()
    found = await health(harness, endpoint)
    assert [found[name] for name in ("pending", "in_flight", "dead")] == [1, 1, 1]


async def attempt_many(
    harness: Harness, count: int, move: DeliveryTransition, outcome: OutcomeClass, **fields: Any
) -> None:
    """Post `count` events and record one attempt for each."""
    await harness.post_batch(count)
    while count:
        claim = await claim_due(harness.queue, batch=count, token=new_id(), lease_seconds=600.0)
        assert claim.deliveries
        await harness.queue.record([attempt_record(each, move, outcome, **fields) for each in claim.deliveries])
        count -= len(claim.deliveries)


async def test_counts_are_capped(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    await harness.post_batch(MAX_COUNTED)
    await harness.post_event()
    assert (await health(harness, endpoint))["pending"] == MAX_COUNTED


@pytest.mark.slow
async def test_rates_use_only_recent_attempts(harness: Harness) -> None:
    """The success rate reflects recent attempts, however many dead letters there are."""
    endpoint = await harness.create(name="ledger", rate_per_second=100_000, burst=100_000, max_in_flight=256)
    dead = {"dead_reason": DeadReason.PERMANENT_FAILURE, "status_code": 422}
    await attempt_many(harness, DETAIL_SAMPLE_SIZE + 1, DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, **dead)
    await attempt_many(harness, DETAIL_SAMPLE_SIZE + 1, DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    found = await health(harness, endpoint)
    assert found["rates"]["attempts"] >= DETAIL_SAMPLE_SIZE
    assert found["rates"]["success_rate"] == 1.0
    assert found["failures"][0]["count"] == DETAIL_SAMPLE_SIZE


async def test_retry_failures_are_found_behind_backlog(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    await post_and_attempt(
        harness, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, reason="unreachable", status_code=None
    )
    await harness.post_batch(2 * DETAIL_SAMPLE_SIZE)
    assert (await health(harness, endpoint))["failures"][0]["reason"] == "unreachable"


async def test_breaker_timestamps_depend_on_its_state(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    expected = {"closed": (False, False, False), "open": (True, True, False), "half_open": (True, False, True)}
    for state, values in expected.items():
        await harness.sql(
            "update endpoint_state set breaker = $1::text::breaker_status, opened_at = now(), cooldown_until = now(),"
            " probe_token = case when $1 = 'half_open' then endpoint_id end, probe_until = now()",
            state,
        )
        breaker = (await health(harness, endpoint))["breaker"]
        assert breaker["state"] == state
        assert tuple(breaker[name] is not None for name in ("opened_at", "cooldown_until", "probe_until")) == values


async def test_rate_limit_reports_remaining_tokens(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger", rate_per_second=0.001, burst=5)
    await harness.sql("update endpoint_state set tokens = 2, tokens_at = now(), held_until = now() + interval '1 hour'")
    bucket = (await health(harness, endpoint))["bucket"]
    assert bucket["burst"] == 5
    assert 2 <= bucket["tokens"] < 3
    assert bucket["held_until"] is not None


async def test_health_list_matches_endpoint_list(harness: Harness) -> None:
    for number in range(5):
        await harness.create(name=f"e{number}")
    names = [each["name"] for each in await harness.pages(ENDPOINTS, limit=2)]
    assert [each["name"] for each in await harness.pages(HEALTH, limit=2)] == names
    await harness.create(name="paused")
    (created, *_) = (await harness.get(ENDPOINTS)).json()["data"]
    await harness.send("POST", f"{ENDPOINTS}/{created['id']}/pause")
    assert [each["name"] for each in await list_health(harness, "?state=paused")] == ["paused"]
    assert [each["name"] for each in (await harness.get(f"{ENDPOINTS}?state=paused")).json()["data"]] == ["paused"]


async def test_health_list_reports_attempts_per_endpoint(harness: Harness) -> None:
    await harness.create(name="one", event_types=["invoice.*"])
    await harness.create(name="other", event_types=["nothing"])
    await post_and_attempt(harness, DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    other, one = await list_health(harness)
    assert [one[name] for name in ("attempts", "succeeded", "p50_ms", "p95_ms")] == [1, 1, 7.0, 7.0]
    assert one["last_attempt_at"] is not None
    assert [other[name] for name in ("attempts", "succeeded", "p50_ms", "last_attempt_at")] == [0, 0, None, None]


@pytest.mark.parametrize("path", ["?state=ajar", "?states=active", "?cursor=nonsense"])
async def test_invalid_query_is_rejected(harness: Harness, path: str) -> None:
    assert (await harness.get(f"{HEALTH}{path}")).status == 400


async def test_cursor_is_bound_to_its_filter(harness: Harness) -> None:
    for number in range(3):
        await harness.create(name=f"e{number}")
    cursor = (await harness.get(f"{ENDPOINTS}?limit=1")).json()["next_cursor"]
    assert (await harness.get(f"{ENDPOINTS}?state=active&cursor={cursor}")).status == 400
    assert (await harness.get(f"{HEALTH}?limit=1&cursor={cursor}")).status == 200


async def test_removed_endpoint_has_no_health(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    await harness.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    assert (await harness.get(f"{ENDPOINTS}/{endpoint['id']}/health")).status == 404
    assert await list_health(harness) == []
