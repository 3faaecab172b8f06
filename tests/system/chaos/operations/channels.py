"""Operations that use channels as payload versions. Some random endpoints also inherit the default channel."""

from tests.system.chaos.operations import redrives, steps
from tests.system.chaos.operations.registry import endpoint_operation, operation
from tests.system.chaos.operations.steps import CHANNELS
from tests.system.chaos.responses import GONE, OK, REJECTED, RETRY
from tests.system.chaos.settling import settle
from tests.system.chaos.violation import expect


def pin_new_endpoints(world):
    _set_default(world, CHANNELS[0])


@endpoint_operation(times=0, races=[(RETRY, {"ordering": "key"})])
def change_channel(world, endpoint, _):
    """Move an endpoint to the other version. Its waiting deliveries keep theirs."""
    _move(world, endpoint, _other(endpoint.channel))


@operation(times=2)
def recover_old_version(world):
    """Move an endpoint to a new channel after it has missed events. Only with a default are those still sent.

    The events failed, or skipped it after a 410. Those that passed while a user had it disabled are not sent.
    """
    old = world.rng.choice(CHANNELS)
    _set_default(world, old)
    customer, event_type = world.rng.choice(world.customers), f"plan{next(world.numbers)}.changed"
    signature = world.deal("pinned_signature", ("relay", "svix"))
    options = {"consumer": "push", "types": [event_type], "signature": signature}
    endpoint = steps.create_endpoint(world, customer, inherits_channel=True, **options)
    first, *_ = _post_each_version(world, endpoint, statuses=(REJECTED, REJECTED, OK))
    settle(world, endpoint)
    _miss_events(world, endpoint)
    if world.deal("keeps_default", (True, False)):
        _set_default(world, _other(old))
        _move_all(world, old)
    else:
        _set_default(world, None)
        _move(world, endpoint, _other(old))
    _post_each_version(world, endpoint)
    with redrives.recovering(world, [endpoint], enables=endpoint) as (body, jobs):
        jobs.append(world.call(customer, "POST", "recoveries", body | {"endpoint": endpoint.id}))
        world.wait_for_state(endpoint, "active")
    redrives.replay_since(world, endpoint, "all", first)
    settle(world, endpoint)
    steps.remove(world, endpoint)


def _miss_events(world, endpoint):
    with endpoint.changing_state("disabled", by="user"):
        world.call_endpoint(endpoint, "POST", "/disable")
    _post_each_version(world, endpoint)
    steps.resume(world, endpoint)
    steps.post(world, endpoint.customer, [steps.event_for(world, endpoint, statuses=(GONE, OK))])
    with endpoint.changing_state("disabled", by="gone"):
        world.wait_for_state(endpoint, "disabled")
    _post_each_version(world, endpoint)
    (erased,) = steps.post(world, endpoint.customer, [steps.event_for(world, endpoint)])
    steps.erase(world, endpoint.customer, erased)


@operation(times=1)
def apply_pinned_endpoint(world):
    """Apply an entry without `channels` under each default. Even a reset and a new secret keep the first one."""
    old = world.rng.choice(CHANNELS)
    _set_default(world, old)
    options = {"consumer": "push", "types": [f"seat{next(world.numbers)}.added"], "is_on_own_server": True}
    endpoint = steps.new_endpoint(world, world.organization, channel=old, **options)
    fields = steps.endpoint_fields(world, endpoint) | {"secret": endpoint.secrets.current[0]}
    expect("valid_requests_succeed", world.apply({"endpoints": {endpoint.name: fields}}), ["create"], "applying")
    endpoint.id = next(row["id"] for row in world.rows(None, "endpoints") if row["name"] == endpoint.name)
    _post_each_version(world, endpoint, statuses=(RETRY, OK))
    _set_default(world, _other(old))
    secret = steps.new_secret(world, endpoint)
    with endpoint.secrets.changing((secret, fields["secret"])), endpoint.revision.changing(None):
        world.apply({"endpoints": {endpoint.name: fields | {"secret": secret}}}, reset_omitted=True)
    _post_each_version(world, endpoint)
    settle(world, endpoint)
    steps.remove(world, endpoint)


def _set_default(world, channel):
    world.note(f"default channel {channel}")
    world.default_channel = channel
    defaults = {"channels": [channel] if channel else None}
    world.call(None, "PATCH", f"tenants/{world.organization.uid}", {"endpoint_defaults": defaults})


def _other(channel):
    return CHANNELS[0] if channel == CHANNELS[1] else CHANNELS[1]


def _move(world, endpoint, channel):
    world.note(f"channel {channel}")
    endpoint.channel = channel
    world.edit(endpoint, channels=[channel])


def _move_all(world, old):
    """Move every customer's endpoints off a channel, except those that want only vendors' events."""
    moved = [endpoint for endpoint in world.endpoints if endpoint.channel == old and endpoint.can_be_pinned]
    world.note(f"{', '.join(map(str, moved))} leave {old}")
    for endpoint in moved:
        endpoint.channel = _other(old)
    world.update_all(moved, "--where", f"channels={old}", "--channel", _other(old))


def _post_each_version(world, endpoint, **fields):
    events = [steps.event_for(world, endpoint, channel=channel, **fields) for channel in (*CHANNELS, None)]
    return steps.post(world, endpoint.customer, events)
