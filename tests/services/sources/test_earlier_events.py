"""A first handler gets its source's earlier events, or is offered them."""

import pytest

from relay.store.recoveries import left_behind
from relay.store.replays.sender import EventSender
from relay.wording.left_behind import OVERTAKEN
from tests.gateway.api.harness import URL
from tests.services.endpoints.editing import change
from tests.services.resending.offers import accept, check, tick
from tests.services.resending.replays import finish, pending, replay
from tests.services.sources.links import SECRET, post
from tests.services.sources.management import SOURCES, authenticate, create_source
from tests.services.sources.vendor_sources import rotate

LIVE_SECRET = "the-live-accounts-long-secret-value"
SENDING, RESEND = "is sending", "--status missing"


@pytest.fixture
async def source(harness):
    await authenticate(harness)
    return await create_source(harness, "code", provider="github", secret=SECRET)


@pytest.fixture
async def earlier(harness, source):
    await tick(harness)
    receipts = {await post(harness, source, github_secret=SECRET) for _ in range(3)}
    await tick(harness)
    return receipts


async def apply(harness, **config):
    reply = await harness.send("POST", "/v1/config/apply", {"config": config})
    assert reply.status == 200, reply
    return " ".join(reply.json()["warnings"])


async def add_handler(harness, **fields):
    """Return the handler and its warnings, after any replay has finished."""
    handler = await harness.create(name="app", source="code", **fields)
    await finish(harness)
    return handler, " ".join(handler["warnings"])


@pytest.mark.parametrize("by_apply", [False, True])
async def test_corrected_handler_is_offered_them(harness, earlier, by_apply):
    handler, warnings = await add_handler(harness, event_types=["push"])
    assert SENDING not in warnings
    assert await harness.count("replays") == 0

    if by_apply:
        offer = await apply(harness, endpoints={"app": {"url": URL, "source": "code", "event_types": ["github.push"]}})
    else:
        offer = " ".join((await change(harness, handler, event_types=["github.push"])).json()["warnings"])
    await change(harness, handler, description="Deploys")

    assert await check(harness, handler) in offer
    await accept(harness, handler, await check(harness, handler))
    assert (await pending(harness, handler)).keys() == earlier


async def test_another_senders_event_is_no_match(harness, earlier):
    await harness.post_event("github.ping")
    _, warnings = await add_handler(harness, event_types=["github.ping"])
    assert SENDING not in warnings


async def test_unfinished_search_still_sends_them(harness, earlier, monkeypatch):
    monkeypatch.setattr(left_behind, "MAX_EVENTS", 2)
    await harness.post_batch(3)
    handler, warnings = await add_handler(harness)
    assert SENDING not in warnings
    assert (await pending(harness, handler)).keys() == earlier


@pytest.fixture
def histories_read(monkeypatch):
    """Return a list that gets each event whose delivery history a search reads."""
    read, sendable = [], EventSender.sendable

    def counting(sender, receipts):
        read.extend(receipts)
        return sendable(sender, receipts)

    monkeypatch.setattr(EventSender, "sendable", counting)
    return read


async def test_search_stops_once_some_match(harness, source, histories_read):
    await tick(harness)
    earlier = {await post(harness, source, github_secret=SECRET) for _ in range(25)}
    await tick(harness)
    handler, warnings = await add_handler(harness)
    assert SENDING in warnings
    assert 0 < len(histories_read) < len(earlier)
    assert (await pending(harness, handler)).keys() == earlier


@pytest.mark.parametrize("later_events", [30, 300])
async def test_search_reads_no_history_of_other_senders_events(harness, earlier, histories_read, later_events):
    await harness.post_batch(later_events)
    _, warnings = await add_handler(harness)
    assert SENDING in warnings
    assert len(histories_read) == len(earlier)


async def test_ordered_handler_is_only_offered_them(harness, earlier):
    handler, warnings = await add_handler(harness, ordering="endpoint")
    assert await pending(harness, handler) == {}
    assert RESEND in warnings
    assert OVERTAKEN in warnings


@pytest.mark.parametrize("way", ["change", "rotate", "apply"])
async def test_events_of_a_replaced_secret_are_only_offered(harness, source, earlier, way):
    if way == "change":
        await harness.send("PATCH", f"{SOURCES}/{source['id']}", {"secret": LIVE_SECRET})
    elif way == "rotate":
        await rotate(harness, source, secret=LIVE_SECRET)
    else:
        await apply(harness, sources={"code": {"provider": "github", "secret": LIVE_SECRET}})

    handler, warnings = await add_handler(harness)

    assert await pending(harness, handler) == {}
    assert RESEND in warnings
    assert await replay(harness, handler) == len(earlier)


async def test_unused_or_repeated_secret_changes_nothing(harness, source):
    await harness.send("PATCH", f"{SOURCES}/{source['id']}", {"secret": LIVE_SECRET})
    receipt = await post(harness, source, github_secret=LIVE_SECRET)
    await harness.send("PATCH", f"{SOURCES}/{source['id']}", {"secret": LIVE_SECRET})
    handler, warnings = await add_handler(harness)
    assert SENDING in warnings
    assert list(await pending(harness, handler)) == [receipt]


@pytest.mark.parametrize("is_replacement", [False, True])
async def test_later_handler_is_not_offered_the_first_ones_events(harness, source, earlier, is_replacement):
    first, _ = await add_handler(harness)
    if is_replacement:
        assert (await harness.send("DELETE", f"/v1/endpoints/{first['id']}")).status < 300
    later = await harness.create(name="later", url=f"{URL}/later", source="code", event_types=["push"])
    await tick(harness)
    missed = await post(harness, source, github_secret=SECRET)

    offer = " ".join((await change(harness, later, event_types=["github.push"])).json()["warnings"])

    await accept(harness, later, offer)
    assert list(await pending(harness, later)) == [missed]
    assert await check(harness, later) == ""


async def test_corrected_first_handler_of_an_older_source_is_offered_them(harness, earlier):
    await harness.sql("update sources set created_at = created_at - interval '3 days'")
    handler, _ = await add_handler(harness, event_types=["push"])
    await harness.create(name="later", url=f"{URL}/later", source="code")

    offer = " ".join((await change(harness, handler, event_types=["github.push"])).json()["warnings"])

    assert await pending(harness, handler) == {}
    assert await check(harness, handler) in offer
    await accept(harness, handler, offer)
    assert (await pending(harness, handler)).keys() == earlier
