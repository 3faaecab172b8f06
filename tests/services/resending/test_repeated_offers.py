"""A check for missed events repeats the offer of a changed subscription, whatever else happened since."""

import random
import re

import pytest

from tests.services.endpoints.editing import change
from tests.services.failures.disabling import act
from tests.services.resending.offers import accept, check, tick
from tests.services.resending.replays import pending

TYPES, CHANNELS = ("a", "b", "c"), ("v1", "v2", "typo")


@pytest.mark.parametrize("seed", range(12))
async def test_check_offers_every_unsent_event_that_no_rule_excludes(harness, seed):
    rng = random.Random(seed)
    types, channel = ["a"], "v1"
    await harness.post_event("a", relay_channels="v1")  # The offer starts at the endpoint's creation.
    await tick(harness)
    endpoint = await harness.create(event_types=types, channels=[channel])
    queued, unsent, channel_got_events = set(), {}, False

    for number in range(20):
        await tick(harness)
        match rng.choice(["publish", "publish", "types", "channel", "description", "pause", "resume"]):
            case "publish":
                for kind in [(name, version) for name in rng.sample(TYPES, 2) for version in ("v1", "v2")]:
                    receipt = (await harness.post_event(kind[0], relay_channels=kind[1]))["receipt_id"]
                    if kind[0] in types and kind[1] == channel:
                        queued.add(receipt)
                        channel_got_events = True
                    else:
                        unsent[receipt] = kind
            case "types":
                types = rng.sample(TYPES, rng.randint(1, 3))
                assert (await change(harness, endpoint, event_types=types)).status == 200
            case "channel":
                channel = rng.choice([other for other in CHANNELS if other != channel])
                assert (await change(harness, endpoint, channels=[channel])).status == 200
                if channel_got_events:  # No event may arrive again in another version.
                    unsent, channel_got_events = {}, False
            case "description":
                assert (await change(harness, endpoint, description=str(number))).status == 200
            case action:
                await act(harness, endpoint, action)
    await act(harness, endpoint, "resume")
    expected = {receipt for receipt, (name, version) in unsent.items() if name in types and version == channel}

    offer = await check(harness, endpoint)

    assert bool(offer) == bool(expected)
    if offer:
        assert int(offer.split()[0]) == len(expected)
        await accept(harness, endpoint, offer)
    assert (await pending(harness, endpoint)).keys() == queued | expected
    assert await check(harness, endpoint) == ""


async def test_check_of_a_paused_endpoint_leads_to_the_offer(harness):
    endpoint = await harness.create(event_types=["invoce.*"])
    await tick(harness)
    lost = await harness.post_event()
    await change(harness, endpoint, event_types=["invoice.*"])
    await act(harness, endpoint, "pause")

    assert re.findall(r"`relay (\w+)", await check(harness, endpoint)) == ["endpoints", "recover"]

    await act(harness, endpoint, "resume")
    await accept(harness, endpoint, await check(harness, endpoint))
    assert list(await pending(harness, endpoint)) == [lost["receipt_id"]]
