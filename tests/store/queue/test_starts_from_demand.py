"""A claim takes several deliveries from an untested endpoint only if it is adaptive and shows no trouble."""

from dataclasses import replace

import pytest

from relay.store.queue.limits import ClaimAllowance
from tests.store import bulk
from tests.store.harness import UNLIMITED, new_id
from tests.support.claiming import claim_due


@pytest.mark.parametrize("is_stuck", [False, True], ids=["claim_unblocked", "claim_deliveries"])
@pytest.mark.parametrize(
    ("is_adaptive", "failures", "seconds_since_hold", "expected"),
    [(True, 0, None, 10), (True, 0, 600, 10), (False, 0, None, 1), (True, 1, None, 1), (True, 0, 5, 1)],
)
@pytest.mark.own_database
async def test_untested_endpoint(harness, is_stuck, is_adaptive, failures, seconds_since_hold, expected):
    endpoint = await harness.add_endpoint(replace(UNLIMITED, name="crm", adaptive_concurrency=is_adaptive))
    async with harness.database.connection() as connection:
        await bulk.enqueue(connection, 20, [endpoint])
    await harness.sql(
        "update endpoint_state set answered_at = null, failures = $1, held_until = now() - $2 * interval '1 s'",
        failures,
        seconds_since_hold,
    )
    allowance = ClaimAllowance(stuck=[endpoint] * is_stuck)
    claim = await claim_due(harness.queue, batch=10, token=new_id(), lease_seconds=60.0, allowance=allowance)
    assert (len(claim.deliveries), endpoint in claim.starts_from_demand) == (expected, expected > 1)
