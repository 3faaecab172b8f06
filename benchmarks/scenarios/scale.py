"""Startup, memory and configuration changes with a million endpoints, or with 100,000 tenants that have keys."""

import time

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, memory_mib
from benchmarks.receivers import Receivers
from benchmarks.seed.customers import COMMIT_CREDENTIALS, add_customers
from benchmarks.traffic import LIGHT_RATE, Traffic

CASES = {"small": {}, "endpoints": {"customers": 1_000_000}, "keys": {"tenants": 100_000}}

_TENANTS_WITH_KEYS = """
with made as (
    insert into tenants (id, name, partition)
    select 'acct_k' || n, 'Tenant ' || n, n % 16 from generate_series(1, $1::integer) n returning id
)
insert into keys (id, tenant, name, scopes, secret_sha256)
select gen_random_uuid(), m.id, 'own', '{admin}', sha256(convert_to(m.id, 'UTF8')) from made m
"""


async def measure(relay: Deployment, *, customers: int = 1_000, tenants: int = 0) -> Figures:
    await relay.start(dispatchers=0)
    receivers = Receivers(relay)
    await add_customers(relay, relay.count(customers), receivers.url())
    await relay.stop("gateway")
    await relay.sql.execute(_TENANTS_WITH_KEYS, relay.count(tenants))
    await relay.sql.execute(COMMIT_CREDENTIALS)
    await relay.sql.execute("vacuum (analyze) tenants, keys")
    started = time.monotonic()
    await relay.start()
    figures = {"start to ready, s": time.monotonic() - started}
    await relay.call("GET", "/v1/endpoints")  # This waits until the gateway has loaded its APIs.
    traffic = Traffic(relay, receivers)
    await traffic.warm_up()
    figures |= await traffic.steady(LIGHT_RATE, relay.seconds(10))
    changes = {"endpoint": {"url": receivers.url(), "event_types": ["unused"]}, "key": {"scopes": ["read"]}}
    for kind, document in changes.items():
        started = time.monotonic()
        await relay.call("POST", f"/v1/{kind}s", {"name": "new", **document})
        (event,) = await traffic.load().closed_loop(events=1)
        figures[f"new {kind} to next 202, ms"] = 1000 * (event.accepted_at - started)
        await traffic.settle([event])
    return figures | {"memory, MiB": memory_mib(relay)}
