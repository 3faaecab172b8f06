"""Read the console's stream of live updates."""

import asyncio
import re
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from html import unescape
from typing import NamedTuple

from starlette.types import Message

from tests.extras.console.harness import HOST, ConsoleHarness, Page
from tests.gateway.api.harness import DEADLINE

_LIVE = re.compile(r'data-stream="([^"]*)"')
_RECEIPT = re.compile(r'data-receipt="(rcp_[0-9a-f]{32})"')


class StreamEvent(NamedTuple):
    """One server-sent event."""

    name: str
    data: str

    @property
    def receipts(self) -> list[str]:
        """The receipt IDs in the event, in order."""
        return _RECEIPT.findall(self.data)


class Stream:
    """The client side of an event stream."""

    def __init__(self) -> None:
        self.messages: asyncio.Queue[Message] = asyncio.Queue()
        self._received: list[StreamEvent] = []

    async def next(self, name: str = "results") -> StreamEvent:
        """Return the next event with this name, skipping any others."""
        async with asyncio.timeout(DEADLINE):
            while True:
                while self._received:
                    event = self._received.pop(0)
                    if event.name == name:
                        return event
                message = await self.messages.get()
                self._received += _parse_events(message.get("body", b"").decode())

    async def until(self, is_wanted: Callable[[StreamEvent], object]) -> StreamEvent:
        async with asyncio.timeout(DEADLINE):
            while not is_wanted(event := await self.next()):
                pass
        return event


def _parse_events(text: str) -> list[StreamEvent]:
    found = []
    for block in text.split("\n\n"):
        fields = [line.partition(": ")[::2] for line in block.split("\n") if line.partition(": ")[1]]
        by_name = dict(fields)
        if "event" in by_name:
            data = "\n".join(value for name, value in fields if name == "data")
            found.append(StreamEvent(by_name["event"], data))
    return found


@asynccontextmanager
async def open_stream(harness: ConsoleHarness, url: str, *, cookie: str = "") -> AsyncIterator[Stream]:
    """Open the event stream at `url` for the duration of the block."""
    stream = Stream()
    headers = [("host", HOST), ("accept", "text/event-stream")]
    path, _, query = url.partition("?")
    scope = {
        "type": "http",
        "http_version": "1.1",
        "method": "GET",
        "scheme": "http",
        "path": path,
        "raw_path": path.encode(),
        "query_string": query.encode(),
        "root_path": "",
        "headers": [(name.encode(), value.encode()) for name, value in [*headers, ("cookie", cookie)]],
        "client": ("127.0.0.1", 50_000),
        "server": ("127.0.0.1", 8080),
    }
    disconnected = asyncio.Event()

    async def receive() -> Message:
        await disconnected.wait()
        return {"type": "http.disconnect"}

    async def serve() -> None:
        await harness.app(scope, receive, stream.messages.put)

    serving = asyncio.create_task(serve())
    try:
        start = await asyncio.wait_for(stream.messages.get(), DEADLINE)
        assert start["status"] == 200, start
        yield stream
    finally:
        disconnected.set()
        serving.cancel()
        await asyncio.gather(serving, return_exceptions=True)


def live_url(page: Page) -> str:
    found = _LIVE.search(page.markup)
    assert found, page.markup
    return unescape(found[1])
