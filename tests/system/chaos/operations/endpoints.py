"""Operations that change an endpoint's settings or state."""

from tests.system.chaos.operations import steps
from tests.system.chaos.operations.registry import endpoint_operation, operation
from tests.system.chaos.responses import OK, REJECTED, RETRY
from tests.system.chaos.settling import settle
from tests.system.chaos.timeline import now
from tests.system.chaos.transformations import CANCELS, THROWS, Script


def _is_sent_by_relay(endpoint):
    return endpoint.consumer != "pull"


@operation(times=1)
def add_endpoint(world):
    steps.create_random_endpoint(world)


@endpoint_operation(times=1, races=[(RETRY, {})])
def remove_endpoint(world, endpoint, _):
    steps.remove(world, endpoint)


@endpoint_operation(times=3)
def change_filter(world, endpoint, _):
    endpoint.types, endpoint.min_amount = world.deal("types", steps.SUBSCRIPTIONS), world.rng.choice(steps.MIN_AMOUNTS)
    world.note(f"{endpoint.types} {endpoint.filter}")
    world.edit(endpoint, event_types=endpoint.types, filter=endpoint.filter)
    steps.post(world, endpoint.customer, [steps.random_event(world) for _ in range(3)])


@endpoint_operation(times=2, races=[(RETRY, {})])
def change_ordering(world, endpoint, _):
    others = [each for each in steps.ORDERINGS if each != (endpoint.ordering, endpoint.on_dead_letter)]
    _set_ordering(world, endpoint, *world.rng.choice(others))
    if not endpoint.customer.uses_ordering:
        if world.receiver.hold.endpoint is None:  # A held request can fill the only slot.
            steps.post(world, endpoint.customer, [steps.random_event(world, endpoint, key="a") for _ in range(2)])
        _set_ordering(world, endpoint, "none", "skip")


def _set_ordering(world, endpoint, ordering, on_dead_letter):
    settle(world, endpoint)
    endpoint.ordering, endpoint.on_dead_letter = ordering, on_dead_letter
    world.note(f"{endpoint.ordering} {endpoint.on_dead_letter}")
    endpoint.reorder(now())
    with endpoint.latest_only.changing(endpoint.is_latest_only and endpoint.is_ordered):
        world.edit(endpoint, ordering=ordering, on_dead_letter=on_dead_letter, latest_only=endpoint.is_latest_only)


@endpoint_operation(times=1, needs=lambda each: each.consumer == "push", races=[(RETRY, {})])
def change_header(world, endpoint, _):
    with endpoint.header.changing(f"v{next(world.numbers)}"):
        world.edit(endpoint, headers={"X-Custom": endpoint.header.current})


@endpoint_operation(times=2, needs=_is_sent_by_relay, races=[(REJECTED, {"retry_on": "transient"})])
def rotate_secret(world, endpoint, _):
    """Rotate once or twice. A second rotation retires the oldest secret."""
    for _ in range(world.deal("rotations", (1, 2))):
        secret = steps.new_secret(world, endpoint)
        with endpoint.secrets.changing((secret, endpoint.secrets.current[0])), endpoint.revision.changing(None):
            if endpoint.signature == "svix":
                world.call_svix(
                    endpoint.customer, "POST", f"{steps.svix_path(endpoint)}/secret/rotate", {"key": secret}
                )
            else:
                world.call_endpoint(endpoint, "POST", "/rotate-secret", {"secret": secret})


@endpoint_operation(
    times=1,
    needs=_is_sent_by_relay,
    races=[
        (RETRY, {"has_script": True}),
        (RETRY, {"has_script": False}),
        (RETRY, {"consumer": "sqs", "has_script": True}),
    ],
)
def edit_script(world, endpoint, _):
    _set_script(world, endpoint, Script(next(world.numbers), is_strict=world.deal("is_strict", (True, False))))


@endpoint_operation(times=0, races=[(RETRY, {"has_script": True})])
def remove_script(world, endpoint, _):
    _set_script(world, endpoint, None)


@endpoint_operation(times=1, needs=_is_sent_by_relay)
def break_and_fix_script(world, endpoint, _):
    """Let a script fail and cancel, then fix it. The re-drive must use the new one."""
    steps.resume(world, endpoint)
    steps.drain(world, endpoint)
    _set_script(world, endpoint, Script(next(world.numbers), is_strict=True))
    events = [steps.event_for(world, endpoint, key="a", script=each) for each in (CANCELS, THROWS, None)]
    steps.post(world, endpoint.customer, events)
    shown = settle(world, endpoint)
    _set_script(world, endpoint, Script(next(world.numbers), is_strict=False))
    steps.resend(world, endpoint, events[1], shown[events[1]])


def _set_script(world, endpoint, script):
    world.note(script)
    with endpoint.script.changing(script):
        world.edit(endpoint, transformation=script and script.fields)


@endpoint_operation(times=2, races=[(RETRY, {}), (OK, {"consumer": "pull"})])
def pause(world, endpoint, _):
    steps.pause(world, endpoint)
    steps.post(world, endpoint.customer, [steps.random_event(world, endpoint) for _ in range(2)])


@endpoint_operation(times=2, races=[(RETRY, {"when_disabled": "skip"}), (OK, {})])
def disable(world, endpoint, _):
    if endpoint.state.current == "disabled":
        return
    uses_svix = endpoint.signature == "svix" and endpoint.state.current == "active"
    with endpoint.changing_state("disabled", by="user"):
        if uses_svix:
            world.call_svix(endpoint.customer, "PATCH", steps.svix_path(endpoint), {"disabled": True})
        else:
            world.call_endpoint(endpoint, "POST", "/disable")


@operation(times=3)
def resume(world):
    if stopped := [each for each in world.endpoints if each.state.current != "active"]:
        endpoint = world.rng.choice(stopped)
        world.note(endpoint)
        steps.post(world, endpoint.customer, [steps.random_event(world, endpoint) for _ in range(2)])
        settle(world, endpoint)
        steps.resume(world, endpoint)
