"""A PostgreSQL proxy that behaves like Neon's: it can terminate TLS, and it drops most startup parameters."""

import asyncio
import contextlib
import struct
from urllib.parse import urlsplit, urlunsplit

from tests.support.servers.faulty_proxy import dial

SSL_REQUEST = struct.pack("!i", 80877103)
KEPT = (b"user", b"database", b"options")


@contextlib.asynccontextmanager
async def startup_proxy(dsn, tls=None):
    """Yield a DSN without a query that reaches the same database. `tls` is the proxy's `SSLContext`, if any."""
    tasks = set()

    async def accept(reader, writer):
        tasks.add(asyncio.current_task())
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
            message = await _read_message(reader)
            if message == SSL_REQUEST:
                writer.write(b"S" if tls else b"N")
                if tls:
                    await writer.start_tls(tls)
                message = await _read_message(reader)
            server_reader, server_writer = await dial(dsn)
            with contextlib.closing(server_writer):
                server_writer.write(_filtered(message))
                await asyncio.gather(_copy(reader, server_writer), _copy(server_reader, writer))

    server = await asyncio.start_server(accept, "127.0.0.1", 0)
    parts, port = urlsplit(dsn), server.sockets[0].getsockname()[1]
    try:
        yield urlunsplit(parts._replace(netloc=f"{parts.netloc.rpartition('@')[0]}@127.0.0.1:{port}", query=""))
    finally:
        server.close()
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def _read_message(reader):
    (length,) = struct.unpack("!i", await reader.readexactly(4))
    return await reader.readexactly(length - 4)


def _filtered(message):
    if message.startswith(struct.pack("!h", 3)):  # A startup message, as opposed to a cancel request.
        words = message[4:].split(b"\0")
        pairs = zip(words[::2], words[1::2], strict=False)
        message = message[:4] + b"".join(b"%b\0%b\0" % pair for pair in pairs if pair[0] in KEPT) + b"\0"
    return struct.pack("!i", len(message) + 4) + message


async def _copy(reader, writer):
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
