"""Stream a file whose length is unknown.

The status is sent before the file is read, so it cannot report a failure. A failed download ends with an error line
instead, and without the last HTTP chunk, which clients report as an incomplete transfer.
"""

import asyncio
import codecs
import logging
from collections.abc import AsyncGenerator, Sequence
from dataclasses import dataclass, replace

from starlette.responses import Response
from starlette.types import Receive, Scope, Send

from relay.store.db.errors import StoreUnavailable
from relay.web.bodies import ABORT_RESPONSE
from relay.web.errors import ProblemError
from relay.web.head import is_head

logger = logging.getLogger(__name__)

INCOMPLETE = b"ERROR: This file is incomplete. Download it again.\n"


@dataclass(frozen=True, slots=True)
class Download:
    """A text file that consists of `head` and the chunks of `rest`. Its `warnings` are ASCII, and become headers."""

    name: str
    media_type: str
    head: bytes
    rest: AsyncGenerator[bytes]
    warnings: Sequence[str] = ()

    def for_spreadsheets(self) -> Download:
        """Start a CSV file with a byte order mark, without which Excel does not read it as UTF-8."""
        return replace(self, head=codecs.BOM_UTF8 + self.head) if self.media_type == "text/csv" else self


class DownloadResponse(Response):
    """A response that streams a download, and drops a client that accepts no data for `stall_seconds`."""

    def __init__(self, download: Download, stall_seconds: float = 60.0) -> None:
        # Do not call `Response.__init__`, which would add a Content-Length.
        self._download = download
        self._stall_seconds = stall_seconds
        self.status_code, self.media_type, self.background = 200, download.media_type, None
        self.init_headers(
            {
                "content-disposition": f'attachment; filename="{download.name}"',
                "cache-control": "no-store",
                "x-content-type-options": "nosniff",
                "x-accel-buffering": "no",
            }
        )
        for warning in download.warnings:
            self.headers.append("Relay-Warning", warning)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        disconnected = asyncio.create_task(_until_disconnected(receive))
        try:
            await send({"type": "http.response.start", "status": self.status_code, "headers": self.raw_headers})
            if is_head(scope) or await self._stream(send, disconnected):
                await self._write(send, b"", more_body=False)
                return
        except TimeoutError:
            _log_failure("The client stopped reading.")
        finally:
            disconnected.cancel()
            await self._download.rest.aclose()
        await send({"type": ABORT_RESPONSE})

    async def _stream(self, send: Send, disconnected: asyncio.Task[None]) -> bool:
        """Send the file, and return whether it is complete."""
        await self._write(send, self._download.head)
        try:
            async for chunk in self._download.rest:
                if disconnected.done():
                    return False
                await self._write(send, chunk)
        except (StoreUnavailable, ProblemError) as error:
            _log_failure(str(error))
            await self._write(send, INCOMPLETE)
            return False
        return True

    async def _write(self, send: Send, chunk: bytes, *, more_body: bool = True) -> None:
        async with asyncio.timeout(self._stall_seconds):
            await send({"type": "http.response.body", "body": chunk, "more_body": more_body})


async def _until_disconnected(receive: Receive) -> None:
    while (await receive())["type"] != "http.disconnect":
        pass


def _log_failure(detail: str) -> None:
    logger.warning("download_failed", extra={"fields": {"detail": detail}})
