"""Backlogs that meet a receiver's rate limit, with two dispatchers, real sockets and the fakes of the platforms."""

import asyncio
from dataclasses import replace

import pytest

from relay.domain.delivery.backoff import PATIENT
from tests.dispatcher.pipeline.scheduling import add_discord_chat
from tests.support.chats import HOOK, attempts, chat_messages, closed, configure_chat, platforms
from tests.support.dispatching import TUNING
from tests.support.installation import eventually

DISPATCHER = replace(TUNING, concurrency=256)


async def add_backlogs(harness, *, chats, events):
    for number in range(1, chats + 1):
        tenant, chat = await add_discord_chat(harness, number)
        await harness.events(events, chat, tenant=tenant)


async def test_discord_backlogs_cause_few_refusals(harness, receiver):
    """Without a shared rate, all 100 chats send at once, and Discord refuses half of them."""
    await add_backlogs(harness, chats=100, events=1)
    async with (
        harness.dispatching(DISPATCHER, platforms=platforms(receiver)),
        harness.dispatching(DISPATCHER, platforms=platforms(receiver)),
    ):
        await harness.until(lambda: closed(harness) == 100)
    assert attempts(harness) - 100 < 10


@pytest.mark.slow
@pytest.mark.timeout(600)
async def test_200_busy_chats_cause_few_refusals_and_let_another_tenant_pass(harness, receiver):
    async def are_all_closed():
        return closed(harness) == 12_000 + len(probes)

    await add_backlogs(harness, chats=200, events=60)
    tenant, chat = await add_discord_chat(harness, 4711)
    probes = []
    async with (
        harness.dispatching(DISPATCHER, platforms=platforms(receiver)),
        harness.dispatching(DISPATCHER, platforms=platforms(receiver)),
    ):
        for _ in range(24):
            await asyncio.sleep(10)
            (receipt,) = await harness.events(1, chat, tenant=tenant)
            probes.append(receipt)
        # `harness.until` would count all the telemetry again after each event, and starve the dispatchers.
        await eventually(are_all_closed, 180, "every event is delivered")
    async with harness.database.connection() as connection:
        longest_wait = await connection.fetchval(
            "select max(date_part('epoch', acked_at - due_at)) from deliveries where endpoint_id = $1", chat
        )
    assert attempts(harness) - closed(harness) < 100
    assert longest_wait < 2


@pytest.mark.slow
@pytest.mark.timeout(180)
async def test_backlog_drains_at_the_receivers_rate_under_a_patient_policy(harness, receiver):
    """The fake of Discord serves as a plain receiver that takes five events a second, and sends `Retry-After: 1`."""
    configure_chat(receiver, "/discord/4711?limit=5&seconds=1")
    endpoint = await harness.endpoint(receiver.url(f"/api/v10/webhooks/4711/{HOOK}"), rate_per_second=10, burst=20)
    await harness.events(200, endpoint, payload=b'{"content":"paid"}')
    async with harness.dispatching(retry=PATIENT):
        # One delay from the policy's schedule would take at least four minutes.
        await harness.until(lambda: closed(harness) == 200, timeout=120)
    assert len(chat_messages(receiver, "/discord/4711")) == 200
