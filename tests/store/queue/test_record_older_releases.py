"""The SQL function `record_outcomes`, which dispatchers of 0.4.0 and earlier call during a rolling upgrade."""

from __future__ import annotations

import math

import pytest

from relay.domain.delivery.lifecycle import ClaimedDelivery
from tests.store.harness import Harness, new_id

CALL = """
select delivery_id, moved, outcome::text, lane, breaker::text from record_outcomes(
    array[$1::uuid], array[$2::uuid], array[$3::uuid], array[$4::timestamptz], '{1}', '{0}', array[$6::text],
    array[$7::text], '{0}', '{null}', '{null}', array[$8::smallint], '{null}', '{""}', '{1}', '{1}', '{1}', '{1}',
    '{1}', '{""}', array[$5::uuid], array[$9::boolean], array[$10::float8], array[$11::text], 1, 30, 300)"""


async def record(
    harness: Harness, claimed: ClaimedDelivery, move="retry", status=500, *, token=None, hold=(None, None)
) -> set[tuple]:
    rows = await harness.sql(
        CALL, claimed.id, token or claimed.lease_token, claimed.receipt_id, claimed.claimed_at, claimed.endpoint_id,
        "success" if move == "ack" else "retryable", move, status, status < 500, *hold,
    )  # fmt: skip
    return {tuple(row) for row in rows}


@pytest.fixture
async def claimed(frozen: Harness) -> ClaimedDelivery:
    await frozen.enqueue(1, await frozen.add_endpoint())
    return await frozen.claim_one()


async def test_ack_closes_its_receipt(frozen, claimed):
    assert await record(frozen, claimed, "ack", 200) == {(claimed.id, True, "delivered", None, None)}


async def test_stale_lease_is_not_moved(frozen, claimed):
    assert await record(frozen, claimed, token=new_id()) == {(claimed.id, False, None, None, None)}


async def test_failure_reports_the_breaker_transition(frozen, claimed):
    assert (None, False, None, claimed.endpoint_id, "open") in await record(frozen, claimed)
    assert await frozen.value("select last_error from endpoint_state") == "http_500"


async def test_finite_hold_holds_the_endpoint(frozen, claimed):
    rows = await record(frozen, claimed, status=429, hold=(9, "retry_after"))
    assert (None, False, None, claimed.endpoint_id, None) in rows
    assert await frozen.value("select extract(epoch from held_until - now()) from endpoint_state") == 9


async def test_infinite_hold_disables_the_endpoint(frozen, claimed):
    rows = await record(frozen, claimed, status=410, hold=(math.inf, "gone"))
    assert (None, False, None, claimed.endpoint_id, None) in rows
    assert await frozen.value("select (status::text, status_reason) from endpoints") == ("disabled", "gone")


@pytest.mark.parametrize(
    ("release", "move", "attempts"), [("0.4.0", "retry", 1), ("0.4.0", "free_retry", 0), ("0.3.0", "retry", 0)]
)
async def test_early_probe_is_free_if_marked_or_from_0_3_0(frozen, claimed, release, move, attempts):
    await frozen.sql("update endpoint_state set probe_search.probed_early_at = $1", claimed.claimed_at)
    await frozen.sql("select set_config('relay.schema', release_schema($1)::text, true)", release)
    await record(frozen, claimed, move)
    assert (await frozen.delivery(claimed.id))["generation_attempts"] == attempts
