"""A loopback TCP or TLS server whose behavior a test scripts byte by byte.

A script is a function that takes a `Peer`. It runs in its own thread for each connection, and its exceptions fail the
test on exit. Every wait has a timeout, but a connection may idle between requests until the server stops.
"""

import asyncio
import contextlib
import select
import socket
import ssl
import struct
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from types import TracebackType
from typing import Self

DEADLINE_SECONDS = 30.0


@dataclass(frozen=True, slots=True)
class ReceivedRequest:
    """A raw request. Headers keep their order and case."""

    line: str
    headers: tuple[tuple[str, str], ...]
    body: bytes

    def values(self, name: str) -> list[str]:
        """Return all values of a header, ignoring the name's case."""
        return [value for key, value in self.headers if key.lower() == name.lower()]


class Peer:
    """The server's end of one connection. `number` counts connections from 0."""

    def __init__(self, server: ScriptedServer, sock: socket.socket, number: int) -> None:
        self.server = server
        self.socket = sock
        self.number = number
        self._unread = b""

    def read_head(self) -> ReceivedRequest | None:
        """Read only the request line and headers, or return None if the client disconnected.

        `body` holds any bytes that arrived with them.
        """
        while b"\r\n\r\n" not in self._unread:
            try:
                data = self.socket.recv(65536)
            except TimeoutError:
                if self._unread or self.server.stopping.is_set():
                    raise
                continue
            if not data:
                return None
            self._unread += data
        head, _, self._unread = self._unread.partition(b"\r\n\r\n")
        line, *lines = head.decode("latin-1").split("\r\n")
        pairs = (each.partition(":") for each in lines)
        return ReceivedRequest(line, tuple((name, value.strip()) for name, _, value in pairs), self._unread)

    def read_request(self) -> ReceivedRequest | None:
        """Read and record a whole request, or return None if the client disconnected first."""
        head = self.read_head()
        if head is None:
            return None
        length = int(next(iter(head.values("content-length")), 0))
        while len(self._unread) < length:
            data = self.socket.recv(65536)
            if not data:
                return None
            self._unread += data
        request = ReceivedRequest(head.line, head.headers, self._unread[:length])
        self._unread = self._unread[length:]
        with self.server.changed:
            self.server.requests.append(request)
            self.server.changed.notify_all()
        return request

    def send(self, data: bytes) -> None:
        self.socket.sendall(data)

    def respond(self, status: int = 200, body: bytes = b"ok", *headers: bytes) -> None:
        """Send a complete response, and keep the connection open."""
        extra = b"".join(header + b"\r\n" for header in headers)
        self.send(b"HTTP/1.1 %d Word\r\n%sContent-Length: %d\r\n\r\n%s" % (status, extra, len(body), body))

    def reset(self) -> None:
        """Close the connection with a TCP reset."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.socket.close()

    def wait_for_close(self) -> bytes:
        """Wait until the client closes or resets the connection, and return the unread bytes."""
        received = self._unread
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            while data := self.socket.recv(65536):
                received += data
        return received

    def pause(self, seconds: float) -> bool:
        """Sleep as part of a script. Return True early if the server is stopping."""
        return self.server.stopping.wait(seconds)


Script = Callable[[Peer], None]


def responding(*responses: bytes) -> Script:
    """Return a script that sends the responses in order, one per request, and then repeats the last one."""

    def script(peer: Peer) -> None:
        count = 0
        while peer.read_request() is not None:
            peer.send(responses[min(count, len(responses) - 1)])
            count += 1

    return script


OK = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"


class ScriptedServer:
    """A scripted server. Use it as a context manager.

    `tls` wraps each connection. `receive_buffer` sets SO_RCVBUF before connections are accepted, so that it limits the
    TCP window. `errors` collects the scripts' unexpected exceptions.
    """

    def __init__(
        self,
        script: Script,
        *,
        tls: ssl.SSLContext | None = None,
        host: str = "127.0.0.1",
        port: int = 0,
        receive_buffer: int | None = None,
    ) -> None:
        self._script = script
        self._tls = tls
        self._listener = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
        self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if receive_buffer is not None:
            self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
        self._listener.bind((host, port))
        self._listener.listen(512)
        self.port: int = self._listener.getsockname()[1]
        self.host = host
        self.changed = threading.Condition()
        self.stopping = threading.Event()
        self.requests: list[ReceivedRequest] = []
        self.connections = 0
        self.finished_scripts = 0
        self.errors: list[BaseException] = []
        self._threads: list[threading.Thread] = []
        self._sockets: list[socket.socket] = []
        self._wake, self._woken = socket.socketpair()
        self._acceptor = threading.Thread(target=self._accept, name="scripted server")

    def url(self, path: str = "/hook", host: str | None = None) -> str:
        scheme = "http" if self._tls is None else "https"
        return f"{scheme}://{host or self.host}:{self.port}{path}"

    async def wait_until_async(self, condition: Callable[[], bool]) -> None:
        """Call `wait_until` without blocking the event loop."""
        await asyncio.to_thread(self.wait_until, condition)

    def wait_until(self, condition: Callable[[], bool]) -> None:
        """Wait until the condition is true. Raises `AssertionError` on timeout."""
        with self.changed:
            if not self.changed.wait_for(condition, DEADLINE_SECONDS):
                raise AssertionError("timed out waiting for a condition on the scripted server")

    def notify(self) -> None:
        """Make waiters check their conditions again."""
        with self.changed:
            self.changed.notify_all()

    def __enter__(self) -> Self:
        self._acceptor.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stopping.set()
        self._wake.send(b".")
        self._acceptor.join(DEADLINE_SECONDS)
        self._wake.close()
        self._woken.close()
        self._listener.close()
        for sock in self._sockets:
            with contextlib.suppress(OSError):
                sock.shutdown(socket.SHUT_RDWR)
        until = time.monotonic() + DEADLINE_SECONDS
        for thread in self._threads:
            thread.join(max(0.0, until - time.monotonic()))
        for sock in self._sockets:
            sock.close()
        if self.errors and kind is None:
            raise self.errors[0]

    def _accept(self) -> None:
        while self._listener in select.select([self._listener, self._woken], [], [])[0]:
            sock, _ = self._listener.accept()
            sock.settimeout(DEADLINE_SECONDS)
            self._sockets.append(sock)
            thread = threading.Thread(target=self._serve, args=(sock, self.connections), name="scripted connection")
            self._threads.append(thread)
            with self.changed:
                self.connections += 1
                self.changed.notify_all()
            thread.start()

    def _serve(self, sock: socket.socket, number: int) -> None:
        try:
            if self._tls is not None:
                sock = self._tls.wrap_socket(sock, server_side=True)
                self._sockets.append(sock)
            self._script(Peer(self, sock, number))
        except ConnectionError, ssl.SSLError:
            pass  # The client may disconnect at any time.
        except OSError as error:
            if not self.stopping.is_set():
                self.errors.append(error)
        except Exception as error:  # noqa: BLE001 - __exit__ re-raises it in the test's thread
            self.errors.append(error)
        finally:
            sock.close()
            with self.changed:
                self.finished_scripts += 1
                self.changed.notify_all()


@contextlib.contextmanager
def never_accepting(host: str = "127.0.0.1", port: int = 0) -> Iterator[str]:
    """Yield the URL of a port on which connection attempts hang."""
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    listener = socket.create_server((host, port), family=family, backlog=0)
    port = listener.getsockname()[1]
    fillers = [socket.socket(family) for _ in range(8)]
    try:
        for filler in fillers:
            filler.setblocking(False)
            filler.connect_ex((host, port))
        yield f"http://[{host}]:{port}/" if ":" in host else f"http://{host}:{port}/"
    finally:
        for each in (*fillers, listener):
            each.close()
