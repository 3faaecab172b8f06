"""Start replays through the API, and take the dispatcher's steps to run them."""

import os

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.replays.steps import ReplaySteps
from tests.gateway.api.harness import ENDPOINTS

SINCE = "2020-01-01"


def steps(harness, **options):
    return ReplaySteps(harness.database, entropy=os.urandom, **options)


async def start(harness, endpoint, mode="missing", **fields):
    reply = await harness.send(
        "POST", f"{ENDPOINTS}/{endpoint['id']}/replays", {"since": SINCE, "mode": mode, **fields}
    )
    assert reply.status == 202, reply
    return f"/v1/replays/{reply.json()['id']}"


async def finish(harness):
    while await steps(harness).take_step():
        pass


async def replay(harness, endpoint, mode="missing", **fields):
    """Run a replay to its end and return its count."""
    path = await start(harness, endpoint, mode, **fields)
    await finish(harness)
    shown = (await harness.get(path)).json()
    assert (shown["status"], shown["progress"]) == ("done", 1)
    return shown["count"]


async def pending(harness, endpoint):
    listed = await harness.pages(f"{ENDPOINTS}/{endpoint['id']}/deliveries?status=pending")
    return {each["receipt_id"]: each["id"] for each in listed}


async def deliver(harness):
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
