"""Preview a filter and a schema with 100,000 and a million stored events, and ingest beside constant previews.

An organization and its 19 customers have equal shares of the events. A preview that misses the harm fails the run.
"""

import asyncio
import json
from collections import Counter
from collections.abc import Awaitable, Callable
from functools import partial

from benchmarks.deployment import Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.seed import history
from benchmarks.seed.customers import add_customers
from benchmarks.traffic import Traffic, ingest_latencies

CASES = {"100k": {"stored": 100_000}, "million": {"stored": 1_000_000}}
CUSTOMERS, PREVIEWS, RATE = 19, 5, 100
PAYLOAD = json.dumps({"amount": 1, "note": "x" * 200}).encode()

Preview = Callable[[], Awaitable[int]]


async def seed(relay: Deployment, *, stored: int) -> None:
    await relay.start(dispatchers=0)
    await add_customers(relay, CUSTOMERS, Receivers(relay).url())
    await history.events(relay.sql, history.days_ago(1), max(relay.count(stored), CUSTOMERS + 1), payload=PAYLOAD)
    await history.finish(relay.monitor)


async def measure(relay: Deployment, **_: int) -> Figures:
    await relay.migrate(relay.version)
    await relay.start(dispatchers=0)
    (endpoint,) = (await relay.call("GET", "/v1/endpoints"))["data"]
    typo = {"filter": {"data": {"amuont": 1}}}
    previews = {
        "filter": partial(_preview, relay, f"endpoints/{endpoint['id']}", typo, "removed"),
        "schema": partial(_preview, relay, "schemas/invoice.paid/v1", {"required": ["total"]}, "rejected"),
    }
    figures: Figures = {}
    for name, preview in previews.items():
        await preview()
        meter = await Meter.start(relay)
        figures[f"{name}: fewest events checked"] = min([await preview() for _number in range(PREVIEWS)])
        costs = await meter.per(PREVIEWS, "preview")
        figures |= {f"{name}: {figure}": value for figure, value in costs.items() if "bytes" not in figure}
    traffic = Traffic(relay, Receivers(relay))
    await traffic.load().closed_loop(events=relay.count(RATE))
    for name, beside in (("ingest alone", []), ("ingest beside previews", 2 * [*previews.values()])):
        figures |= {f"{name}: {figure}": value for figure, value in (await _ingest(relay, traffic, beside)).items()}
    return figures


async def _preview(relay: Deployment, resource: str, change: object, harm: str) -> int:
    """Return the number of events checked."""
    impact = (await relay.call("POST", f"/v1/{resource}/preview", change))["impact"]
    if not impact["checked"] or impact[harm] != impact["checked"]:
        raise RuntimeError(f"the preview of {resource} missed the harm: {impact}")
    return impact["checked"]


async def _ingest(relay: Deployment, traffic: Traffic, previews: list[Preview]) -> Figures:
    """Post at a fixed rate, while one client for each of the previews repeats it without a pause."""
    ended = Counter[str]()

    async def repeat(preview: Preview) -> None:
        while not posting.done():
            try:
                await preview()
                ended["finished"] += 1
            except RuntimeError as error:
                if "failed with 429" not in str(error):  # A busy gateway refuses previews by design.
                    raise
                ended["refused"] += 1

    async with asyncio.TaskGroup() as group:
        posting = group.create_task(traffic.load().open_loop(evenly(RATE, relay.seconds(5))))
        for preview in previews:
            group.create_task(repeat(preview))
    return ingest_latencies(posting.result()) | {f"previews {each}": ended[each] for each in ("finished", "refused")}
