"""The cost per delivery with a million stored events, a fan-out of 1,000, 100 KiB payloads or TLS."""

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.traffic import PAYLOAD_BYTES, Traffic

DAYS = 28
CASES = {
    "plain": {},
    "history": {"stored": 1_000_000},
    "fan-out": {"events": 24, "endpoints": 1_000},
    "payload": {"events": 4_000, "payload_bytes": 102_400},
    "tls": {"tls": True},
}


async def measure(
    relay: Deployment,
    *,
    events: int = 24_000,
    endpoints: int = 1,
    payload_bytes: int = PAYLOAD_BYTES,
    stored: int = 0,
    tls: bool = False,
) -> Figures:
    receivers = Receivers(relay, tls=tls)
    await relay.start(dispatchers=0)
    for number in range(min(endpoints, relay.count(endpoints))):
        await relay.add_endpoint(receivers.url(), name=f"endpoint-{number}")
    if stored:
        for day in map(history.days_ago, range(DAYS, 0, -1)):
            await history.events(relay.sql, day, relay.count(stored // DAYS), with_attempts=True)
        await history.finish(relay.monitor)
    return await Traffic(relay, receivers, payload_bytes=payload_bytes).backlog(relay.count(events))
