"""Operations in which a consumer with explicit acks falls behind."""

from tests.system.chaos import consumers
from tests.system.chaos.operations import steps
from tests.system.chaos.operations.registry import operation
from tests.system.chaos.settling import observe, settle
from tests.system.chaos.timeline import now

# The ack deadline outlasts the test, so these statements let it pass.
_PASS_DEADLINES = """
    update deliveries set received_at = received_at - interval '1 hour'
    where status = 'in_flight' and endpoint_id = (select id from endpoints where name = $1)
"""
_AGE_ACKS = """
    update deliveries set acked_at = acked_at - interval '1 hour'
    where status = 'delivered' and endpoint_id = (select id from endpoints where name = $1)
"""


@operation(times=1)
def slow_down_and_crash_consumer(world):
    """A slow consumer gets only the event whose ack was lost again. After its crash, it gets its whole queue."""
    customer, event_type = world.rng.choice(world.customers), f"job{next(world.numbers)}.due"
    endpoint = steps.create_endpoint(world, customer, consumer="push", types=[event_type], ack="explicit")
    key = {"name": endpoint.name, "scopes": ["consume"], "endpoint": endpoint.id}
    consume_key = world.call(customer, "POST", "keys", key)["secret"]
    lost, done, *queued = events = [steps.new_event(world, event_type) for _ in range(4)]
    for event in events:
        steps.post(world, customer, [event])
        _wait_for_arrival(world, endpoint, [event])
    consumers.acknowledge(world, endpoint, done, consume_key)

    for statement, overdue in ((_PASS_DEADLINES, [lost]), (_AGE_ACKS, queued)):
        generations = [endpoint.queue(event, now()) for event in overdue]
        world.fetch(statement, endpoint.name)
        _wait_for_arrival(world, endpoint, overdue)
        for generation in generations:
            generation.confirmed_at = now()
        observe(world, endpoint, world.deliveries(endpoint))

    for event in (lost, *queued):
        consumers.acknowledge(world, endpoint, event, consume_key)
    settle(world, endpoint)
    steps.remove(world, endpoint)


def _wait_for_arrival(world, endpoint, events):
    def unsent():
        rows = world.deliveries(endpoint)
        shown = {event: (rows[event.id]["generation"], rows[event.id]["waiting_for"]) for event in events}
        return [event for event in events if shown[event] != (endpoint.latest(event).number, "ack")]

    world.wait_for_no("deliveries that the consumer has not accepted", unsent)
