"""Delays, delivery times and `latest_only`, against real processes. Relay and the receiver share one clock."""

import asyncio
import json
import time
from base64 import b64decode
from datetime import UTC, datetime, timedelta
from itertools import product

import pytest

from tests.support.installation import add_endpoint, api, eventually, post

DEADLINE = 60.0
DELAY = 2
HOUR = 3600
KEYS = ("docs", "blog", "shop")
UPDATES = [{"site": key, "version": version} for version in range(1, 51) for key in KEYS]
LAST_UPDATES = UPDATES[-len(KEYS) :]

ADVANCE_TIME = """
    with timers as (update order_timers set wake_at = wake_at - $1::interval)
    update deliveries set scheduled_for = scheduled_for - $1::interval
"""


def post_batch(gateway, events):
    with api(gateway) as client:
        entries = client.post("/v1/events/batch", json=events).raise_for_status().json()["data"]
    return [entry["receipt_id"] for entry in entries]


def post_update(gateway, update):
    response = post(
        gateway, json.dumps(update).encode(), relay_event_type="site.edited", relay_ordering_key=update["site"]
    )
    return response.raise_for_status().json()["receipt_id"]


def assert_only_the_last_updates_were_sent(gateway, receiver, receipts):
    """Check the requests, and that each other receipt names the last one of its key. All receipts must be closed."""
    payloads = [json.loads(body) for body in receiver.bodies()]
    assert sorted(payloads, key=UPDATES.index) == LAST_UPDATES

    last = receipts[-len(KEYS) :]
    with api(gateway) as client:
        deliveries = [client.get(f"/v1/receipts/{receipt}").json()["deliveries"][0] for receipt in receipts]
    assert [each["replaced_by"] for each in deliveries] == last * 49 + [None] * len(KEYS)
    assert [each["canceled"] for each in deliveries] == [receipt not in last for receipt in receipts]


async def test_burst_within_one_delay_sends_the_last_update_of_each_key(running, receiver):
    """A batch is one transaction, so it fits within the delay on any machine."""
    gateway = running.gateway
    add_endpoint(gateway, receiver.url(), ordering="key", latest_only=True, delay_seconds=DELAY)
    posted_at = time.time()
    receipts = post_batch(
        gateway, [{"type": "site.edited", "ordering_key": each["site"], "payload": each} for each in UPDATES]
    )
    await running.wait_until_delivered(len(UPDATES), DEADLINE)

    assert_only_the_last_updates_were_sent(gateway, receiver, receipts)
    assert min(arrival.at for arrival in receiver.received()) >= posted_at + DELAY


@pytest.mark.slow
@pytest.mark.parametrize("outage", [HOUR - 10, 2 * HOUR], ids=["near the end of the delay", "after the delay"])
async def test_last_update_of_each_key_survives_kills(long_timeouts, transport, receiver, outage):
    """The delay is an hour, so every post fits within it. The test advances the stored times while Relay is down."""
    installation = long_timeouts
    installation.environment |= transport
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    assert dispatcher.started
    add_endpoint(gateway, receiver.url(), ordering="key", latest_only=True, delay_seconds=HOUR)

    def kill():
        gateway.kill()
        dispatcher.kill()

    def restart():
        gateway.start()
        dispatcher.start()
        assert gateway.started
        assert dispatcher.started

    receipts = [post_update(gateway, each) for each in UPDATES[:76]]
    kill()
    restart()
    receipts += [post_update(gateway, each) for each in UPDATES[76:]]
    # With no marks left, only the stored timers can wake the keys.
    sequenced = "select not exists (select from order_marks)"
    await eventually(lambda: installation.value(sequenced), DEADLINE, "the sequencer has seen every update")
    kill()
    assert receiver.received() == []

    await installation.fetch(ADVANCE_TIME, timedelta(seconds=outage))
    first_due = await installation.value("select min(scheduled_for) from deliveries")
    restart()
    await installation.wait_until_delivered(len(UPDATES), DEADLINE)

    assert_only_the_last_updates_were_sent(gateway, receiver, receipts)
    assert min(arrival.at for arrival in receiver.received()) >= first_due.timestamp()
    assert installation.run("admin", "verify").returncode == 0


WAITS = (None, -HOUR, 1, 4, None)
"""Each event's `deliver_at`, in seconds after its post: none, past, shorter than the delay, longer, and none again."""


def post_timed(gateway, event_type, number, wait, delay, *, as_batch):
    """Post an event whose payload has the earliest time at which it may arrive."""
    now = time.time()
    payload = {"number": number, "not_before": now + max(wait or 0, delay or 0)}
    # Round up, because a timestamp has fewer digits than a float.
    at = {} if wait is None else {"deliver_at": datetime.fromtimestamp(now + wait + 1e-6, UTC).isoformat()}
    if as_batch:
        post_batch(gateway, [{"type": event_type, "ordering_key": "a", "payload": payload, **at}])
        return
    headers = {f"relay_{name}": value for name, value in {"event_type": event_type, "ordering_key": "a", **at}.items()}
    post(gateway, json.dumps(payload).encode(), **headers).raise_for_status()


def pull(gateway, endpoint, count):
    """Receive and acknowledge `count` events. Return the arrival time and body of each."""
    arrivals, deadline = [], time.monotonic() + DEADLINE
    path = f"/v1/endpoints/{endpoint}"
    with api(gateway) as client:
        while len(arrivals) < count and time.monotonic() < deadline:
            page = client.post(f"{path}/receive", json={"wait_seconds": 1, "visibility_seconds": 600})
            items = page.raise_for_status().json()["data"]
            arrivals += [(time.time(), b64decode(item["payload_base64"])) for item in items]
            if items:
                client.post(f"{path}/ack", json={"leases": [item["lease"] for item in items]}).raise_for_status()
    return arrivals


async def assert_nothing_is_early(gateway, installation, receiver):
    """Check every combination of push or pull, ordering, delay and way of posting, on an endpoint of its own."""

    def check(name, is_pull, ordering, delay, as_batch):
        options = {"event_types": [name], "ordering": ordering, "delay_seconds": delay}
        target = {"transport": "pull"} if is_pull else {"url": receiver.url(f"/ok/{name}")}
        with api(gateway) as client:
            endpoint = client.post("/v1/endpoints", json=options | target).raise_for_status().json()["id"]
        # The last event is never due. It exposes an early send even on a machine that outlasts the short waits.
        for number, wait in enumerate((*WAITS, HOUR)):
            post_timed(gateway, name, number, wait, delay, as_batch=as_batch)

        if is_pull:
            arrivals = pull(gateway, endpoint, len(WAITS))
        else:
            arrivals = [(each.at, each.body) for each in receiver.wait_for(len(WAITS), DEADLINE, f"/ok/{name}")]
        payloads = [(at, json.loads(body)) for at, body in arrivals]
        assert [(at, each) for at, each in payloads if at < each["not_before"]] == [], name
        numbers = [each["number"] for _, each in payloads]
        assert (numbers if ordering == "key" else sorted(numbers)) == list(range(len(WAITS))), name

    cases = list(product((False, True), ("none", "key"), (None, DELAY), (False, True)))
    await asyncio.gather(*(asyncio.to_thread(check, "_".join(map(str, case)).lower(), *case) for case in cases))

    unsent = "select count(*) from deliveries where status = 'pending' and attempts = 0"
    assert await installation.value(unsent) == len(cases)


@pytest.mark.slow
async def test_nothing_is_early_in_one_process(long_timeouts, receiver):
    await assert_nothing_is_early(long_timeouts.up(), long_timeouts, receiver)


@pytest.mark.slow
async def test_nothing_is_early_in_separate_processes(long_timeouts, transport, receiver):
    long_timeouts.environment |= transport
    gateway = long_timeouts.gateway()
    assert long_timeouts.dispatcher().started
    await assert_nothing_is_early(gateway, long_timeouts, receiver)
