"""A long time in which no gateway could accept events causes a notice about every vendor's source."""

from datetime import timedelta

import pytest

from relay.domain.vendors.providers import PROVIDERS
from tests.extras.notices.gateway import running
from tests.extras.notices.team import team
from tests.support.credentials import bearer
from tests.support.notices import pass_time

__all__ = ["team"]


async def start_and_stop(harness, **options):
    async with running(harness, **options):
        pass


async def add_source(harness, provider, **fields):
    reply = await harness.send("POST", "/v1/sources", {"name": f"my-{provider}", "provider": provider} | fields)
    assert reply.status == 201, reply


@pytest.fixture(autouse=True)
async def _shop(harness, team):
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin")).secret)]
    await team.subscribe()
    await add_source(harness, "shopify")


async def test_one_notice_names_the_sources_except_heartbeats(harness, team):
    vendors = [name for name in PROVIDERS if name not in ("shopify", "token")][:15]
    for provider in vendors:
        await add_source(harness, provider)
    await add_source(harness, "token", type_prefix="heartbeat")
    await start_and_stop(harness)
    assert await team.hear(46) == []
    await start_and_stop(harness)
    await start_and_stop(harness)
    await add_source(harness, "stripe", name="added-later")
    assert await team.hear(1) == ["chat events_lost"]
    text = team.notice["text"]
    assert [name for name in (*vendors, "shopify") if f"my-{name}" not in text] == []
    assert "my-token" not in text
    assert "added-later" not in text
    assert await team.hear(25 * 60) == []


@pytest.mark.parametrize("provider", ["shopify", "meta", "twitch"])
async def test_notice_says_to_check_the_subscription(harness, team, provider):
    await harness.sql("update sources set provider = $1 where provider is not null", provider)
    await start_and_stop(harness)
    await pass_time(harness, timedelta(hours=9))
    await start_and_stop(harness)
    assert await team.hear(1) == ["chat events_lost"]
    assert "subscription" in team.notice["text"]


@pytest.mark.parametrize(("minutes", "is_development"), [(44, False), (600, True)])
async def test_first_start_short_stop_and_development_are_no_gap(harness, team, minutes, is_development):
    for _ in range(2):
        await pass_time(harness, timedelta(minutes=minutes))
        await start_and_stop(harness, is_development=is_development)
    assert await team.hear(1) == []


async def test_database_outage_is_a_gap_even_in_development(harness, team):
    async with running(harness, is_development=True) as first, running(harness, is_development=True) as second:
        for gateway in (first, second):
            await gateway.tick("down")
        await pass_time(harness, timedelta(hours=1))
        for gateway in (first, second):
            await gateway.tick()
    assert await team.hear(1) == ["chat events_lost"]


async def test_another_gateway_covers_for_one_that_is_cut_off(harness, team):
    async with running(harness) as cut_off, running(harness) as other:
        await cut_off.tick("down")
        await pass_time(harness, timedelta(hours=1))
        await other.tick()
        await cut_off.tick()
    assert await team.hear(1) == []


@pytest.mark.parametrize(("frozen_seconds", "heard"), [(0, []), (3600, ["chat events_lost"])])
async def test_step_of_the_clock_is_no_gap_but_a_frozen_process_is(harness, team, frozen_seconds, heard):
    async with running(harness) as gateway:
        await pass_time(harness, timedelta(hours=1))
        gateway.seconds += frozen_seconds
        await gateway.tick()
    assert await team.hear(1) == heard
