"""A customer's latency for transformed events while four others' scripts exceed their limits."""

from benchmarks.deployment import Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.seed.customers import ORGANIZATION, as_customer
from benchmarks.traffic import Traffic, latencies

RATE = 20
HARMLESS = "w.payload = {wrapped: w.payload}"
RUNAWAYS = ("for (;;) {}", "new ArrayBuffer(1e9)", "(function f() { f() })()", "/(a+)+$/.test('a'.repeat(60) + 'b')")


async def measure(relay: Deployment) -> Figures:
    await relay.start(dispatchers=1)
    receivers = Receivers(relay)
    await relay.call("PATCH", f"/v1/tenants/{ORGANIZATION}", {"kind": "organization"})
    for number, statements in enumerate((HARMLESS, *RUNAWAYS)):
        await relay.call("PUT", f"/v1/tenants/customer-{number}", {})
        script = {"code": f"function handler(w) {{ {statements}; return w }}", "enabled": True}
        await relay.add_endpoint(receivers.url(), tenant=f"customer-{number}", transformation=script)
    noise = Traffic(relay, receivers, headers=lambda number: as_customer(1 + number % len(RUNAWAYS)))
    quiet = Traffic(relay, receivers, headers=lambda _: as_customer(0))

    await noise.load().closed_loop(events=relay.count(1_000))
    accepted = await quiet.load().open_loop(list(evenly(RATE, relay.seconds(12))))
    await quiet.settle(accepted)
    failed = await relay.sql.fetchval("select count(*) from deliveries where dead_reason = 'transformation_failed'")
    return latencies(accepted, receivers.arrivals()) | {"failed scripts": failed}
