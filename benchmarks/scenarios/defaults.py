"""Plain `relay up` with 1,000 customers and bursty traffic, beside search indexing, a notice and a backup.

Apart from its ports and directory, Relay gets two settings: RELAY_ALLOW_PRIVATE_ENDPOINTS for the loopback receivers,
and RELAY_BACKUP_DIR. Endpoints keep their default limits. `--scale` does not apply, because Relay's own timers decide
how long a round must last.
"""

import asyncio
import os
import random
import time
from pathlib import Path

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import HANG_SECONDS, Receivers
from benchmarks.seed.customers import ORGANIZATION, as_customer
from benchmarks.traffic import Traffic, latencies

CUSTOMERS = range(1, 1_001)
SECONDS = 150
STEADY_RATE = 20
BURSTS, BURST_SIZES = 30, (10, 150)
BACKUP_DUE_SECONDS = 60
"""When the daily backup becomes due. Relay checks once a minute."""


def kind(customer: int) -> str:
    """Make 5% of the receivers slow, and 5% down. Each group has about 5% of the steady traffic."""
    if customer % 20 == 7:
        return "refusing" if customer % 40 == 7 else "hanging"
    return "slow" if customer % 20 == 6 else "healthy"


def schedule() -> list[tuple[float, int]]:
    """Return the time and customer of each event. Customers follow Zipf's law, and a burst lasts one second."""
    rng, weights = random.Random(0), [1 / number for number in CUSTOMERS]
    events = [(rng.uniform(0, SECONDS), each) for each in rng.choices(CUSTOMERS, weights, k=STEADY_RATE * SECONDS)]
    for customer in rng.choices(CUSTOMERS, weights, k=BURSTS):
        start = rng.uniform(0, SECONDS - 1)
        events += [(start + rng.random(), customer) for _ in range(rng.randint(*BURST_SIZES))]
    return sorted(events)


async def _add_organization(relay: Deployment, notices: Receivers) -> None:
    """Create an organization whose own endpoint is down, because a customer's failure takes an hour to be reported."""
    await relay.call("PATCH", f"/v1/tenants/{ORGANIZATION}", {"kind": "organization"})
    # An operator's key would create top-level tenants.
    relay.key = (await relay.call("POST", "/v1/keys", {"name": "organization", "scopes": ["admin"]}))["secret"]
    await relay.call("POST", "/v1/endpoints", {"url": notices.url(), "event_types": ["relay.notice"]})
    await relay.call("POST", "/v1/endpoints", {"url": notices.refusing_url, "event_types": ["report.ready"]})


async def _add_customer(relay: Deployment, receivers: Receivers, customer: int) -> None:
    url = {
        "healthy": receivers.url(customer - 1, delay=0.05, jitter=0.25),
        "slow": receivers.url(customer - 1, delay=2, jitter=3, tracked=False),
        "hanging": receivers.url(customer - 1, delay=HANG_SECONDS, tracked=False),
        "refusing": receivers.refusing_url,
    }[kind(customer)]
    (uid,) = as_customer(customer).values()
    await relay.call("POST", "/v1/tenants", {"name": f"Customer {customer}", "uid": uid})
    await relay.call("POST", "/v1/endpoints", {"url": url}, tenant=uid)


async def _make_backup_due(directory: Path) -> set[Path]:
    """Date the backup that Relay wrote at its start a day back, and return the existing backups."""
    await asyncio.sleep(BACKUP_DUE_SECONDS)
    existing, yesterday = _backups(directory), time.time() - 25 * 3600
    for file in existing:
        os.utime(file, (yesterday, yesterday))
    return existing


def _backups(directory: Path) -> set[Path]:
    return set(directory.glob("relay-*.dump"))


async def measure(relay: Deployment) -> Figures:
    receivers, notices = Receivers(relay, ports=len(CUSTOMERS)), Receivers(relay)
    backups = relay.env.directory / "backups"
    await relay.up_for_meter(RELAY_BACKUP_DIR=str(backups))
    await _add_organization(relay, notices)
    for first in range(0, len(CUSTOMERS), 10):
        await asyncio.gather(*(_add_customer(relay, receivers, each) for each in CUSTOMERS[first : first + 10]))
    await relay.call("POST", "/v1/events", {"type": "report.ready"})  # Its failure is reported in two minutes.

    times, customers = zip(*schedule(), strict=True)
    traffic = Traffic(relay, receivers, headers=lambda number: as_customer(customers[number]))
    old_notices, meter = notices.counts().arrived, await Meter.start(relay)
    events, old_backups = await asyncio.gather(traffic.load().open_loop(times), _make_backup_due(backups))
    healthy = [event for event in events if kind(customers[event.index]) == "healthy"]
    await traffic.settle(healthy)
    background = {
        "search blocks indexed": await relay.monitor.fetchval("select count(entries) from search_blocks"),
        "notices delivered": notices.counts().arrived - old_notices,
        "backups written": len(_backups(backups) - old_backups),
    }
    costs = await meter.per(len(events), "event")
    if missing := [name for name, count in background.items() if not count]:
        raise RuntimeError(f"the round ended with no {' and no '.join(missing)}")
    return costs | latencies(healthy, receivers.arrivals()) | background | {"events": len(events)}
