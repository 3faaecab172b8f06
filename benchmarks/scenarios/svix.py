"""Accepting an event, a Svix message, or a message with an `eventId`, each with an idempotency key."""

import random
import uuid

from benchmarks.deployment import Deployment
from benchmarks.load import Load
from benchmarks.meter import Figures, Meter
from benchmarks.payloads import EVENT_TYPE, order_event
from benchmarks.receivers import Receivers
from benchmarks.seed.customers import add_customers, as_customer
from benchmarks.traffic import PAYLOAD_BYTES

CASES = {"event": {}, "message": {"message": True}, "event-id": {"message": True, "event_id": True}}


async def measure(relay: Deployment, *, message: bool = False, event_id: bool = False) -> Figures:
    rng = random.Random(0)

    def request() -> bytes:
        key, payload = str(uuid.uuid4()), order_event(rng, PAYLOAD_BYTES)
        if not message:
            return relay.request("/v1/events", payload, {"Idempotency-Key": key, **as_customer(1)})
        fields = f'"eventType":"{EVENT_TYPE}"' + (f',"eventId":"{key}"' if event_id else "")
        body = b'{%b,"payload":%b}' % (fields.encode(), payload)
        return relay.request("/api/v1/app/customer-1/msg", body, {"Idempotency-Key": key})

    await relay.start(dispatchers=0)
    await add_customers(relay, 1, Receivers(relay).url())
    await Load(relay.url, request).closed_loop(events=relay.count(5_000))
    meter = await Meter.start(relay)
    events = await Load(relay.url, request).closed_loop(events=relay.count(20_000))
    return await meter.per(len(events), "event")
