"""The cost of ten live console pages at one event per second, with a million stored deliveries."""

import asyncio
import itertools
import re
from html import unescape

from benchmarks.deployment import Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures, Meter
from benchmarks.pages import get_page, sign_in
from benchmarks.receivers import Receivers
from benchmarks.seed import activity
from benchmarks.traffic import Traffic

CASES = {"closed": {"pages": 0}, "open": {"pages": 10}}


async def measure(relay: Deployment, *, pages: int) -> Figures:
    await relay.start()
    receivers = Receivers(relay)
    await activity.fill(relay, receivers)
    await relay.add_endpoint(receivers.refusing_url, name="down", event_types=["stuck"])
    receipt = (await relay.call("POST", "/v1/events", {"type": "stuck"}))["receipt_id"]
    streams = []
    for url in itertools.islice(itertools.cycle(("", "tail", f"receipts/{receipt}")), pages):
        session = await sign_in(relay, relay.key)
        (stream,) = re.findall('data-stream="([^"]+)"', await get_page(relay, f"/console/{url}", session))
        streams.append(asyncio.create_task(get_page(relay, unescape(stream), session)))
        relay.stack.callback(streams[-1].cancel)
    await asyncio.sleep(relay.seconds(3))
    meter, seconds = await Meter.start(relay), relay.seconds(30)
    await asyncio.gather(Traffic(relay, receivers).load().open_loop(evenly(1, seconds)), asyncio.sleep(seconds))
    if ended := [stream.result() for stream in streams if stream.done()]:
        raise RuntimeError(f"{len(ended)} of {pages} live pages stopped updating")
    return await meter.per_second()
