"""10 events per second for one endpoint, after 90,000 simulated events under an old snapshot.

The simulation stores the events, and rewrites the two rows that each of them updates. `horizon` covers the queue's
dead rows.
"""

from benchmarks.deployment import Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.seed.customers import move_endpoints
from benchmarks.seed.row_versions import age_endpoint_states, age_journal_heads
from benchmarks.traffic import Traffic

EVENTS, RATE = 90_000, 10
STATEMENTS = {"recorder": r"record_(successes|attempts)\(", "append": r"update journal_heads|append_(event_)?batch\("}

_BUFFERS = "select sum(shared_blks_hit + shared_blks_read)::bigint from bench.pg_stat_statements where query ~ $1"


async def seed(relay: Deployment) -> None:
    await relay.start(dispatchers=0)
    await relay.add_endpoint(Receivers(relay).url())
    await history.events(relay.sql, history.days_ago(1), relay.count(EVENTS))
    await history.finish(relay.monitor)


async def measure(relay: Deployment) -> Figures:
    receivers = Receivers(relay)
    await relay.migrate(relay.version)
    await move_endpoints(relay, receivers.url())
    await relay.hold_transaction("select 1")
    await age_endpoint_states(relay.sql, relay.count(EVENTS))
    await age_journal_heads(relay.sql, relay.count(EVENTS))
    await relay.start()
    traffic = Traffic(relay, receivers)
    await traffic.settle(await traffic.load().open_loop(evenly(RATE, relay.seconds(3))))
    await relay.monitor.execute("select bench.pg_stat_statements_reset()")
    events = await traffic.load().open_loop(evenly(RATE, relay.seconds(10)))
    await traffic.settle(events)
    figures = {}
    for name, pattern in STATEMENTS.items():
        if not (buffers := await relay.monitor.fetchval(_BUFFERS, pattern)):
            raise RuntimeError(f"no statement of the {name} matches {pattern}")
        figures[f"{name}: buffers per event"] = buffers / len(events)
    return figures
