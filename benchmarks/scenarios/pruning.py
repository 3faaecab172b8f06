"""Prune an expired day of 50,000 or 500,000 events, of which one in 20 is pending.

Each pruning transaction is one statement, so PostgreSQL's statement statistics give their durations.
"""

import asyncio

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.seed import history

CASES = {"small": {"events": 50_000}, "large": {"events": 500_000}}
DEADLINE_SECONDS = 900

_REOPEN = """
with reopened as (
    update receipts set acked = 0, outcome = null, closed_at = null
    where id in (select receipt_id from journal where number % 20 = 0) returning id
)
update deliveries set status = 'pending', acked_at = null where receipt_id in (select id from reopened)
"""
_IS_DONE = "select look_again_at > day + 1 from old_days"
_MILLISECONDS = """
select sum(total_exec_time), max(max_exec_time) from bench.pg_stat_statements
where toplevel and query ~ 'from (advance_pruning|prune_journal_day)'
"""


async def measure(relay: Deployment, *, events: int) -> Figures:
    events, day = relay.count(events), history.days_ago(40)
    relay.env.settings["RELAY_RETAIN_ATTEMPTS_DAYS"] = "3650"
    await relay.start(dispatchers=0)
    endpoint = await relay.add_endpoint(Receivers(relay).url())
    await relay.call("POST", f"/v1/endpoints/{endpoint}/pause")
    await history.events(relay.sql, day, events)
    await relay.sql.execute(_REOPEN, timeout=history.TIMEOUT_SECONDS)
    await history.finish(relay.monitor)

    meter = await Meter.start(relay)
    relay.start_dispatcher(1)
    async with asyncio.timeout(DEADLINE_SECONDS):
        while not await relay.monitor.fetchval(_IS_DONE):  # noqa: ASYNC110 - polls the server
            await asyncio.sleep(0.5)
    used = await meter.per(events, "event")
    left = await relay.monitor.fetchval("select count(*) from journal where day = $1", day)
    if left != events // 20:
        raise RuntimeError(f"{left} events are left, but {events // 20} are pending")
    total, longest = await relay.monitor.fetchrow(_MILLISECONDS)
    return {
        "pruning time per event, µs": 1000 * total / events,
        "longest transaction, ms": longest,
        "WAL bytes per event": used["WAL bytes per event"],
    }
