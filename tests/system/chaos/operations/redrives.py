"""Operations that send deliveries again or give them up. Each settles its endpoints first."""

from contextlib import contextmanager, nullcontext
from datetime import UTC, datetime, timedelta

from tests.system.chaos.model import LONG_WAIT
from tests.system.chaos.operations import publishing, selection, steps
from tests.system.chaos.operations.registry import endpoint_operation, operation
from tests.system.chaos.operations.selection import Selection
from tests.system.chaos.responses import OK, REJECTED, RETRY, RETRY_TOO_LATE
from tests.system.chaos.settling import settle
from tests.system.chaos.svix import svix_id
from tests.system.chaos.timeline import now
from tests.system.chaos.violation import expect

_SVIX_REPLAYS = {"missing": "replay-missing", "failed": "recover", "all": "bulk-replay"}


@endpoint_operation(times=4, races=[(OK, {})])
def resend(world, endpoint, event):
    """Resend one delivery as a support user, by its own ID, by its receipt's, or through Svix's API.

    The key is the organization's, so the native API must also find the customer from the ID alone.
    """
    customer, way = endpoint.customer, world.deal("resend", ("delivery", "delivery", "receipt", "svix"))
    world.note(way)
    key = world.call(None, "POST", "keys", {"name": f"support{next(world.numbers)}", "scopes": ["support"]})
    headers = {"authorization": f"Bearer {key['secret']}", "idempotency-key": f"resend{next(world.numbers)}"}
    row = settle(world, endpoint)[event]
    named = customer if world.deal("names_customer", (True, False)) else None
    found = world.call(named, "GET", f"receipts/{event.receipt}", headers=headers)
    expect("tenants_are_isolated", found["event_id"], event.id, f"looking up {event.receipt}")
    if event.is_erased or row["status"] == "in_flight":
        response = world.request(named, "POST", f"deliveries/{row['id']}/redrive", headers=headers)
        expect("only_operations_redrive", response.status_code, 409, f"resending {row}")
        return
    is_unacknowledged = row["status"] == "dead" or (row["status"] == "pending" and row["attempts"] > 0)
    with _queuing(world, Selection(endpoint, [event] if way != "receipt" or is_unacknowledged else [], is_bulk=False)):
        for _ in range(2):  # The idempotency key makes the repeat do nothing.
            if way == "delivery":
                world.call(named, "POST", f"deliveries/{row['id']}/redrive", headers=headers)
            elif way == "receipt":
                body = {"consumer": endpoint.name}
                world.call(named, "POST", f"receipts/{event.receipt}/redrive", body, headers=headers)
            else:
                path = f"msg/{svix_id(event.receipt)}/{steps.svix_path(endpoint)}/resend"
                world.call_svix(customer, "POST", path, headers=headers)


@endpoint_operation(times=2)
def redrive_or_discard_dead_letters(world, endpoint, _):
    add_history(world, endpoint)
    event_type = world.rng.choice((None, *steps.TYPES))
    filters = {"type": event_type} if event_type else {}
    dead = [event for event in _dead_letters(settle(world, endpoint)) if event_type in (None, event.type)]
    action = world.deal("bulk", ("redrive", "discard"))
    world.note(f"{action} {filters}")
    with _queuing(world, Selection(endpoint, dead if action == "redrive" else []).without_outdated(world)):
        if action == "discard":
            steps.discard(world, endpoint, dead, **filters)
        else:
            world.call(endpoint.customer, "POST", "dead-letters/redrive", {"consumer": endpoint.name, **filters})


@operation(times=1)
def block_and_unblock_keys(world):
    """Block one key for each way to continue, let a retry hold another, and post behind them all."""
    customer = world.rng.choice(world.customers)
    options = {"consumer": "push", "types": ["stock.low"], "ordering": "key", "on_dead_letter": "block"}
    endpoint = steps.create_endpoint(world, customer, **options)
    keys = ("redrive", "discard", "erase", "skip")
    dead = {key: steps.event_for(world, endpoint, key=key, statuses=(REJECTED, RETRY, OK)) for key in keys}
    retried = steps.event_for(world, endpoint, key="retry", statuses=(RETRY_TOO_LATE, OK))
    for heads in ([*dead.values(), retried], []):
        followers = [steps.event_for(world, endpoint, key=key) for key in (*keys, "retry", "free")]
        steps.post(world, customer, heads + followers)
        shown = settle(world, endpoint)
    blocked = world.call_endpoint(endpoint, "GET", "/health")["blocked_keys"]
    expect("blocked_keys_are_listed", {each["ordering_key"] for each in blocked}, set(keys), "the endpoint's health")
    steps.resend(world, endpoint, dead["redrive"], shown[dead["redrive"]])
    steps.discard(world, endpoint, [dead["discard"]], receipt_id=dead["discard"].receipt)
    steps.erase(world, customer, dead["erase"])
    settle(world, endpoint)
    endpoint.on_dead_letter = "skip"
    endpoint.reorder(now())
    world.edit(endpoint, on_dead_letter="skip")
    steps.drain(world, endpoint)
    steps.remove(world, endpoint)


@endpoint_operation(times=3)
def replay(world, endpoint, _):
    """Replay a period that has every kind of delivery, and an event that the endpoint's filter used to reject."""
    first = add_history(world, endpoint)[0]
    endpoint.min_amount = 60
    world.edit(endpoint, filter=endpoint.filter)
    steps.post(world, endpoint.customer, [steps.event_for(world, endpoint, key="a", amount=each) for each in (0, 30)])
    endpoint.min_amount = 30
    world.edit(endpoint, filter=endpoint.filter)
    index = endpoint.customer.events.index(first) - world.rng.randrange(10)
    replay_since(world, endpoint, world.deal("mode", tuple(_SVIX_REPLAYS)), endpoint.customer.events[max(index, 0)])


@endpoint_operation(times=0, races=[(RETRY, {"ordering": "endpoint"})])
def replay_all(world, endpoint, _):
    replay_since(world, endpoint, "all", endpoint.customer.events[-8:][0])


@operation(times=1)
def replay_waiting_retry(world):
    """Use a new endpoint. After an older one's circuit breaker may have opened, the model cannot require the retry."""
    customer = world.rng.choice(world.customers)
    endpoint = steps.create_endpoint(world, customer, consumer="push", types=["stock.low"])
    retried = steps.event_for(world, endpoint, key="retry", statuses=(RETRY_TOO_LATE, OK))
    steps.post(world, customer, [retried])
    replay_since(world, endpoint, world.rng.choice(("failed", "all")), retried)
    settle(world, endpoint)
    steps.remove(world, endpoint)


@operation(times=1)
def backfill(world):
    """Replay a batch that is larger than a replay's page to a new, ordered endpoint. A filter keeps this cheap."""
    customer = world.rng.choice(world.customers)
    events = [
        steps.new_event(world, "row.added", amount=world.rng.randrange(100), key=f"row{n % 8}") for n in range(600)
    ]
    world.note(f"{events[0].id} to {events[-1].id}")
    for event in events:
        customer.accept(event)
    publishing.send_batch(world, [(customer, event) for event in events])
    endpoint = steps.create_endpoint(world, customer, consumer="push", types=["row.*"], min_amount=92, ordering="key")
    replay_since(world, endpoint, "missing", events[0])
    settle(world, endpoint)
    steps.remove(world, endpoint)


@endpoint_operation(times=1)
def recover_organization(world, endpoint, _):
    add_history(world, endpoint)
    with recovering(world, world.endpoints + world.organization.endpoints) as (body, jobs):
        jobs.append(world.call(None, "POST", "recoveries", body, params={"tenant": "*"}))


@endpoint_operation(times=1, races=[(RETRY, {"ordering": "key"})])
def recover_customer(world, endpoint, _):
    covers_the_past = world.deal("covers_the_past", (True, False))
    with recovering(world, endpoint.customer.endpoints, covers_the_past=covers_the_past) as (body, jobs):
        jobs.append(world.call(endpoint.customer, "POST", "recoveries", body))


def add_history(world, endpoint):
    """Leave deliveries that are delivered, failed after a success, discarded, erased, dead and waiting for a retry.

    Also leave a scheduled one and a canceled one, and a replaced one if the endpoint has `latest_only`.
    Some turn out differently, depending on the endpoint's options. Every one succeeds if it is sent again.
    """
    steps.resume(world, endpoint)
    statuses = [(OK,), (OK, REJECTED, OK), *[(REJECTED, OK)] * 3, (RETRY_TOO_LATE, OK)]
    events = [steps.event_for(world, endpoint, key=f"h{next(world.numbers)}", statuses=each) for each in statuses]
    _, resent, discarded, erased, *_ = events
    canceled = steps.event_for(world, endpoint, key=f"h{next(world.numbers)}", wait_seconds=LONG_WAIT)
    events += [canceled, steps.event_for(world, endpoint, key=f"h{next(world.numbers)}", wait_seconds=LONG_WAIT)]
    if endpoint.is_latest_only:
        key = f"h{next(world.numbers)}"
        for wait in (LONG_WAIT, None):
            events.append(steps.new_event(world, canceled.type, key=key, channel=endpoint.channel, wait_seconds=wait))
    steps.post(world, endpoint.customer, events)
    shown = settle(world, endpoint)
    steps.cancel(world, endpoint, canceled, shown[canceled])
    steps.resend(world, endpoint, resent, shown[resent])
    if discarded in _dead_letters(shown):
        steps.discard(world, endpoint, [discarded], receipt_id=discarded.receipt)
    steps.erase(world, endpoint.customer, erased)
    return events


@contextmanager
def recovering(world, endpoints, *, covers_the_past=True, enables=None, missing_since=None):
    """Yield the body of a recovery, and a list for the started jobs. Then wait for them, and check what they queued."""
    shown = {endpoint: settle(world, endpoint) for endpoint in endpoints}
    covered = [each for each in endpoints if each.state.current == "active" or each is enables]
    period = {"covers_the_past": covers_the_past, "missing_since": missing_since}
    selections = [
        selection.for_recovery(world, each, shown[each], **period).without_outdated(world) for each in covered
    ]
    since, jobs, at = datetime.now(UTC) - timedelta(hours=covers_the_past), [], now()
    for each in selections:
        if each.endpoint.is_ordered:
            each.endpoint.reorder(at)
    with enables.changing_state("active") if enables else nullcontext():
        for each in selections:
            each.queue_required(at)
        body = {"since": since.isoformat()}
        if missing_since:
            body["missing_since"] = missing_since.isoformat()
        yield body, jobs
    results = [world.wait_for_job(None, f"recoveries/{job['id']}") for job in jobs]
    count = sum(each["count"] + each["retries"] for each in results)
    expect("jobs_count_their_work", count, sum(each.confirm(world, at) for each in selections), "the recovery")


def replay_since(world, endpoint, mode, first):
    since = first.received_at
    world.note(f"{mode} since {first.id}")
    selected = selection.for_replay(world, endpoint, settle(world, endpoint), mode, since).without_outdated(world)
    at, body = now(), {"since": since.isoformat()}
    selected.queue_required(at)
    is_in_application = endpoint.customer is not world.organization
    if is_in_application and world.deal("replay_by_svix", (True, False, False)):
        world.call_svix(endpoint.customer, "POST", f"{steps.svix_path(endpoint)}/{_SVIX_REPLAYS[mode]}", body)
        job = world.call_endpoint(endpoint, "GET", "/replays")["data"][0]
    else:
        job = world.call_endpoint(endpoint, "POST", "/replays", body | {"mode": mode})
    count = world.wait_for_job(endpoint.customer, f"replays/{job['id']}")["count"]
    expect("jobs_count_their_work", count, selected.confirm(world, at), "the replay")


@contextmanager
def _queuing(world, selected):
    at = now()
    selected.queue_required(at)
    yield
    selected.confirm(world, at)


def _dead_letters(shown):
    return [event for event, row in shown.items() if row["status"] == "dead" and not row["discarded_at"]]
