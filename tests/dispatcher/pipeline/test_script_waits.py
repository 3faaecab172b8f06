"""Endpoints whose scripts cannot get a worker are not claimed until their tenant has a free place."""

import asyncio
from types import SimpleNamespace
from uuid import UUID

from relay.dispatcher.pipeline.in_flight import InFlightDeliveries
from relay.dispatcher.pipeline.rotation import ClaimRotation
from relay.dispatcher.pipeline.script_waits import ScriptWaits
from relay.domain.delivery.shares import CapacityHolder, EndpointStanding

ENDPOINTS = A, B, C = [UUID(int=number) for number in range(3)]


async def test_held_endpoints_resume_in_order_as_places_become_free():
    in_flight, places, claimable = InFlightDeliveries(limit=64), [0, 1, 2], []
    queues, rotation = in_flight.queues, ClaimRotation(in_flight, horizon_seconds=2.0)
    queues.identify(dict.fromkeys(ENDPOINTS, CapacityHolder("noisy", EndpointStanding.RESPONSIVE)), 0.0)

    async def scan(_seconds):
        await asyncio.sleep(0)
        rotation.add(ENDPOINTS, 0.0)
        claimable.append(list(rotation.take(9, 300, 0.0).max_deliveries))

    announced = []
    waits = ScriptWaits(
        queues, free_places=lambda _: places.pop(0), notify_due=announced.append, runtime=SimpleNamespace(sleep=scan)
    )
    await asyncio.gather(*(waits.wait("noisy", queues.acquire(each, 0.0)) for each in (B, A, B, C)))
    assert claimable == [[], [], [B]]
    assert announced == [[B], [A, C]]
