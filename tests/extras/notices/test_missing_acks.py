"""A team hears when an endpoint returns 2xx but sends no acks, and again when it acknowledges."""

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.queue.acks import AckStore
from tests.extras.notices.team import team
from tests.services.signals.doctor import local_doctor

__all__ = ["team"]

MISSING, CLEARED = ["chat backlog_growing"], ["chat backlog_cleared"]


@pytest.fixture
async def receipt(harness, team):
    """The ID of an event that the endpoint `ledger` has received once."""
    await team.subscribe()
    await harness.create(name="ledger", ack="explicit", event_types=["invoice.*"])
    return await receive_new(harness)


async def receive_new(harness):
    event = await harness.post_event("invoice.paid")
    await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
    return event["receipt_id"]


async def pass_deadline(harness, max_generations=12):
    await AckStore(harness.database).reconcile(batch=10, deadline_seconds=0.0, max_generations=max_generations)


async def miss_acks(harness, times):
    for _ in range(times):
        await pass_deadline(harness)
        await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
    await harness.sql("update past_generations set redriven_at = redriven_at - interval '5 minutes'")


async def ack(harness, receipt, **body):
    reply = await harness.send("POST", f"/v1/receipts/{receipt}/acks", {"consumer": "ledger", **body})
    assert reply.status == 200, reply


async def problems(harness):
    return [(each["name"], each["cause"]) for each in (await harness.get("/v1/signals")).json()["problems"]]


async def test_missing_acks_are_a_problem_until_one_arrives(harness, team, receipt):
    await miss_acks(harness, 2)

    assert await problems(harness) == [("ledger", "missing_acks")]
    (finding,) = [each for each in await local_doctor(harness.database) if each.check == "problems"]
    assert "ledger" in finding.text
    assert await team.hear() == MISSING
    assert "`consume`" in team.notice["text"]
    assert await team.hear() == []

    await ack(harness, await receive_new(harness))

    assert not [each for each in await local_doctor(harness.database) if each.check == "problems"]
    assert await team.hear() == CLEARED


async def test_one_lost_ack_is_no_problem(harness, team, receipt):
    await miss_acks(harness, 1)
    assert (await problems(harness), await team.hear()) == ([], [])


async def test_a_manual_ack_does_not_end_the_problem(harness, team, receipt):
    await miss_acks(harness, 2)
    await ack(harness, await receive_new(harness), manual=True)
    assert await problems(harness) == [("ledger", "missing_acks")]


async def test_dead_letters_are_no_all_clear(harness, team, receipt):
    await miss_acks(harness, 2)
    assert await team.hear() == MISSING
    await pass_deadline(harness, max_generations=3)
    assert await team.hear(5) == ["chat dead_letters"]
    assert await team.hear() == []
