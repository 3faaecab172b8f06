"""Claims under a limit that endpoints share. The tests set the bucket's rows, so they do not depend on timing."""

import pytest

from relay.domain.delivery.outcome import DeferralReason
from tests.dispatcher.pipeline.scheduling import add_discord_chat
from tests.support.chats import BOT, DISCORD, HOOK, TELEGRAM
from tests.support.deliveries import new_id


async def claim(harness, *endpoints):
    return await harness.queue.claims.claim(endpoints, batch=100, token=new_id(), lease_seconds=60)


async def use_limit(harness, url, secret):
    """Send to a chat, and then put 1,000 waiting tenants ahead of everyone under its limit."""
    chat = await harness.chat(url, secret=secret)
    await harness.event(chat)
    assert len((await claim(harness, chat)).deliveries) == 1
    await harness.execute(
        "insert into shared_limit_turns (limit_key, tenant, served_at, awaited_until)"
        " select limit_key, 'acct_waiting' || n, now() - interval '1 day', now() + interval '1 hour'"
        " from shared_limit_turns, generate_series(1, 1000) n"
    )


@pytest.mark.parametrize(
    ("busy", "other", "waits"),
    [
        (DISCORD, ("discord://4712", f"{HOOK}x"), True),
        (TELEGRAM, ("telegram://-1002", BOT), True),
        (TELEGRAM, ("telegram://-1002", f"{BOT}x"), False),
        (DISCORD, TELEGRAM, False),
        (DISCORD, ("slack://T1/B2", HOOK), False),
    ],
)
async def test_limit_covers_all_of_discord_or_one_bot(harness, busy, other, waits):
    await use_limit(harness, *busy)
    chat = await harness.chat(other[0], secret=other[1])
    receipt = await harness.event(chat)
    await claim(harness, chat)
    delivery = await harness.delivery(receipt)
    assert (delivery.attempts, delivery.held_reason) == ((0, DeferralReason.SHARED_LIMIT) if waits else (1, None))


async def test_tenant_that_was_never_served_goes_first(harness):
    await use_limit(harness, *DISCORD)
    tenant, chat = await add_discord_chat(harness, 1)
    await harness.events(1, chat, tenant=tenant)
    assert len((await claim(harness, chat)).deliveries) == 1


@pytest.mark.parametrize(
    "change",
    [
        pytest.param("set awaited_until = now() - interval '1 second'", id="the tenants ahead never return"),
        pytest.param("set served_at = served_at + interval '1 year'", id="the clock is set back"),
    ],
)
async def test_wait_ends_and_is_recorded_as_a_deferral(harness, change):
    await use_limit(harness, *DISCORD)
    chat = await harness.chat("discord://4712", secret=HOOK)
    receipt = await harness.event(chat)
    assert (await claim(harness, chat)).deliveries == []
    await harness.execute(f"update shared_limit_turns {change}")
    for _ in range(2):  # A claim that finds the clock set back only resets the limit.
        await harness.execute("update endpoint_state set held_until = now()")
        await claim(harness, chat)
    delivery = await harness.delivery(receipt)
    assert delivery.attempts == 1
    assert [each.reason for each in await harness.receipts.attempts(delivery)] == ["shared_limit"]
