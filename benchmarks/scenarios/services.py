"""An event between your own services, with three explicit acks: its cost beside a plain event, and its latencies.

The producer sends an idempotency key, an HMAC signature and a client certificate, and the event has a schema. A second
gateway serves these events over TLS, so that plain events can alternate with them without paying for TLS.
"""

import asyncio
import contextlib
import hashlib
import hmac
import json
import random
import ssl
import statistics
import time
from collections import defaultdict
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Any

import httpx

from benchmarks.conversations import Client, Inbox
from benchmarks.deployment import Deployment
from benchmarks.load import TIMEOUT_SECONDS
from benchmarks.meter import Figures, Meter, percentiles
from benchmarks.payloads import EVENT_TYPE, order_event
from benchmarks.receivers import self_signed
from benchmarks.traffic import PAYLOAD_BYTES, SETTLE_SECONDS
from relay.extras.loadtest.scenarios.steady import free_port

CASES = {"cost": {}, "quorum": {"quorum": True}}
IN_PROGRESS = 32
CPU, STATEMENTS = "CPU per event, µs", "statements per event"
CONSUMERS = ("ledger", "analytics", "email")
SOURCE, TLS_GATEWAY = "billing", "TLS gateway"
PROVEN_TYPE = "order.sent"  # As long as the plain events' type, which it replaces in the payload.
SCHEMA = {
    "type": "object",
    "required": ["data"],
    "properties": {
        "data": {
            "type": "object",
            "required": ["id", "amount", "currency"],
            "properties": {"id": {"type": "string"}, "amount": {"type": "integer"}, "currency": {"type": "string"}},
        }
    },
}


@dataclass(slots=True)
class Services:
    """The producers, the consumers by endpoint ID, and a reader of receipts."""

    inbox: Inbox
    plain_producer: Client
    producer: Client
    secret: str
    consumers: dict[str, Client]
    reader: Client
    rng: random.Random = field(default_factory=lambda: random.Random(0))

    async def plain_event(self) -> None:
        event = await self.plain_producer.call("POST", "/v1/events", order_event(self.rng, PAYLOAD_BYTES))
        (delivery,) = event["deliveries"]
        await self.inbox.wait_for(delivery["id"])

    async def event_with_acks(self) -> str:
        """Publish an event, acknowledge each delivery when it arrives, and return the receipt's path."""
        receipt, deliveries = await self.publish()

        async def consume(delivery: Any) -> str:
            await self.inbox.wait_for(delivery["id"])
            return await self.ack(receipt, delivery)

        if "closed" not in await asyncio.gather(*map(consume, deliveries)):
            raise RuntimeError(f"no ack closed {receipt}")
        return receipt

    async def event_with_receipt(self) -> None:
        await self.read_closed(await self.event_with_acks())

    async def publish(self) -> tuple[str, list[Any]]:
        """Return the path of the new event's receipt, and its deliveries."""
        body = order_event(self.rng, PAYLOAD_BYTES).replace(EVENT_TYPE.encode(), PROVEN_TYPE.encode())
        timestamp = str(int(time.time()))
        signature = hmac.digest(self.secret.encode(), f"{timestamp}.".encode() + body, "sha256")
        headers = {
            "Idempotency-Key": self.rng.randbytes(16).hex(),
            "Relay-Schema": "v1",
            "Relay-Source": SOURCE,
            "Relay-Timestamp": timestamp,
            "Relay-Signature": f"v1={signature.hex()}",
        }
        event = await self.producer.call("POST", "/v1/events", body, headers)
        if len(event["deliveries"]) != len(CONSUMERS):
            raise RuntimeError(f"an event has the wrong deliveries: {event}")
        return f"/v1/receipts/{event['receipt_id']}", event["deliveries"]

    async def ack(self, receipt: str, delivery: Any) -> str:
        """Acknowledge a delivery with its endpoint's key, and return the receipt's state."""
        body = json.dumps({"delivery_id": delivery["id"]}).encode()
        return (await self.consumers[delivery["endpoint_id"]].call("POST", f"{receipt}/acks", body))["state"]

    async def read_closed(self, path: str) -> Any:
        receipt = await self.reader.call("GET", path)
        if (receipt["state"], receipt["outcome"]) != ("closed", "delivered"):
            raise RuntimeError(f"a receipt did not close as delivered: {receipt}")
        return receipt


async def measure(relay: Deployment, *, quorum: bool = False) -> Figures:
    if quorum:
        await relay.use_quorum()
    await relay.start()
    services = await _set_up(relay)
    return await (_latencies if quorum else _costs)(relay, services)


async def _set_up(relay: Deployment) -> Services:
    # One self-signed certificate is the gateway's, the producer's, and the CA of both.
    certificate, with_key = self_signed(relay.env.directory)
    anonymous_tls, producer_tls = (ssl.create_default_context(cafile=certificate) for _ in range(2))
    producer_tls.load_cert_chain(with_key)
    bind = f"127.0.0.1:{free_port()}"
    relay.env.settings |= {"RELAY_TLS_CERT": certificate, "RELAY_TLS_KEY": with_key, "RELAY_TLS_CLIENT_CA": certificate}
    relay.services[TLS_GATEWAY] = relay.stack.enter_context(relay.env.gateway(bind, 1, quorum=relay.quorum))

    def client(key: str | None, url: str = f"https://{bind}", tls: ssl.SSLContext | None = anonymous_tls) -> Client:
        return relay.stack.enter_context(contextlib.closing(Client(url, key=key, tls=tls)))

    async def new_key(name: str, scope: str, **fields: str) -> str:
        return (await relay.call("POST", "/v1/keys", {"name": name, "scopes": [scope], **fields}))["secret"]

    inbox, consumers = Inbox(), {}
    await inbox.listen(relay.stack)
    await relay.add_endpoint(inbox.url, event_types=[EVENT_TYPE])
    for name in CONSUMERS:
        endpoint = await relay.add_endpoint(f"{inbox.url}/{name}", event_types=[PROVEN_TYPE], ack="explicit")
        consumers[endpoint] = client(await new_key(name, "consume", endpoint=endpoint))
    await relay.call("PUT", f"/v1/schemas/{PROVEN_TYPE}/v1", SCHEMA)
    fingerprint = hashlib.sha256(anonymous_tls.get_ca_certs(binary_form=True)[0]).hexdigest()
    source = {"name": SOURCE, "auth": ["mtls", "hmac"], "certificate_subject": f"sha256:{fingerprint}"}
    secret = (await relay.call("POST", "/v1/sources", source))["secret"]
    plain_producer = client(await new_key("shop", "ingest"), relay.url, None)
    reader = client(await new_key("auditor", "read"))
    await _wait_until_ready(f"https://{bind}", anonymous_tls)
    return Services(inbox, plain_producer, client(None, tls=producer_tls), secret, consumers, reader)


async def _wait_until_ready(url: str, tls: ssl.SSLContext) -> None:
    http = httpx.AsyncClient(verify=tls, trust_env=False, timeout=TIMEOUT_SECONDS)
    async with http, asyncio.timeout(TIMEOUT_SECONDS):
        while True:
            with contextlib.suppress(httpx.ConnectError):
                if (await http.get(f"{url}/readyz")).is_success:
                    return
            await asyncio.sleep(0.05)


async def _run(one_event: Callable[[], Awaitable[object]], events: int) -> None:
    """Keep `IN_PROGRESS` events in progress until that many have finished, and let Relay record their outcomes."""
    remaining = iter(range(events))

    async def work() -> None:
        for _ in remaining:
            await one_event()

    await asyncio.gather(*(work() for _ in range(IN_PROGRESS)))
    await asyncio.sleep(SETTLE_SECONDS)


async def _costs(relay: Deployment, services: Services) -> Figures:
    """Run each load twice, the second time in reverse order, so that drift in the machine's speed cancels out.

    The plain loads are in the middle. On a slow machine, search indexing could start during the last load, and it would
    distort the cheapest one most.
    """
    loads = [
        ("plain", services.plain_event, relay.count(1_000), TLS_GATEWAY),
        ("three acks", services.event_with_acks, relay.count(300), "gateway"),
        ("acks and receipt", services.event_with_receipt, relay.count(300), "gateway"),
    ]
    for one_event in (services.plain_event, services.event_with_receipt):
        await _run(one_event, relay.count(200))
    await relay.sql.execute("analyze")  # Otherwise, autovacuum would change the plans between two loads.
    samples = defaultdict[tuple[str, str], list[float]](list)
    for name, one_event, events, idle_gateway in (*reversed(loads), *loads):
        meter = await Meter.start(relay)
        await _run(one_event, events)
        used = await meter.per(events, "event")
        used[CPU] -= used.pop(f"CPU per event: {idle_gateway}, µs")
        for figure in (CPU, "CPU per event: PostgreSQL, µs", STATEMENTS, "buffers per event"):
            samples[name, figure].append(used[figure])
    means = {key: statistics.mean(values) for key, values in samples.items()}
    multiples = {
        f"{name}: {label}, times plain": means[name, figure] / means["plain", figure]
        for label, figure in (("CPU", CPU), ("statements", STATEMENTS))
        for name, *_ in loads[1:]
    }
    return multiples | {f"{name}: {figure}": value for (name, figure), value in means.items()}


async def _latencies(relay: Deployment, services: Services) -> Figures:
    for _ in range(relay.count(20)):
        await _timed_event(services)
    events = [await _timed_event(services) for _ in range(relay.count(200))]
    figures: Figures = {}
    for name in events[0]:
        figures |= percentiles(name, (event[name] for event in events))
    return figures


async def _timed_event(services: Services) -> dict[str, float]:
    """Follow one event, whose acks come one after another while a reader waits for its receipt. Return seconds."""
    posted_at = time.monotonic()
    path, deliveries = await services.publish()
    accepted_at = time.monotonic()

    async def wait() -> tuple[Any, float]:
        return await services.read_closed(f"{path}/wait"), time.monotonic()

    waiting = asyncio.create_task(wait())
    for delivery in deliveries:
        await services.inbox.wait_for(delivery["id"])
        ack_sent_at = time.monotonic()
        await services.ack(path, delivery)
    acked_at = time.monotonic()
    receipt, read_at = await waiting
    timeline = {moment["what"]: moment["at_ms"] / 1000 for moment in receipt["timeline"]}  # Keeps the last ack.
    return {
        "gateway's checks": timeline["checked"],
        "time to 202": accepted_at - posted_at,
        "last ack to closed, in the timeline": timeline["closed"] - timeline["acked"],
        "last ack's request": acked_at - ack_sent_at,
        "last ack's response to that of /wait": read_at - acked_at,
        "post to the response of /wait": read_at - posted_at,
    }
