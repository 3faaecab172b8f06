"""A server that ends connections in unusual ways, selected by the request path.

It runs as its own process, so that its descriptors do not count as the sender's. Run it as `python odd_server.py
CERTIFICATE KEY`. It prints its ports as JSON (`plain`, `tls`, and `mute`, which never responds) and exits when stdin
closes.
"""

import asyncio
import json
import ssl
import sys
from asyncio import StreamReader, StreamWriter

UNREAD = b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n" + b"x" * 200_000
NO_LINGER = (1).to_bytes(4, sys.byteorder) + (0).to_bytes(4, sys.byteorder)
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
SO_LINGER, SOL_SOCKET = 13, 1

_open: set[StreamWriter] = set()
"""References that keep the garbage collector from closing open connections."""


async def serve(reader: StreamReader, writer: StreamWriter) -> None:
    _open.add(writer)
    try:
        while head := await reader.readuntil(b"\r\n\r\n"):
            await reader.readexactly(int(head.lower().partition(b"content-length: ")[2].split(b"\r\n")[0]))
            path = head.split(b" ", 2)[1]
            if path == b"/reset":
                writer.get_extra_info("socket").setsockopt(SOL_SOCKET, SO_LINGER, NO_LINGER)
                writer.transport.abort()
                return
            writer.write(UNREAD if path == b"/unread" else OK)
    except OSError, asyncio.IncompleteReadError:
        writer.transport.abort()  # The client disconnected.
    finally:
        _open.discard(writer)


async def serve_silently(reader: StreamReader, writer: StreamWriter) -> None:
    _open.add(writer)
    try:
        while await reader.read(65536):
            pass
    except OSError:
        pass  # The client disconnected.
    finally:
        _open.discard(writer)
        writer.transport.abort()


async def main(certificate: str, key: str) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    servers = {
        "plain": await asyncio.start_server(serve, "127.0.0.1", 0, backlog=1024),
        "tls": await asyncio.start_server(serve, "127.0.0.1", 0, backlog=1024, ssl=context),
        "mute": await asyncio.start_server(serve_silently, "127.0.0.1", 0, backlog=1024),
    }
    print(json.dumps({name: each.sockets[0].getsockname()[1] for name, each in servers.items()}), flush=True)  # noqa: T201 - The parent reads the ports from stdout.
    await asyncio.to_thread(sys.stdin.read)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
