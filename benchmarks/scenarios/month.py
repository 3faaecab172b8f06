"""Compare everyday work on a month of a million events and of ten million. It needs 50 GB of disk space.

The events belong to 1,000 uneven customers, and include dead letters and waiting deliveries. One round is enough.
"""

import asyncio
import json
import time
from collections.abc import Awaitable, Callable, Mapping
from datetime import date
from functools import partial
from urllib.parse import urlencode

from benchmarks.commands import run_command
from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, Meter, memory_mib
from benchmarks.pages import get_page, sign_in
from benchmarks.progress import progress
from benchmarks.receivers import Receivers
from benchmarks.search_index import wait_for_index
from benchmarks.seed import activity, history, month, orders
from benchmarks.seed.customers import ORGANIZATION, add_customers, as_customer, move_endpoints
from benchmarks.traffic import Traffic, arrival_times
from relay.app.wiring.notices import notice_stores
from relay.app.wiring.runtime import system_runtime
from relay.extras.notices.notifier import Notifier
from relay.operations.doctor.findings import NO_RESPONSE, NOT_CHECKED
from relay.store.db.errors import TIMED_OUT, UNAVAILABLE
from relay.store.disk.forecast import DiskForecast
from relay.store.maintenance.retention import DEFAULT_RETENTION

CASES = {"million": {"stored": 1_000_000}, "ten-million": {"stored": 10_000_000}}
CUSTOMERS, NEW_EVENTS, IDLE_SECONDS = 1_000, 10_000, 60
CACHE_SECONDS = 6
"""How long the gateway may reuse a part of a page."""
PROBE_SECONDS = 2
PRUNING_DEADLINE_SECONDS = 3_600

_UNFINISHED_PHRASES = (NO_RESPONSE, NOT_CHECKED, TIMED_OUT, UNAVAILABLE)
"""The doctor's words for a check that did not finish. A statement timeout counts as an unavailable database."""

# A day that keeps no event loses its partition, and its row in `old_days`.
_HAS_REACHED = """
select to_regclass('journal_' || to_char($1::date, 'YYYYMMDD')) is null
       or exists (select from old_days where day = $1 and (phase is null or not $2::boolean))
"""
_LONGEST_STEP = "select max(max_exec_time) from bench.pg_stat_statements where query ~ 'from advance_pruning'"


async def seed(relay: Deployment, *, stored: int) -> None:
    await relay.start(dispatchers=0)
    await add_customers(relay, relay.count(CUSTOMERS), Receivers(relay).url())
    await relay.stop("gateway")
    async with history.bulk_loading(relay.monitor):
        await month.fill(relay, relay.count(stored))
        await activity.add_rollups(relay.sql)
        await history.finish(relay.monitor)


async def measure(relay: Deployment, *, stored: int) -> Figures:
    receivers = Receivers(relay)
    await move_endpoints(relay, receivers.url())
    await relay.migrate(relay.version)
    active = [number for number in range(1, relay.count(CUSTOMERS) + 1) if number % month.ONE_PAUSED_IN]
    traffic = Traffic(relay, receivers, headers=lambda number: as_customer(active[number % len(active)]))
    phases = (
        partial(_start, relay, relay.count(stored)),
        partial(_interact, relay, receivers),
        partial(_publish_and_idle, relay, traffic),
        partial(_prune, relay, traffic, receivers),
        partial(_back_up_and_restore, relay, traffic, receivers),
    )
    figures = {}
    for phase in phases:
        measured = await phase()
        progress(str(measured))  # A later failure should not cost these.
        figures |= measured
    return figures


async def _start(relay: Deployment, stored: int) -> Figures:
    events = await relay.monitor.fetchval("select count(*) from receipts")
    if events < stored - month.DAYS:
        raise RuntimeError(f"the seeded database has only {events:,} of {stored:,} events")
    size = await relay.monitor.fetchval("select pg_database_size(current_database())")
    meter = await Meter.start(relay)
    await relay.start()
    costs = await _costs("start", meter)
    await wait_for_index(relay)
    return {"stored events": events, "database, GB": size / 1e9} | costs


async def _costs(name: str, meter: Meter) -> Figures:
    used = await meter.per(1, "run")
    return {f"{name}: buffers": used["buffers per run"], f"{name}: CPU, ms": used["CPU per run, µs"] / 1000}


async def _interact(relay: Deployment, receivers: Receivers) -> Figures:
    """Measure each operation's second run. The dispatcher is stopped, so that its statements do not count."""
    operations = await _operations(relay)
    for operation in operations.values():
        await operation()
    await relay.stop("dispatcher")
    await asyncio.sleep(relay.seconds(CACHE_SECONDS))
    figures = {}
    for name, operation in operations.items():
        meter = await Meter.start(relay)
        await operation()
        figures |= await _costs(name, meter)
    figures |= await _search_for_nothing(relay)
    return figures | await _check_for_notices(relay, receivers)


async def _operations(relay: Deployment) -> Mapping[str, Callable[[], Awaitable[object]]]:
    key = await relay.call("POST", "/v1/keys", {"name": "organization", "scopes": ["admin"], "tenant": ORGANIZATION})
    console = partial(get_page, relay, session=await sign_in(relay, key["secret"]))
    token = (await relay.call("POST", f"/v1/tenants/{activity.BUSY_CUSTOMER}/portal-sessions", {}))["token"]
    portal = partial(get_page, relay, session={"Authorization": f"Bearer {token}"})
    receipt = await _find_order(relay)
    return {
        "overview": partial(console, "/console/"),
        "Events page": partial(console, "/console/events"),
        "portal": partial(portal, f"/portal/{ORGANIZATION}/"),
        "portal's deliveries": partial(portal, f"/portal/{ORGANIZATION}/deliveries"),
        "receipt": partial(relay.call, "GET", f"/v1/receipts/{receipt}", tenant=activity.BUSY_CUSTOMER),
        "search for an order ID": partial(_find_order, relay),
        "doctor": partial(_run_doctor, relay),
    }


async def _run_doctor(relay: Deployment) -> None:
    """Require every check to finish in time. Some fail all the same, because the dispatcher is stopped."""
    run = await run_command(relay, "doctor", "--json", statuses=(0, 1), RELAY_URL=relay.url, RELAY_API_KEY=relay.key)
    for finding in json.loads(run.output)["checks"]:
        if any(phrase in finding["text"] for phrase in _UNFINISHED_PHRASES):
            raise RuntimeError(f"the doctor did not finish {finding['check']}: {finding['text']}")


async def _search(relay: Deployment, text: str, **cursor: str) -> dict:
    query = {"tenant": "*", "search": text, **cursor}
    return await relay.call("GET", f"/v1/receipts?{urlencode(query)}")


async def _find_order(relay: Deployment) -> str:
    """Search all customers' events for the planted order, and return its receipt ID."""
    page = await _search(relay, orders.ORDER_ID)
    while not page["data"]:
        if page["next_cursor"] is None:
            raise RuntimeError("the search missed the planted order")
        page = await _search(relay, orders.ORDER_ID, cursor=page["next_cursor"])
    return page["data"][0]["receipt_id"]


async def _search_for_nothing(relay: Deployment) -> Figures:
    """Measure the first page, which ends at a time limit."""
    meter = await Meter.start(relay)
    page = await _search(relay, "ord_nowhere")
    if page["data"]:
        raise RuntimeError("a search for a missing word found an event")
    return await _costs("search that finds nothing", meter)


async def _check_for_notices(relay: Deployment, receivers: Receivers) -> Figures:
    """Subscribe the organization and its busiest customer, and run the working tree's notifier in this process."""
    for tenant in (ORGANIZATION, activity.BUSY_CUSTOMER):
        await relay.add_endpoint(receivers.url(tracked=False), tenant=tenant, event_types=["relay.notice"])
    async with relay.env.database(size=2) as database:
        runtime = system_runtime()
        stores = notice_stores(database, DiskForecast(database, DEFAULT_RETENTION, runtime))
        notifier = Notifier(stores, None, runtime, lambda _: None)
        await notifier.step()
        meter = await Meter.start(relay)
        await notifier.step()
        return {"pass for notices: buffers": (await meter.per(1, "pass"))["buffers per pass"]}


async def _publish_and_idle(relay: Deployment, traffic: Traffic) -> Figures:
    relay.start_dispatcher()
    await relay.wait_until_ready()
    await traffic.settle(await traffic.load().closed_loop(events=relay.count(CUSTOMERS)))
    await asyncio.sleep(relay.seconds(10))
    meter = await Meter.start(relay)
    await asyncio.sleep(relay.seconds(IDLE_SECONDS))
    idle = await meter.per_second()

    meter = await Meter.start(relay)
    events = await traffic.load().closed_loop(events=relay.count(NEW_EVENTS))
    await traffic.settle(events)
    delivered = await meter.per(len(events), "event")
    return {
        "idle: buffers per second": idle["buffers per second"],
        "idle: CPU per second, µs": idle["CPU per second, µs"],
        "publish and deliver: buffers per event": delivered["buffers per event"],
        "publish and deliver: CPU per event, µs": delivered["CPU per event, µs"],
        "memory, MiB": memory_mib(relay),
    }


async def _worst_arrival(traffic: Traffic, receivers: Receivers, work: asyncio.Task) -> float:
    """Post single events until the task ends, and return the longest time from post to arrival in milliseconds."""
    worst = 0.0
    while not work.done():
        events = await traffic.load().closed_loop(events=1)
        await traffic.settle(events)
        worst = max(worst, arrival_times(events, receivers.arrivals())[0] - events[0].posted_at)
        await asyncio.wait([work], timeout=PROBE_SECONDS)
    return 1000 * worst


async def _prune(relay: Deployment, traffic: Traffic, receivers: Receivers) -> Figures:
    """Shorten the retention period, so that the oldest day expires."""
    day = await relay.monitor.fetchval("select min(day) from journal")
    count_events = partial(relay.monitor.fetchval, "select count(*) from journal where day = $1", day)
    before = await count_events()
    await relay.stop("dispatcher")
    relay.env.settings["RELAY_RETAIN_DELIVERED_DAYS"] = str((history.days_ago(1) - day).days)
    relay.start_dispatcher()
    # Measuring from the first step leaves out the dispatcher's start.
    await _wait_for_pruning(relay, day, to_end=False)
    meter, remaining = await Meter.start(relay), await count_events()
    pruning = asyncio.create_task(_wait_for_pruning(relay, day, to_end=True))
    worst = await _worst_arrival(traffic, receivers, pruning)
    await pruning
    used = await meter.per(max(remaining, 1), "event")
    if await count_events() >= before:
        raise RuntimeError("pruning deleted nothing")
    return {
        "prune a day: CPU per event, µs": used["CPU per event, µs"],
        "prune a day: buffers per event": used["buffers per event"],
        "prune a day: longest transaction, ms": await relay.monitor.fetchval(_LONGEST_STEP),
        "prune a day: worst arrival, ms": worst,
    }


async def _wait_for_pruning(relay: Deployment, day: date, *, to_end: bool) -> None:
    """Wait for the first or the last step of pruning a day."""
    async with asyncio.timeout(PRUNING_DEADLINE_SECONDS):
        while not await relay.monitor.fetchval(_HAS_REACHED, day, to_end):  # noqa: ASYNC110 - polls the server
            await asyncio.sleep(0.25)


async def _back_up_and_restore(relay: Deployment, traffic: Traffic, receivers: Receivers) -> Figures:
    dump = relay.env.directory / "relay.dump"
    events = await relay.monitor.fetchval("select count(*) from receipts")
    backup = asyncio.create_task(_bulk_costs(relay, "backup", str(dump), events))
    worst = await _worst_arrival(traffic, receivers, backup)
    figures = await backup | {"backup: worst arrival, ms": worst, "backup: file, GB": dump.stat().st_size / 1e9}
    progress(str(figures))

    await relay.stop("dispatcher")
    await relay.stop("gateway")
    # Restoring into the same database saves the space of a second one.
    schema = await relay.sql.fetchval("select current_schema()")
    role = await relay.sql.fetchval("select current_user")
    await relay.monitor.execute(f"drop schema {schema} cascade; create schema {schema} authorization {role}")
    figures |= await _bulk_costs(relay, "restore", str(dump), events)
    if (restored := await relay.sql.fetchval("select count(*) from receipts")) < events:
        raise RuntimeError(f"only {restored:,} of {events:,} events were restored")
    return figures


async def _bulk_costs(relay: Deployment, command: str, file: str, events: int) -> Figures:
    postgres_before, started = relay.env.postgres_seconds(), time.monotonic()
    used = await run_command(relay, "admin", command, file)
    cpu_seconds = used.cpu_seconds + relay.env.postgres_seconds() - postgres_before
    return {
        f"{command}: CPU per event, µs": cpu_seconds * 1e6 / events,
        f"{command}: time, s": time.monotonic() - started,
        f"{command}: peak memory, MiB": used.peak_mib,
    }
