"""The decorators that register operations."""

from functools import partial

from tests.system.chaos.model import TEST_TYPE
from tests.system.chaos.operations import steps
from tests.system.chaos.responses import OK
from tests.system.chaos.settling import settle

OPERATIONS = []


def operation(times):
    """Run `function(world)` this many times in every seed."""

    def register(function):
        OPERATIONS.extend([(function.__name__, function)] * times)
        return function

    return register


def endpoint_operation(times, *, needs=None, races=()):
    """Run `function(world, endpoint, event)` this many times amid ordinary traffic, and once for each race.

    `needs` is a function that selects the endpoints that the operation applies to. A race is a status and the options
    of an endpoint. The consumer holds `event` while the function runs, and then responds with that status. The option
    `subject` belongs to the event.
    """

    def register(function):
        name = function.__name__
        OPERATIONS.extend([(name, partial(_run_amid_traffic, function, needs))] * times)
        for status, options in races:
            OPERATIONS.append((f"{name} before a {status}", partial(_run_during_request, function, status, options)))
        return function

    return register


def _run_amid_traffic(function, needs, world):
    endpoint = steps.choose_endpoint(world, needs)
    if all(event.type == TEST_TYPE for event in endpoint.deliveries):
        steps.resume(world, endpoint)
    steps.post(world, endpoint.customer, [steps.random_event(world, endpoint) for _ in range(2)])
    recent = [event for event in endpoint.deliveries if event.type != TEST_TYPE][-8:]
    event = world.rng.choice(recent)
    world.note(event.id)
    function(world, endpoint, event)


def _run_during_request(function, status, options, world):
    options = {"consumer": "push"} | options
    subject = options.pop("subject", None)
    if options["consumer"] == "sqs" and "sqs" not in world.queue_consumers:
        options["consumer"] = "push"  # A real broker cannot hold a request.
    endpoint = steps.find_or_create_endpoint(world, options)
    steps.resume(world, endpoint)
    steps.drain(world, endpoint)
    key = f"race{next(world.numbers)}"
    held = steps.event_for(world, endpoint, key=key, subject=subject, statuses=(status, OK))
    followers = [steps.event_for(world, endpoint, key=key)] if endpoint.is_ordered else []
    with steps.holding(world, endpoint, held, *followers):
        function(world, endpoint, held)
    if endpoint in world.endpoints:
        settle(world, endpoint)
