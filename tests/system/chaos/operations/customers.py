"""Operations on customers and the organization."""

from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack

from tests.system.chaos import checks
from tests.system.chaos.checks.erasure import only_erased_data_is_gone
from tests.system.chaos.checks.outcomes import outcome_of
from tests.system.chaos.model import UNFINISHED
from tests.system.chaos.operations import publishing, steps
from tests.system.chaos.operations.registry import endpoint_operation, operation
from tests.system.chaos.receiver import SLOW_SECONDS
from tests.system.chaos.responses import OK, SLOW_OK
from tests.system.chaos.settling import settle
from tests.system.chaos.violation import expect


def add_customers(world):
    world.organization.ingest_key = steps.create_ingest_key(world, world.organization)
    for uses_ordering in (True, True, False):
        _add_customer(world, uses_ordering)


def _add_customer(world, uses_ordering):
    customer = steps.create_customer(world, uses_ordering=uses_ordering)
    for _ in range(3):
        steps.create_random_endpoint(world, customer)
    steps.post(world, customer, [steps.random_event(world) for _ in range(5)])


@operation(times=1)
def update_customer(world):
    customer = world.rng.choice(world.customers)
    world.note(customer.uid)
    response = world.request(None, "PUT", f"tenants/{customer.uid}", {"metadata": {"plan": "pro"}})
    expect("valid_requests_succeed", response.status_code, 200, "updating a customer")


@endpoint_operation(times=0, races=[(OK, {})])
def delete_customer(world, endpoint, _):
    """Replace a customer. Check its data first, because the deletion removes the evidence."""
    customer = endpoint.customer
    for each in customer.endpoints:
        settle(world, each)
    checks.run(world, only_erased_data_is_gone)
    with ExitStack() as changes:
        for each in customer.endpoints:
            changes.enter_context(each.changing_state("removed"))
        changes.enter_context(customer.erasing(customer.events))
        world.call(None, "DELETE", f"tenants/{customer.uid}")
    customer.is_deleted = True
    refused = world.request(customer, "POST", "events", {"type": "order.paid"})
    expect("tenants_are_isolated", refused.status_code, 404, "posting to a deleted customer")
    _add_customer(world, customer.uses_ordering)


@endpoint_operation(times=2)
def use_another_customers_ids(world, endpoint, event):
    """Try to read and change a customer's resources from another, with that customer's key or the organization's."""
    other = world.rng.choice([each for each in world.customers if each is not endpoint.customer])
    acting_in, headers = other, {}
    if world.deal("has_own_key", (True, False)):
        key = world.call(other, "POST", "keys", {"name": f"key{next(world.numbers)}", "scopes": ["admin"]})
        acting_in, headers = None, {"authorization": f"Bearer {key['secret']}"}
    delivery = world.deliveries(endpoint)[event.id]["id"]
    for method, path, body in (
        ("GET", f"receipts/{event.receipt}", None),
        ("GET", f"receipts/{event.receipt}/payload", None),
        ("DELETE", f"receipts/{event.receipt}/payload", None),
        ("POST", f"receipts/{event.receipt}/redrive", {}),
        ("POST", f"receipts/{event.receipt}/acks", {"delivery_id": delivery}),
        ("GET", f"deliveries/{delivery}", None),
        ("POST", f"deliveries/{delivery}/redrive", None),
        ("GET", f"endpoints/{endpoint.id}", None),
        ("GET", f"endpoints/{endpoint.id}/secret", None),
        ("GET", f"endpoints/{endpoint.id}/deliveries", None),
        ("POST", f"endpoints/{endpoint.id}/pause", None),
        ("POST", f"endpoints/{endpoint.id}/receive", {}),
        ("DELETE", f"endpoints/{endpoint.id}", None),
    ):
        status = world.request(acting_in, method, path, body, headers=headers).status_code
        expect("tenants_are_isolated", status in (403, 404), True, f"{method} {path} in {other.uid} ({status})")
    listed = {row["receipt_id"] for row in world.call(acting_in, "GET", "receipts", headers=headers)["data"]}
    expect("tenants_are_isolated", listed - {each.receipt for each in other.events}, set(), "listing receipts")


@operation(times=1)
def apply_config(world):
    """Add a schema and withdraw it. Pruning the organization must leave its customers' endpoints alone."""
    exported = world.call(None, "GET", "config")
    extended = {**exported, "schemas": {**exported["schemas"], f"unused{next(world.numbers)}/v1": {}}}
    for config, action in ((extended, "create"), (exported, "remove")):
        expect("tenants_are_isolated", world.apply(config, prune=True), [action], "applying")


@operation(times=1)
def prune_busy_endpoint(world):
    """Prune the organization's own endpoint while it gets events. Each delivery arrives or becomes a dead letter."""
    organization, exported = world.organization, world.call(None, "GET", "config")
    endpoint = steps.create_endpoint(world, organization, consumer="push", types=["audit.logged"])
    steps.post(world, organization, [steps.event_for(world, endpoint)])
    settle(world, endpoint)  # The apply would not wait for a dispatcher that is still starting.
    events = [steps.event_for(world, endpoint, statuses=(SLOW_OK,)) for _ in range(6)]
    for event in events:
        steps.accept(world, organization, event)
    publishing.send(world, [(organization, events[0])])
    with endpoint.changing_state("removed"), ThreadPoolExecutor(1) as pool:
        applying = pool.submit(world.apply, exported, prune=True)
        for event in events[1:]:
            wait([applying], timeout=SLOW_SECONDS / 2)
            publishing.send(world, [(organization, event)])
    expect("pruning_loses_nothing", applying.result(), ["remove"], "applying")
    for event in events:
        outcome = _wait_for_outcome(world, endpoint, event)
        has_arrived = event is events[0] or bool(endpoint.arrivals_of(event))
        allowed = ("delivered",) if has_arrived else ("endpoint_removed", None)
        expect("pruning_loses_nothing", outcome in allowed, True, f"the outcome {outcome} of {event.id}")


def _wait_for_outcome(world, endpoint, event):
    """Return how the event's delivery to a removed endpoint ended, or None if the event came after the removal."""
    rows = []

    def unfinished():
        receipt = world.call(endpoint.customer, "GET", f"receipts/{event.receipt}")
        rows[:] = [row for row in receipt["deliveries"] if row["endpoint_id"] == endpoint.id]
        return [row for row in rows if row["status"] in UNFINISHED]

    world.wait_for_no(f"unfinished deliveries at {endpoint}", unfinished)
    return outcome_of(rows[0]) if rows else None
