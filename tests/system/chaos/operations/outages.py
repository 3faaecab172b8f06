"""Operations in which a receiver fails or slows Relay down. Each uses a new endpoint, whose history is known."""

import time

from tests.system.chaos.checks.retries import CLOCK_TOLERANCE_SECONDS
from tests.system.chaos.model import LONG_WAIT
from tests.system.chaos.operations import redrives, steps
from tests.system.chaos.operations.registry import operation
from tests.system.chaos.responses import (
    GONE,
    NOT_READY,
    OK,
    REJECTED,
    RESET,
    RETRY,
    RETRY_AFTER_SECONDS,
    RETRY_SOON,
    RETRY_TOO_LATE,
    SLOW_OK,
    THROTTLED,
)
from tests.system.chaos.settling import observe, settle
from tests.system.chaos.violation import expect

_EXTEND_COOLDOWN = """
    update endpoint_state s set cooldown_until = now() + interval '1 hour' from endpoints e
    where e.id = s.endpoint_id and e.name = $1 and s.breaker = 'open' returning true
"""
_RUNNING_RECOVERIES = """
    select c.id from recoveries c join endpoints e on e.id = c.endpoint_id where e.name = $1 and c.status = 'running'
"""


@operation(times=1)
def recover_from_410(world):
    """Only a recovery that names the endpoint enables it. Run two at once, and post live events meanwhile."""
    endpoint = _create(world, ordering="key", on_dead_letter="skip")  # Only the recovery holds live events back.
    customer = endpoint.customer
    redrives.add_history(world, endpoint)
    settle(world, endpoint)
    steps.pause(world, endpoint)  # All three events must precede the 410.
    _post(world, endpoint, (GONE, OK), (OK,), (OK,))
    steps.resume(world, endpoint)
    with endpoint.changing_state("disabled", by="gone"):
        world.wait_for_state(endpoint, "disabled")
    # A resume restarts the waiting retries in the background, unless the 410 comes first.
    world.wait_for_no(f"restart of retries at {endpoint}", lambda: world.fetch(_RUNNING_RECOVERIES, endpoint.name))
    observe(world, endpoint, world.deliveries(endpoint))
    steps.erase(world, customer, _post(world, endpoint, (OK,), (SLOW_OK,), (OK,))[0])
    with redrives.recovering(world, customer.endpoints) as (body, jobs):
        jobs.append(world.call(customer, "POST", "recoveries", body))
    with redrives.recovering(world, [endpoint], enables=endpoint) as (body, jobs):
        jobs += [world.call(customer, "POST", "recoveries", body | {"endpoint": endpoint.id}) for _ in range(2)]
        world.wait_for_state(endpoint, "active")
        _post(world, endpoint, (OK,), (OK,))
    _finish(world, endpoint)


@operation(times=1)
def recover_from_failing(world):
    """Let two failures that are a second apart disable the endpoint. Any recovery enables it."""
    endpoint = _create(world, ordering="endpoint", when_disabled="hold")
    world.edit(endpoint, disable_after_seconds=1)
    _post(world, endpoint, (RETRY_SOON, RETRY_TOO_LATE, OK), (OK,))
    with endpoint.changing_state("disabled", by="failing"):
        world.wait_for_state(endpoint, "disabled")
    _post(world, endpoint, (OK,))
    with redrives.recovering(world, endpoint.customer.endpoints, enables=endpoint) as (body, jobs):
        jobs.append(world.call(endpoint.customer, "POST", "recoveries", body))
        world.wait_for_state(endpoint, "active")
    _finish(world, endpoint)


@operation(times=1)
def recover_missing(world):
    """Miss events through a filter, and while a user has disabled the endpoint. `missing_since` sends them once."""
    ordering = world.rng.choice(("none", "key", "endpoint"))
    has_script = world.rng.choice((True, False))
    endpoint = _create(world, ordering=ordering, on_dead_letter="skip", when_disabled="skip", has_script=has_script)
    customer = endpoint.customer
    _post(world, endpoint, (OK,), (REJECTED, OK))
    settle(world, endpoint)

    _set_min_amount(world, endpoint, 1000)
    _post(world, endpoint, (OK,))  # This one precedes `missing_since`.
    first, erased = _post(world, endpoint, (RETRY, OK), (OK,))
    steps.erase(world, customer, erased)
    _set_min_amount(world, endpoint, 30)
    with endpoint.changing_state("disabled", by="user"):
        world.call_endpoint(endpoint, "POST", "/disable")
    _post(world, endpoint, (SLOW_OK,), (OK,))
    steps.post(world, customer, [steps.event_for(world, endpoint, amount=10)])  # The filter still excludes it.
    steps.resume(world, endpoint)

    with redrives.recovering(world, [endpoint], missing_since=first.received_at) as (body, jobs):
        jobs += [world.call(customer, "POST", "recoveries", body | {"endpoint": endpoint.id}) for _ in range(2)]
    _finish(world, endpoint)


def _set_min_amount(world, endpoint, amount):
    endpoint.min_amount = amount
    world.edit(endpoint, filter=endpoint.filter)


@operation(times=1)
def exhaust_retries(world):
    """A re-drive gets a whole new schedule."""
    endpoint = _create(world, ordering="key")
    event, _ = _post(world, endpoint, (*[NOT_READY] * (2 * endpoint.max_attempts - 1), OK), (OK,))
    steps.resend(world, endpoint, event, settle(world, endpoint)[event])
    _finish(world, endpoint)


@operation(times=2)
def open_breaker(world):
    """Bad events open the breaker, and run out of attempts behind it. It then holds retries, but no first attempt."""
    endpoint = _create(world, max_in_flight=2)
    _post(world, endpoint, (RETRY,), (RESET,), (RETRY,))
    settle(world, endpoint)
    expect("breakers_open", bool(world.fetch(_EXTEND_COOLDOWN, endpoint.name)), True, "failing every request")
    endpoint.long_limits.add("breaker")
    retried = _post(world, endpoint, (RETRY, SLOW_OK), (RETRY, OK))
    settle(world, endpoint)
    expect("breakers_open", [len(endpoint.arrivals_of(each)) for each in retried], [1, 1], "counting the requests")
    _post(world, endpoint, (OK,))
    settle(world, endpoint)
    endpoint.long_limits.clear()
    _finish(world, endpoint)


@operation(times=2)
def use_free_slot(world):
    """While the receiver holds one request, other events take turns in the endpoint's second slot."""
    endpoint = _create(world, max_in_flight=2)
    _post(world, endpoint, (OK,))  # A new endpoint has only one slot until it responds.
    settle(world, endpoint)
    with steps.holding(world, endpoint, steps.event_for(world, endpoint)):
        _post(world, endpoint, (SLOW_OK,), (SLOW_OK,), (OK,))
        settle(world, endpoint)
    _finish(world, endpoint)


@operation(times=2)
def throttle(world):
    """Once Relay has recorded a 429, other events wait for its `Retry-After` too. Other endpoints do not."""
    endpoint = _create(world)
    neighbor = _create(world, endpoint.customer)
    (first,) = _post(world, endpoint, (THROTTLED, OK))
    world.wait_for_no(
        "unrecorded 429", lambda: [row for row in world.deliveries(endpoint).values() if _is_untried(row)]
    )
    (second,) = _post(world, endpoint, (OK,))
    _post(world, neighbor, (OK,))
    _finish(world, neighbor)
    _finish(world, endpoint)
    waited = endpoint.arrivals_of(second)[0].seconds - endpoint.arrivals_of(first)[0].responded_seconds
    _expect_wait("throttling_holds_the_endpoint", waited, RETRY_AFTER_SECONDS[THROTTLED])


@operation(times=2)
def limit_rate(world):
    """A bucket that hardly refills lets exactly its burst through. The rest follows once the rate is raised."""
    endpoint, rate, burst, count = _create(world, has_rate_limit=True, long_limits={"rate_limit"}), 10, 5, 8
    world.edit(endpoint, rate_per_second=0.001, burst=burst)
    started = time.monotonic()
    for size in (*[1] * (burst - 1), count - burst + 1):  # The first events find the dispatcher idle.
        _post(world, endpoint, *[(OK,)] * size)
        settle(world, endpoint)
    expect("rate_limits_hold", len(endpoint.all_arrivals), burst, "counting the requests of a burst")
    world.edit(endpoint, rate_per_second=rate)
    endpoint.long_limits.clear()
    _finish(world, endpoint)
    _expect_wait(
        "rate_limits_hold", max(each.seconds for each in endpoint.all_arrivals) - started, (count - burst) / rate
    )


@operation(times=1)
def exceed_max_age(world):
    """A delivery expires while its endpoint is paused, and does not block its key. A planned wait adds no age."""
    endpoint = _create(world, ordering="key", on_dead_letter="block")
    steps.pause(world, endpoint)
    world.edit(endpoint, max_age_seconds=1)
    steps.post(world, endpoint.customer, [steps.event_for(world, endpoint, key="b", wait_seconds=LONG_WAIT)])
    (event,) = _post(world, endpoint, (OK,))
    endpoint.latest(event).excuse("too_old")
    world.wait_for_no("old deliveries", lambda: [] if world.deliveries(endpoint)[event.id]["reason"] else [event])
    world.edit(endpoint, max_age_seconds=None)
    steps.resume(world, endpoint)
    _post(world, endpoint, (OK,))
    _finish(world, endpoint)


def _create(world, customer=None, **options):
    customer, event_type = customer or world.rng.choice(world.customers), f"stock{next(world.numbers)}.low"
    return steps.create_endpoint(world, customer, consumer="push", types=[event_type], **options)


def _post(world, endpoint, *statuses):
    key = "a" if endpoint.is_ordered else None
    events = [steps.event_for(world, endpoint, key=key, statuses=each) for each in statuses]
    return steps.post(world, endpoint.customer, events)


def _finish(world, endpoint):
    steps.drain(world, endpoint)
    steps.remove(world, endpoint)


def _is_untried(row):
    return row["status"] != "delivered" and not row["last_error"]


def _expect_wait(check, waited, wanted):
    expect(check, waited + CLOCK_TOLERANCE_SECONDS >= wanted, True, f"waiting {waited:.3f} s of {wanted:g} s")
