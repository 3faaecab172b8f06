"""Operations that delay, schedule, replace and cancel deliveries. Random events also have a `deliver_at`."""

from tests.system.chaos.model import LONG_WAIT, SHORT_DELAY, SHORT_WAIT
from tests.system.chaos.operations import redrives, steps
from tests.system.chaos.operations.registry import endpoint_operation, operation
from tests.system.chaos.responses import OK, REJECTED, RETRY, RETRY_TOO_LATE
from tests.system.chaos.settling import settle
from tests.system.chaos.timeline import now
from tests.system.chaos.violation import expect


@endpoint_operation(times=2)
def change_delay(world, endpoint, _):
    """Delay some events, and leave them for later operations. They keep their times when the delay is removed."""
    _set_delay(world, endpoint, world.deal("delay", (SHORT_DELAY, LONG_WAIT)))
    steps.post(world, endpoint.customer, [steps.random_event(world, endpoint) for _ in range(3)])
    _set_delay(world, endpoint, None)
    steps.post(world, endpoint.customer, [steps.random_event(world, endpoint)])


def _set_delay(world, endpoint, seconds):
    world.note(f"delay {seconds}")
    endpoint.delay_seconds = seconds
    world.edit(endpoint, delay_seconds=seconds)


@operation(times=2)
def schedule_events(world):
    """Give a new endpoint events whose `deliver_at` is before and after its delay. Resend one while it waits."""
    consumer = world.deal("scheduled_consumer", ("push", "pull"))
    endpoint = _create(world, consumer=consumer, delay_seconds=SHORT_DELAY)
    waits = (LONG_WAIT, None, -LONG_WAIT, SHORT_WAIT, SHORT_DELAY + SHORT_WAIT)
    events = [steps.event_for(world, endpoint, wait_seconds=each) for each in waits]
    steps.post(world, endpoint.customer, events)
    steps.resend(world, endpoint, events[0], world.deliveries(endpoint)[events[0].id])
    steps.drain(world, endpoint)
    steps.remove(world, endpoint)


@endpoint_operation(times=2, needs=lambda each: each.is_ordered, races=[(RETRY, {"ordering": "key"})])
def toggle_latest_only(world, endpoint, _):
    """Change the option while a burst waits behind a scheduled event, and post another burst."""
    if not endpoint.is_ordered:
        return
    if world.receiver.hold.endpoint is None:  # A held request can fill the only slot.
        events = steps.burst(world, endpoint)
        events[0].wait_seconds = LONG_WAIT
        steps.post(world, endpoint.customer, events)
    settle(world, endpoint)
    endpoint.reorder(now())
    with endpoint.latest_only.changing(not endpoint.is_latest_only):
        world.note(f"latest_only {endpoint.is_latest_only}")
        world.edit(endpoint, latest_only=endpoint.is_latest_only)
    steps.post(world, endpoint.customer, steps.burst(world, endpoint))


@operation(times=2)
def debounce(world):
    """Of the updates that wait together, only the last arrives. A replay and a recovery send none of the others.

    A pause keeps them together even if posting takes longer than a short delay.
    """
    delay = world.deal("debounce_delay", (SHORT_DELAY, LONG_WAIT))
    consumer, ordering = world.rng.choice(("push", "pull")), world.deal("debounce_ordering", ("key", "endpoint"))
    endpoint = _create(world, consumer=consumer, ordering=ordering, is_latest_only=True, delay_seconds=delay)
    if delay == SHORT_DELAY:
        steps.pause(world, endpoint)
    keys = world.rng.sample(["a", "a", "a", "b", "b", None, None], 7)
    events = steps.post(world, endpoint.customer, [steps.event_for(world, endpoint, key=key) for key in keys])
    settle(world, endpoint)
    steps.resume(world, endpoint)
    steps.drain(world, endpoint)
    last = {event.key or event.id: event.id for event in events}
    expect("only_the_latest_arrives", set(endpoint.arrivals), set(last.values()), f"debouncing {keys}")
    _send_again(world, endpoint, events[0])
    steps.remove(world, endpoint)


@operation(times=1)
def replace_waiting_events(world):
    """Let an update follow each kind of waiting event. Then resend a replaced event, which replaces nothing."""
    endpoint = _create(world, consumer="push", ordering="key", is_latest_only=True, types=["site.edited", "site.moved"])

    def update(key, event_type="site.edited", **fields):
        return steps.new_event(world, event_type, key=key, **fields)

    retried, scheduled = update("retried", statuses=(RETRY_TOO_LATE, OK)), update("scheduled", wait_seconds=LONG_WAIT)
    kept = [update(key, wait_seconds=LONG_WAIT) for key in ("other type", "future", None)]
    steps.post(world, endpoint.customer, [retried, scheduled, *kept])
    settle(world, endpoint)
    updates = [update("retried"), update("scheduled", wait_seconds=SHORT_WAIT), update("other type", "site.moved")]
    steps.post(world, endpoint.customer, [*updates, update("future", wait_seconds=2 * LONG_WAIT), update(None)])
    shown = settle(world, endpoint)
    replaced = [event for event, row in shown.items() if row["replaced_by"]]
    expect("only_the_latest_arrives", replaced, [retried, scheduled], "listing the replaced events")
    steps.resend(world, endpoint, scheduled, shown[scheduled])
    steps.post(world, endpoint.customer, [update("scheduled")])
    _send_again(world, endpoint, retried)
    steps.drain(world, endpoint)
    steps.remove(world, endpoint)


@operation(times=2)
def replace_dead_letters(world):
    """Let updates follow dead letters, before and after a recovery. The consumer ends on each key's last update."""
    options = {"on_dead_letter": world.deal("outdated_dead_letter", ("block", "skip")), "is_latest_only": True}
    endpoint = _create(world, consumer=world.rng.choice(("push", "pull")), ordering="key", **options)
    events, failures = [], [REJECTED] if endpoint.consumer == "push" else [RETRY] * endpoint.max_attempts

    def update(keys, *statuses):
        updates = [steps.event_for(world, endpoint, key=key, statuses=statuses) for key in keys]
        events.extend(steps.post(world, endpoint.customer, updates))
        return settle(world, endpoint)

    update(["early", "late", "twice"], *failures)
    update(["twice"], *failures, OK)
    update(["early"], OK)
    if endpoint.consumer == "push":
        update(["retrying"], *failures, RETRY_TOO_LATE)
    _send_again(world, endpoint, events[0])
    shown = update(["late", "retrying"], OK)
    steps.resend(world, endpoint, events[0], shown[events[0]])
    _send_again(world, endpoint, events[0])
    last = {each.key: each for each in events}.values()
    outcomes = {each.id: endpoint.latest(each).outcome for each in events}
    expected = {each.id: "delivered" if each in last else "replaced" for each in events}
    expect("only_the_latest_arrives", outcomes, expected, "recovering the dead letters")
    steps.remove(world, endpoint)


@endpoint_operation(times=2, races=[(OK, {})])
def cancel(world, endpoint, event):
    _change_deliveries(world, endpoint, event, steps.cancel)


@endpoint_operation(times=2, races=[(RETRY, {"consumer": "pull"})])
def send_now(world, endpoint, event):
    _change_deliveries(world, endpoint, event, steps.send_now)


def _change_deliveries(world, endpoint, event, change):
    """Change a delivery as it becomes due. Then change a retry and a scheduled one that hold up a key, and `event`."""
    key = f"stuck{next(world.numbers)}"
    racing = steps.event_for(world, endpoint, wait_seconds=SHORT_WAIT / 3)
    retried = steps.event_for(world, endpoint, key=key, statuses=(RETRY_TOO_LATE, OK))
    scheduled = steps.event_for(world, endpoint, key=f"{key}b", wait_seconds=LONG_WAIT)
    followers = [steps.event_for(world, endpoint, key=each.key) for each in (retried, scheduled)]
    is_busy = world.receiver.hold.endpoint is not None  # A held request can fill the only slot.
    if not is_busy and not endpoint.is_skipping:
        steps.post(world, endpoint.customer, [retried, scheduled, *followers, racing])
        change(world, endpoint, racing, world.deliveries(endpoint)[racing.id])
    for each in (each for each in (retried, scheduled, event) if each in endpoint.deliveries):
        row = settle(world, endpoint)[each]
        expect("only_waiting_deliveries_change", change(world, endpoint, each, row), row["status"] == "pending", row)


def _create(world, **options):
    customers = [each for each in world.customers if each.uses_ordering or "ordering" not in options]
    options = {"types": [f"page{next(world.numbers)}.edited"]} | options
    return steps.create_endpoint(world, world.rng.choice(customers), **options)


def _send_again(world, endpoint, first):
    with redrives.recovering(world, [endpoint]) as (body, jobs):
        jobs.append(world.call(endpoint.customer, "POST", "recoveries", body | {"endpoint": endpoint.id}))
    redrives.replay_since(world, endpoint, "all", first)
    settle(world, endpoint)
