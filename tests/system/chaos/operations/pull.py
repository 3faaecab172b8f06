"""Operations in which a pull consumer does not simply acknowledge or reject its deliveries."""

from tests.system.chaos import consumers
from tests.system.chaos.model import UNFINISHED
from tests.system.chaos.operations import steps
from tests.system.chaos.operations.registry import operation
from tests.system.chaos.receiver import record_response
from tests.system.chaos.settling import settle
from tests.system.chaos.violation import expect


@operation(times=1)
def share_and_release_leases(world):
    """A leased delivery goes to no other consumer. A release uses no attempt, and makes its lease stale."""
    endpoint, events = _create(world, 3)
    first, rest = consumers.receive(world, endpoint, max=2), consumers.receive(world, endpoint)
    expect("leases_hold", sorted(each["event_id"] for each in first + rest), sorted(e.id for e in events), "receiving")
    expect("leases_hold", _apply(world, endpoint, "extend", first), 2, "an extension")
    expect("leases_hold", _apply(world, endpoint, "release", first + rest), 3, "a release")
    for action in ("ack", "nack", "extend"):
        expect("leases_hold", _apply(world, endpoint, action, first), 0, f"an {action} after a release")
    _finish(world, endpoint)


@operation(times=1)
def acknowledge_late(world):
    """Let every lease expire, over more than `disable_after_seconds`. The late acks keep the endpoint healthy."""
    endpoint, events = _create(world, 3)
    world.edit(endpoint, disable_after_seconds=1)

    def leased():
        return [row for row in world.deliveries(endpoint).values() if row["status"] == "in_flight"]

    for _ in events:
        items = consumers.receive(world, endpoint, max=1, visibility_seconds=0.5)
        expect("leases_hold", len(items), 1, "receiving")
        arrival = consumers.record_pulled(endpoint, items[0])
        world.wait_for_no("expired leases", leased)
        expect("leases_hold", _apply(world, endpoint, "nack", items), 0, "a late nack")
        record_response(arrival)
        expect("leases_hold", _apply(world, endpoint, "ack", items), 1, "a late ack")
    _finish(world, endpoint)


@operation(times=1)
def crash_consumer(world):
    """Let one event kill the consumer until it is a dead letter. The rest of its batch must arrive."""
    endpoint, events = _create(world, 3, max_attempts=1)
    world.edit(endpoint, retry={"max_attempts": 1})
    poison = world.rng.choice(events)

    def unfinished():
        items = consumers.receive(world, endpoint, visibility_seconds=0.1)
        received = [event for event in events if event.id in {item["event_id"] for item in items}]
        if poison in received:
            for event in received:
                endpoint.latest(event).lost_attempts += 1
        elif items:
            for item in items:
                record_response(consumers.record_pulled(endpoint, item))
            _apply(world, endpoint, "ack", items)
        return [row for row in world.deliveries(endpoint).values() if row["status"] in UNFINISHED]

    world.wait_for_no("unfinished deliveries", unfinished)
    dead = [event for event, row in settle(world, endpoint).items() if row["status"] == "dead"]
    expect("only_the_poison_dies", dead, [poison], "a crashing consumer")
    steps.remove(world, endpoint)


def _create(world, count, **options):
    customer, event_type = world.rng.choice(world.customers), f"job{next(world.numbers)}.due"
    endpoint = steps.create_endpoint(world, customer, consumer="pull", types=[event_type], **options)
    return endpoint, steps.post(world, customer, [steps.new_event(world, event_type) for _ in range(count)])


def _apply(world, endpoint, action, items):
    return world.call_endpoint(endpoint, "POST", f"/{action}", {"leases": [each["lease"] for each in items]})["applied"]


def _finish(world, endpoint):
    settle(world, endpoint)
    steps.remove(world, endpoint)
