"""One dispatcher worker's cost of delivering to HTTP, SQS and Kafka, for a backlog and at 200 events per second.

The figures per delivery are those of the backlog. The figures per event are those of the steady rate, and include
ingestion. SQS is a stub that confirms every message, and Kafka is a real server. Their CPU time is not counted, and no
case uses TLS.
"""

import asyncio
import time

from benchmarks.deployment import Deployment
from benchmarks.kafka_server import start_kafka
from benchmarks.load import evenly
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import STALL_SECONDS, Receivers
from benchmarks.traffic import LIGHT_RATE, Traffic, count_deliveries

CASES = {name: {"transport": name} for name in ("http", "sqs", "kafka")}

_IS_BUSY = """
select exists (select from deliveries where status = 'pending')
    or exists (select from deliveries where status = 'in_flight')
"""


async def measure(relay: Deployment, *, transport: str) -> Figures:
    receivers = Receivers(relay)
    fields = await _endpoint_fields(relay, receivers, transport)
    await relay.start(dispatchers=1)
    path, traffic = f"/v1/endpoints/{await relay.add_endpoint(**fields)}", Traffic(relay, receivers)
    warm_up = count_deliveries(await traffic.load().closed_loop(events=relay.count(1_000)))
    await _wait_until_sent(relay)

    await relay.call("POST", f"{path}/pause")
    backlog = count_deliveries(await traffic.load().closed_loop(events=relay.count(12_000)))
    meter = await Meter.start(relay)
    await relay.call("POST", f"{path}/resume")
    await _wait_until_sent(relay)
    figures = await meter.per(backlog, "delivery")

    meter = await Meter.start(relay)
    steady = count_deliveries(await traffic.load().open_loop(evenly(LIGHT_RATE, relay.seconds(5))))
    await _wait_until_sent(relay)
    figures |= await meter.per(steady, "event")

    delivered = await relay.monitor.fetchval("select count(*) from deliveries where status = 'delivered'")
    if failed := warm_up + backlog + steady - delivered:
        raise RuntimeError(f"{failed:,} deliveries were not confirmed")
    return figures


async def _endpoint_fields(relay: Deployment, receivers: Receivers, transport: str) -> dict[str, object]:
    if transport == "sqs":
        aws = {"access_key_id": "A" * 20, "secret_access_key": "s" * 40, "endpoint_url": receivers.origins[0]}
        return {"url": "sqs://eu-west-1/123456789012/events", "aws": aws}
    return {"url": await start_kafka(relay) if transport == "kafka" else receivers.url()}


async def _wait_until_sent(relay: Deployment) -> None:
    seconds = max(STALL_SECONDS, relay.seconds(STALL_SECONDS))
    deadline = time.monotonic() + seconds
    while await relay.monitor.fetchval(_IS_BUSY):
        if time.monotonic() > deadline:
            raise RuntimeError(f"deliveries are still pending after {seconds:g} seconds")
        await asyncio.sleep(0.25)
