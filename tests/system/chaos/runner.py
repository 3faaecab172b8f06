"""Run one seed's operations and checks."""

from tests.system.chaos import checks, fast_paths, operations, settling
from tests.system.chaos.model import UNFINISHED
from tests.system.chaos.operations import steps

# A deletion ends only a minute after its last step, so look at the tables that hold private data.
_NOT_YET_PURGED = """
    select tenant from customer_deletions
    where tenant in (select tenant from receipts union select tenant from request_keys)
"""


def run(world, *, repeat_with):
    try:
        with world.connected():
            for name, operation, uses_batches in operations.plan(world.seed, world.rng):
                world.begin(f"{name}, with {'batches' if uses_batches else 'single posts'}")
                world.uses_batches = uses_batches
                operation(world)
            world.begin("let every endpoint settle without help")
            unfinished = [each for each in world.endpoints if _has_backlog(world, each)]
            world.begin("resume and drain the endpoints that have a reason to wait")
            _finish_all_work(world, unfinished)
            world.begin("check")
            for endpoint in world.all_endpoints.values():
                checks.run(endpoint, *checks.OF_AN_ENDPOINT)
            checks.run(world, *checks.AT_THE_END)
            fast_paths.assert_reached(world)
    except BaseException as error:  # pytest's timeout is no `Exception`.
        error.add_note("\n".join(["\nOperations:", *world.log, f"Repeat it with: {repeat_with}"]))
        raise


def _has_backlog(world, endpoint):
    return any(row["status"] in UNFINISHED for row in settling.settle(world, endpoint).values())


def _finish_all_work(world, endpoints):
    """Drain the endpoints, and stop the dispatcher, so that it has recorded every attempt and can send no more."""
    for endpoint in endpoints:
        steps.resume(world, endpoint)
    for endpoint in endpoints:
        steps.drain(world, endpoint)
    for customer in world.customers:
        _wait_for_removed_endpoints(world, customer)
    world.wait_for_no("data of deleted customers", lambda: world.fetch(_NOT_YET_PURGED))
    for dispatcher in world.dispatchers:
        assert dispatcher.stop() == 0
    if world.gateway in world.dispatchers:
        world.start_gateway_only()
    world.flush_receivers()


def _wait_for_removed_endpoints(world, customer):
    """Only receipts still show the deliveries to a removed endpoint."""
    removed = {each.id: each for each in customer.all_endpoints if each not in customer.endpoints}
    rows = {endpoint_id: {} for endpoint_id in removed}
    receipts = list(world.rows(customer, "receipts")) if removed else []

    def unfinished():
        stale = [each for each in receipts if any(row["status"] in UNFINISHED for row in each["deliveries"])]
        for receipt in stale:
            receipt.update(world.call(customer, "GET", f"receipts/{receipt['receipt_id']}"))
        return stale

    world.wait_for_no("unfinished deliveries to removed endpoints", unfinished)
    for receipt in receipts:
        for row in receipt["deliveries"]:
            if row["endpoint_id"] in removed:
                rows[row["endpoint_id"]][receipt["event_id"]] = row
    for endpoint_id, endpoint in removed.items():
        settling.observe(world, endpoint, rows[endpoint_id])
