"""Each number that an action states agrees with what the receiver then gets, in every state of an endpoint."""

import asyncio
import json
import re
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest

from tests.support.installation import UNLIMITED, add_endpoint, api, eventually

DEADLINE = 60.0
HOUR = 3600
DAY = 24 * HOUR
STATED = re.compile(r"(\d+) (?:undelivered|waiting|scheduled|missing) event")
KINDS = ("drop", "keep", "drop", "drop", "keep")
SLOW_RETRY = {"retry": {"max_attempts": 5, "base_seconds": DAY, "max_seconds": DAY, "window_seconds": 7 * DAY}}
SLOWEST = {"rate_per_second": 0.001, "burst": 1}


@dataclass(frozen=True)
class State:
    """How to get five undelivered events. `ready` counts their deliveries by status, and those that were attempted."""

    path: str = "/ok"
    fields: dict = field(default_factory=dict)
    stop: str | None = None
    ready: tuple[str, int] = ("pending", 0)


STATES = {
    "backlog": State(fields=SLOWEST),
    "open_breaker": State("/status/503", SLOW_RETRY | {"max_in_flight": 1}, ready=("pending", 5)),
    "latest_only": State(fields={"latest_only": True, "ordering": "key"}, stop="pause"),
    "disabled_skip": State(fields={"when_disabled": "skip"}, stop="pause"),
    "paused": State(stop="pause"),
    "disabled_hold": State(fields={"when_disabled": "hold"}, stop="disable"),
    "maximum_age": State(fields={"max_age_seconds": HOUR}, stop="pause"),
    "scheduled": State(fields={"delay_seconds": HOUR}),
    "retrying": State("/status/408", SLOW_RETRY, ready=("pending", 1)),
    "retry_after": State(f"/429?retry_after={HOUR}", SLOW_RETRY | {"max_in_flight": 1}, ready=("pending", 1)),
    "ordered": State("/status/408", SLOW_RETRY | {"ordering": "key"}, ready=("pending", 1)),
    "dead_letters": State("/status/408", {"retry": {"max_attempts": 1}}, ready=("dead", 5)),
}
FAILED_STATES = ("dead_letters", "disabled_skip")


class Cell:
    """One endpoint, which gets only its own event types."""

    def __init__(self, client, receiver, name, endpoint):
        self.client, self.receiver, self.name = client, receiver, name
        self.path = f"/v1/endpoints/{endpoint['id']}"

    def call(self, method, suffix="", **body):
        return self.client.request(method, self.path + suffix, json=body or None).raise_for_status()

    def stated(self, method, suffix="", **body):
        """Take an action, and add up the numbers of events in its warnings."""
        response = self.call(method, suffix, **body)
        warnings = response.json()["warnings"] if response.content else response.headers.get_list("relay-warning")
        return sum(int(number) for number in STATED.findall(" ".join(warnings)))

    def deliveries(self):
        """Return the deliveries of the five events."""
        return self.call("GET", "/deliveries").json()["data"][: len(KINDS)]

    async def has_skipped(self, count):
        return self.call("GET", "/health").json()["skipped"] == count

    async def is_disabled(self):
        return self.call("GET").json()["state"] == "disabled"

    async def has_open_breaker(self):
        return self.call("GET", "/health").json()["breaker"]["state"] == "open"

    async def is_sent(self):
        return bool(self.receiver.bodies(f"/ok/{self.name}")) and self.deliveries()[0]["status"] != "in_flight"

    async def has(self, status, attempted=0):
        deliveries = self.deliveries()
        statuses = [each["status"] for each in deliveries]
        return statuses == [status] * len(KINDS) and sum(each["attempts"] > 0 for each in deliveries) >= attempted

    async def is_drained(self):
        unfinished = [each for each in self.deliveries() if each["status"] in ("pending", "in_flight")]
        for each in unfinished:
            assert self.client.post(f"/v1/deliveries/{each['id']}/send-now").status_code in (202, 409)
        return not unfinished

    async def drain(self, *, resends):
        """Repair the endpoint, and return the numbers of the events that then arrive."""
        path = f"/ok/repaired-{self.name}"
        self.call("PATCH", url=self.receiver.url(path), **UNLIMITED)
        self.call("POST", "/resume")
        for each in self.deliveries() if resends else ():
            if not each["discarded_at"]:
                self.client.post(f"/v1/deliveries/{each['id']}/redrive").raise_for_status()
        await eventually(self.is_drained, DEADLINE, f"{self.name} has sent everything")
        return [json.loads(body)["number"] for body in self.receiver.bodies(path)]


async def narrow(cell, state):
    return cell.stated("PATCH", event_types=[f"{cell.name}.keep"])


async def cancel(cell, **subscription):
    """The request takes a second, so the cells wait in threads."""
    return await asyncio.to_thread(cell.stated, "PATCH", cancel_excluded=True, **subscription)


async def narrow_and_cancel(cell, state):
    return await cancel(cell, event_types=[f"{cell.name}.keep"])


async def filter_and_cancel(cell, state):
    return await cancel(cell, filter={"data": {"kind": "keep"}})


async def pause(cell, state):
    return cell.stated("POST", "/pause")


async def disable_and_skip(cell, state):
    stated = cell.stated("PATCH", when_disabled="skip")
    stated += 0 if state == "disabled_hold" else cell.stated("POST", "/disable")
    for each in cell.deliveries() if state == "scheduled" else ():  # Their time comes.
        cell.client.post(f"/v1/deliveries/{each['id']}/send-now").raise_for_status()
    await eventually(partial(cell.has, "dead"), DEADLINE, f"{cell.name} has only dead letters")
    return stated


async def shorten_age(cell, state):
    a_second_later = datetime.now(UTC) + timedelta(seconds=1.1)
    await eventually(lambda: asyncio.sleep(0, datetime.now(UTC) > a_second_later), DEADLINE, "the events are old")
    stated = cell.stated("PATCH", max_age_seconds=1)
    if state != "scheduled":
        await eventually(partial(cell.has, "dead"), DEADLINE, f"{cell.name} has only dead letters")
    cell.call("PATCH", max_age_seconds=None)
    return stated


async def delete(cell, state):
    return cell.stated("DELETE")


def create_cell(running, client, receiver, label, state):
    path = f"{state.path}/{label}" if state.path == "/ok" else state.path
    endpoint = add_endpoint(running.gateway, receiver.url(path), event_types=[f"{label}.*"], **state.fields)
    cell = Cell(client, receiver, label, endpoint)
    if state.stop:
        cell.call("POST", f"/{state.stop}")
    return cell


def publish(cell, *, shares_key):
    events = [
        {
            "type": f"{cell.name}.{kind}",
            "ordering_key": "k" if shares_key else str(number),
            "payload": {"kind": kind, "number": number},
        }
        for number, kind in enumerate(KINDS)
    ]
    cell.client.post("/v1/events/batch", json=events).raise_for_status()


async def reach(cell, name):
    """Give the endpoint five undelivered events in the named state."""
    if name == "backlog":  # Use up the rate limit.
        cell.client.post("/v1/events/batch", json=[{"type": f"{cell.name}.keep", "payload": {}}]).raise_for_status()
        await eventually(cell.is_sent, DEADLINE, f"{cell.name} has sent its first event")
    publish(cell, shares_key=name == "ordered")
    await eventually(partial(cell.has, *STATES[name].ready), DEADLINE, f"{cell.name} is in its state")
    if name == "retrying":
        await eventually(partial(cell.has, "pending", len(KINDS)), DEADLINE, f"{cell.name} has tried every event")
    if name == "open_breaker":
        await eventually(cell.has_open_breaker, DEADLINE, f"{cell.name} has an open breaker")
    if name == "disabled_skip":
        cell.call("POST", "/disable")
        await eventually(partial(cell.has, "dead"), DEADLINE, f"{cell.name} has only dead letters")


async def check_deleted(cell):
    """Check that each event has failed for good, and that none has reached the receiver."""
    listed = cell.client.get("/v1/receipts", params={"type": f"{cell.name}.*"}).raise_for_status().json()["data"]
    assert len(listed) >= len(KINDS), cell.name

    async def have_failed():
        receipts = [cell.client.get(f"/v1/receipts/{each['receipt_id']}").json() for each in listed[: len(KINDS)]]
        return [each["status"] for receipt in receipts for each in receipt["deliveries"]] == ["dead"] * len(KINDS)

    await eventually(have_failed, DEADLINE, f"{cell.name} has only dead letters")
    assert not [body for body in cell.receiver.bodies(f"/ok/{cell.name}") if json.loads(body)], cell.name


async def run_cell(running, client, receiver, action, name):
    label = f"{action.__name__}-{name}".replace("_", "-")
    cell = create_cell(running, client, receiver, label, STATES[name])
    await reach(cell, name)

    stated = await action(cell, name)

    if action is delete:
        assert stated == len(KINDS), label
        await check_deleted(cell)
        return
    arrived = await cell.drain(resends=name in FAILED_STATES)
    kinds = [KINDS[number] for number in arrived]
    assert len(set(arrived)) == len(arrived), label
    if action is narrow:
        assert (stated, len(arrived)) == (kinds.count("drop"), len(KINDS)), label
    else:
        assert stated == len(KINDS) - len(arrived), label
    if action in (narrow_and_cancel, filter_and_cancel):
        assert kinds == ["keep", "keep"], label
    if name == "ordered":
        assert arrived == sorted(arrived), label


ACTIONS = (narrow, narrow_and_cancel, filter_and_cancel, pause, disable_and_skip, shorten_age, delete)


@pytest.mark.parametrize("action", ACTIONS)
async def test_stated_numbers_match_the_receivers(running, receiver, action):
    with api(running.gateway) as client:
        async with asyncio.TaskGroup() as cells:
            for name in STATES:
                cells.create_task(run_cell(running, client, receiver, action, name))


@pytest.mark.parametrize(("action", "sent"), [(narrow, 5), (narrow_and_cancel, 2), (pause, 5), (delete, 0)])
async def test_count_of_skipped_events_matches_a_recovery(running, receiver, action, sent):
    label = f"skipped-{action.__name__}".replace("_", "-")
    with api(running.gateway) as client:
        cell = create_cell(running, client, receiver, label, State("/status/410", {"when_disabled": "skip"}))
        client.post("/v1/events", json={"type": f"{label}.keep"}).raise_for_status()
        await eventually(cell.is_disabled, DEADLINE, "Relay has disabled the endpoint")
        cell.call("POST", "/dismiss", failed=True)
        cell.call("PATCH", url=receiver.url(f"/ok/{label}"))
        publish(cell, shares_key=False)
        await eventually(partial(cell.has_skipped, len(KINDS)), DEADLINE, "the skipped events are counted")

        stated = await action(cell, "skipped")

        if action is delete:
            assert (stated, receiver.bodies(f"/ok/{label}")) == (len(KINDS), [])
            return
        cell.call("POST", "/resume")
        await eventually(partial(cell.has_skipped, sent), DEADLINE, "the count follows the subscription")
        client.post("/v1/recoveries", json={"endpoint": cell.path.rpartition("/")[2]}).raise_for_status()
        await eventually(partial(cell.has_skipped, 0), DEADLINE, "nothing is missing")
        await eventually(cell.is_drained, DEADLINE, "everything is sent")
        assert len(receiver.bodies(f"/ok/{label}")) == sent
