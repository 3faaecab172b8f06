"""200 events per second, from the moment that a first `relay up` is ready.

Other scenarios measure a database that the benchmark has prepared. Here, the measured version creates its own.
"""

import time

from benchmarks.deployment import Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.traffic import LIGHT_RATE, Traffic, arrival_times, latencies

LATE_SECONDS = 0.05

_WAL_CREATION = """
select sum(writes)::float8, sum(write_time + fsync_time) from pg_stat_io
where object = 'wal' and context = 'init' and backend_type <> 'standalone backend'
"""


async def measure(relay: Deployment) -> Figures:
    receivers, started = Receivers(relay), time.monotonic()
    await relay.up()
    ready = time.monotonic()
    await relay.monitor.execute("alter system set track_wal_io_timing = on")
    await relay.monitor.execute("select pg_reload_conf()")
    await relay.add_endpoint(receivers.url())
    traffic = Traffic(relay, receivers)
    events = await traffic.load().open_loop(evenly(LIGHT_RATE, relay.seconds(20)))
    await traffic.settle(events)
    arrivals = receivers.arrivals()
    delays = [at - event.posted_at for event, at in zip(events, arrival_times(events, arrivals), strict=True)]
    segments, creation_ms = await relay.monitor.fetchrow(_WAL_CREATION)
    return latencies(events, arrivals) | {
        "worst arrival in the first second, ms": 1000 * max(delays[:LIGHT_RATE]),
        "worst arrival afterward, ms": 1000 * max(delays[LIGHT_RATE:], default=0),
        f"events later than {1000 * LATE_SECONDS:.0f} ms": sum(each > LATE_SECONDS for each in delays),
        "WAL segments created": segments,
        "time to fill them, ms": creation_ms,
        "start to ready, s": ready - started,
    }
