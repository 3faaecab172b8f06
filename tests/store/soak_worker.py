"""A worker process for the soak test, which either appends events or claims and records deliveries.

Run it as `python -m tests.store.soak_worker ROLE DSN SECONDS`. It prints the number of events appended or attempts
recorded.
"""

import random
import sys
import time

import uvloop

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.store.db.database import CommitMode, Database
from relay.store.journal.append import AppendResult
from relay.store.maintenance.health import HealthStore
from tests.store.harness import Harness, attempt, event, idempotency_key

TENANTS = {"acct_default": 6, "acct_b": 0, "acct_c": 15}
SHARED_KEYS = 500
MAX_BACKLOG = 5_000
"""Appenders pause above this backlog, so that the final drain stays short."""


async def append(harness: Harness, seconds: float) -> int:
    """Append groups for all tenants with fan-outs from 0 to 5. Some keys are shared by all appenders."""
    snapshot = await harness.endpoints.snapshot()
    rules = snapshot.rules.rules
    endpoints = {tenant: [rule.endpoint_id for rule in rules if rule.tenant == tenant] for tenant in TENANTS}
    health = HealthStore(harness.database)
    ends_at, appended = time.monotonic() + seconds, 0
    while time.monotonic() < ends_at:
        if await health.backlog() > MAX_BACKLOG:
            continue
        shared = [idempotency_key(f"shared-{number}") for number in random.sample(range(SHARED_KEYS), 5)]
        keys = [*shared, *[None] * 20]
        random.shuffle(keys)
        tenants = [random.choice(list(TENANTS)) for _ in keys]
        group = [
            event(
                to=random.sample(endpoints[tenant], random.randrange(6)),
                key=key,
                tenant=tenant,
                partition=TENANTS[tenant],
            )
            for key, tenant in zip(keys, tenants, strict=True)
        ]
        results = await harness.journal.append(snapshot.versions, group)
        appended += sum(each.result is AppendResult.APPENDED for each in results)
    return appended


async def deliver(harness: Harness, claims: Database, seconds: float) -> int:
    """Claim and record shuffled batches: mostly acks, with some retries, releases and expired leases.

    After the time is up, continue until the backlog is empty.
    """
    health = HealthStore(harness.database)
    ends_at, recorded = time.monotonic() + seconds, 0
    claiming = Harness.for_database(claims)
    while True:
        time_is_up = time.monotonic() >= ends_at
        if time_is_up and not await health.backlog():
            return recorded
        let_expire = not time_is_up and random.random() < 0.05
        claim = await claiming.claim(batch=random.choice((10, 100)), lease=-1.0 if let_expire else 60.0)
        if let_expire:
            await harness.queue.reap(batch=1_000)
        batch = list(claim.deliveries)
        random.shuffle(batch)
        cut = 0 if time_is_up else len(batch) // 10
        released = [(each.id, each.lease_token) for each in batch[:cut]]
        retried = [attempt(each, DeliveryTransition.RETRY) for each in batch[cut : 2 * cut]]
        acked = [attempt(each) for each in batch[2 * cut :]]
        await harness.queue.release(released)
        await harness.record(*retried, *acked)
        recorded += len(retried) + len(acked)


async def main(role: str, dsn: str, seconds: float) -> None:
    database = await Database.connect(dsn, name=f"soak-{role}", size=2)
    claims = await Database.connect(dsn, name=f"soak-{role}", size=1, commits=CommitMode.LAZY)
    harness = Harness.for_database(database)
    count = await (append(harness, seconds) if role == "append" else deliver(harness, claims, seconds))
    await claims.close()
    await database.close()
    print(count, flush=True)  # noqa: T201 - the test reads this


if __name__ == "__main__":
    uvloop.run(main(sys.argv[1], sys.argv[2], float(sys.argv[3])))
