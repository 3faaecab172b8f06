"""Every cause of `end_deliveries` follows the same rules for counting, closing and racing."""

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from tests.store.harness import attempt
from tests.store.maintenance.retention import verifies

END_ALL = """
select * from end_deliveries(array(select id from deliveries), array(select id from receipts), $1::text::end_cause, $2)
"""


async def fail_one(harness):
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))


async def end_all(harness, cause, dead_before=None):
    """Return the numbers of discarded deliveries, discarded unrouted events and closed receipts."""
    (ended,) = await harness.sql(END_ALL, cause, dead_before)
    return tuple(ended)


async def outcomes(harness):
    return [row[0] for row in await harness.sql("select outcome::text from receipts order by expected desc")]


@pytest.mark.parametrize(
    ("cause", "counts", "states", "expected_outcomes"),
    [
        ("discarded", (1, 1, 1), ["discarded", "pending", "pending"], [None, "closed_incomplete"]),
        ("expired", (1, 1, 1), ["discarded", "pending", "pending"], [None, "expired"]),
        ("canceled", (1, 1, 2), ["canceled", "canceled", "discarded"], ["closed_incomplete"] * 2),
        ("erased", (3, 1, 2), ["discarded"] * 3, ["closed_incomplete"] * 2),
    ],
)
async def test_cause_ends_its_deliveries_once(harness, cause, counts, states, expected_outcomes):
    await harness.enqueue(1, *await harness.add_endpoints(3))
    await fail_one(harness)
    await harness.claim_one()
    await harness.enqueue(1)

    assert await end_all(harness, cause) == counts
    assert await end_all(harness, cause) == (0, 0, 0)

    assert [row[0] for row in await harness.sql("select delivery_state(d) from deliveries d order by 1")] == states
    assert await outcomes(harness) == expected_outcomes
    assert await verifies(harness)


@pytest.mark.parametrize("cause", ["discarded", "expired"])
async def test_dead_letter_or_unrouted_event_that_is_newer_than_its_selection_stays(harness, cause):
    selected_at = await harness.value("select now()")
    await harness.enqueue(1, await harness.add_endpoint())
    await fail_one(harness)
    await harness.enqueue(1)

    assert await end_all(harness, cause, selected_at) == (0, 0, 0)
    assert await end_all(harness, cause, await harness.value("select now()")) == (1, 1, 2)
