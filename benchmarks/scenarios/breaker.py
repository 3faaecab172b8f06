"""The worst delay of good events among bad ones, with default settings.

Each pattern runs at three customers' endpoints at once. They respond to bad events with a 500, close the connection, or
hang until the request times out after 15 s. The organization's own endpoint gets the steady stream with 500s.
"""

import asyncio
import contextlib
import json
import re
import time
from collections.abc import Sequence
from dataclasses import dataclass, field

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.seed.customers import ORGANIZATION
from relay.extras.loadtest.sink_server import FAILED, RESPONSE

Step = tuple[float, Sequence[str]]
"""A pause in seconds, and the event types of the batch that follows it."""

BAD, GOOD = ["bad"], ["good"]
PATTERNS: dict[str, list[Step]] = {
    "after 7": [(0, BAD * 7), (2, GOOD)],
    "after 45": [(0, BAD * 45), (2, GOOD)],
    "before 200": [(0, BAD * 7), (35, GOOD + BAD * 200)],
    "amid 1 a second": [(1, BAD)] * 15 + [(1, GOOD)] + [(1, BAD)] * 8,
    "amid 2 a second": [(0.5, BAD)] * 30 + [(0.5, GOOD)] + [(0.5, BAD)] * 30,
    "10 behind 100": [(0, BAD * 100)] + [(0.5, GOOD)] * 10,
    "steady stream": ([(1, BAD)] * 14 + [(1, GOOD)]) * 4 + [(1, BAD)] * 20,
    "behind 2,000": [(0, BAD * 500)] * 4 + [(0, GOOD), (20, GOOD), (20, GOOD)],
}
FAILURES = ("500", "close", "hang")
MAX_WAIT_SECONDS = 40.0
"""How long to wait after the last event. A good event that has not arrived by then counts with its wait so far."""

_LENGTH = re.compile(rb"content-length: *(\d+)", re.IGNORECASE)


@dataclass(slots=True)
class Receiver:
    """A receiver that fails bad events in one way. It records when good ones are posted and when they arrive."""

    failure: str
    posted: list[float] = field(default_factory=list)
    arrived: dict[int, float] = field(default_factory=dict)
    _has_arrival: asyncio.Event = field(default_factory=asyncio.Event)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # The connection ends when the dispatcher closes it.
        with contextlib.closing(writer), contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
            while length := _LENGTH.search(await reader.readuntil(b"\r\n\r\n")):
                payload = json.loads(await reader.readexactly(int(length[1])))
                if "good" in payload:
                    self.arrived.setdefault(payload["good"], time.monotonic())
                    self._has_arrival.set()
                    writer.write(RESPONSE)
                elif self.failure == "500":
                    writer.write(FAILED)
                elif self.failure == "close":
                    return

    async def wait_for_posted(self) -> None:
        while len(self.arrived) < len(self.posted):
            self._has_arrival.clear()
            await self._has_arrival.wait()

    def worst_delay(self) -> float:
        return max(self.arrived.get(number, time.monotonic()) - at for number, at in enumerate(self.posted))


async def measure(relay: Deployment) -> Figures:
    await relay.start(dispatchers=1)
    await relay.call("PATCH", f"/v1/tenants/{ORGANIZATION}", {"kind": "organization"})
    cases = {"500, steady stream, organization": (ORGANIZATION, Receiver("500"), PATTERNS["steady stream"])}
    for failure in FAILURES:
        for pattern, steps in PATTERNS.items():
            customer = await relay.call("POST", "/v1/tenants", {"name": f"{failure} {pattern}"}, tenant=ORGANIZATION)
            cases[f"{failure}, {pattern}"] = customer["id"], Receiver(failure), steps
    for tenant, receiver, _ in cases.values():
        server = await asyncio.start_server(receiver.serve, "127.0.0.1")
        relay.stack.callback(server.close)
        url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/"
        await relay.call("POST", "/v1/endpoints", {"url": url}, tenant=tenant)

    await asyncio.gather(*(_post(relay, *case) for case in cases.values()))
    receivers = [receiver for _, receiver, _ in cases.values()]
    with contextlib.suppress(TimeoutError):  # The figures count the missing events.
        await asyncio.wait_for(asyncio.gather(*(each.wait_for_posted() for each in receivers)), MAX_WAIT_SECONDS)
    missing = sum(len(each.posted) - len(each.arrived) for each in receivers)
    figures = {f"{name}, s": receiver.worst_delay() for name, (_, receiver, _) in cases.items()}
    return figures | {"good events that did not arrive": missing}


async def _post(relay: Deployment, tenant: str, receiver: Receiver, steps: Sequence[Step]) -> None:
    due = time.monotonic()
    for pause, types in steps:
        due += pause * relay.scale
        await asyncio.sleep(due - time.monotonic())
        events = [{"type": each, "payload": {each: len(receiver.posted)}} for each in types]
        if "good" in types:
            receiver.posted.append(time.monotonic())
        await relay.call("POST", "/v1/events/batch", events, tenant=tenant)
