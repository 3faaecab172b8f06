"""Operations on the organization's schemas, and the producers that pin them."""

from tests.system.chaos.operations import publishing, redrives, steps
from tests.system.chaos.operations.registry import operation
from tests.system.chaos.responses import OK, REJECTED
from tests.system.chaos.settling import settle
from tests.system.chaos.violation import expect


@operation(times=1)
def pin_schemas(world):
    """Publish with short, full and no schema names. Withdrawing a version rejects only the events that pinned it.

    The events that Relay has accepted are still replayed after the withdrawal.
    """
    customer, event_type = world.rng.choice(world.customers), f"quote{next(world.numbers)}.sent"
    old, new = f"{event_type}/v1", f"{event_type}/v2"
    world.apply({"schemas": {old: {"required": ["amount"]}, new: {"required": ["amount", "note"]}}})
    endpoint = steps.create_endpoint(world, customer, consumer="push", types=[event_type])
    events = []
    for pin, schema in world.rng.sample([("v1", old), (old, old), ("v2", new), (new, new), (None, new)], 5):
        events.append(steps.event_for(world, endpoint, schema_pin=pin, schema=schema, statuses=(REJECTED, OK)))
    steps.post(world, customer, events)
    settle(world, endpoint)
    steps.erase(world, customer, world.rng.choice(events))
    readable = [event for event in events if not event.is_erased]
    for name in (old, new):
        pinned = [event for event in readable if event.schema_pin and event.schema == name]
        impact = world.call(None, "POST", "schemas/preview", {"withdraw": name})["impact"]
        expect("previews_know_pins", impact["rejected"], len(pinned), f"a preview of withdrawing {name}")
    world.call(None, "DELETE", f"schemas/{new}")
    late = steps.event_for(world, endpoint, schema_pin="v2")
    response = world.request(customer, "POST", "events", late.body, headers=publishing.headers_of(late))
    expect("pins_select_schemas", response.status_code, 422, "pinning a withdrawn version")
    steps.post(world, customer, [steps.event_for(world, endpoint, schema=old)])
    redrives.replay_since(world, endpoint, "failed", events[0])
    settle(world, endpoint)
    steps.remove(world, endpoint)
