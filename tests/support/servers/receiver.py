"""Run the testkit receiver on a free loopback port.

It has its own thread and event loop, so it keeps responding while the test blocks. Tests read the received requests
directly instead of over HTTP. Every wait has a timeout.
"""

import asyncio
import socket
import tempfile
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from types import TracebackType
from typing import Self

import uvloop

from relay.domain.auth.secret import Secret
from relay.extras.testkit.app import ReceiverApp
from relay.extras.testkit.arrivals import Arrival
from relay.extras.testkit.keyring import Keyring
from relay.extras.testkit.server import serve
from relay.process.sockets import BACKLOG
from relay.web.server.tls import TlsConfig
from tests.support.certificates import ServerCertificate, issue

START_SECONDS = 60.0
STOP_SECONDS = 60.0


def listen(host: str, port: int) -> socket.socket:
    """Bind and listen. Port 0 selects a free port. May raise `OSError`."""
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    return socket.create_server((host, port), family=family, backlog=BACKLOG)


class Receiver:
    """A running receiver that keeps request bodies. Use it as a context manager.

    `secret` is the initial secret for `/verify` (see also `trust`). `relay_url` and `api_key` are for `/ack-later`.
    With `tls`, it serves HTTPS with a certificate from the CA in `ca_file`.
    """

    def __init__(
        self,
        *,
        secret: str | None = None,
        relay_url: str = "http://127.0.0.1:8080",
        api_key: str | None = None,
        tls: bool = False,
        host: str = "127.0.0.1",
        clock: Callable[[], float] = time.time,
    ) -> None:
        self._secret = None if secret is None else Secret(secret)
        self._relay_url = relay_url
        self._api_key = None if api_key is None else Secret(api_key)
        self._host = host
        self._clock = clock
        self._with_tls = tls
        self._certificate: ServerCertificate | None = None
        self._stack = ExitStack()
        self._changed = threading.Condition()
        self._arrived: list[Arrival] = []
        self._arrived_at: defaultdict[str, list[Arrival]] = defaultdict(list)
        self._port: int | None = None
        self._failure: BaseException | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._stop: asyncio.Event | None = None
        self._app: ReceiverApp | None = None
        self._thread = threading.Thread(target=self._run, name="receiver", daemon=True)

    def __enter__(self) -> Self:
        if self._with_tls:
            directory = self._stack.enter_context(tempfile.TemporaryDirectory(prefix="receiver-"))
            self._certificate = issue(Path(directory), "localhost", "127.0.0.1", "::1")
        self._thread.start()
        with self._changed:
            self._changed.wait_for(lambda: self._port is not None or self._failure is not None, START_SECONDS)
        if self._port is None:
            self.close()
            raise RuntimeError("the receiver did not start") from self._failure
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        self.close()

    def close(self) -> None:
        """Stop the receiver, even with open connections. Raises `RuntimeError` if its thread crashed."""
        if self._loop is not None and self._stop is not None and self._thread.is_alive():
            self._loop.call_soon_threadsafe(self._stop.set)
        self._thread.join(STOP_SECONDS)
        self._stack.close()
        if self._thread.is_alive():
            raise RuntimeError("the receiver did not stop")
        if self._failure is not None:
            raise RuntimeError("the receiver crashed") from self._failure

    @property
    def port(self) -> int:
        assert self._port is not None
        return self._port

    @property
    def ca_file(self) -> Path:
        """The CA certificate that clients must trust. Requires `tls`."""
        assert self._certificate is not None
        return self._certificate.ca_file

    def url(self, path: str = "/ok") -> str:
        """Return the URL for a path, for example `url("/slow/ledger-writer?ms=20")`."""
        host = f"[{self._host}]" if ":" in self._host else self._host
        return f"{'https' if self._with_tls else 'http'}://{host}:{self.port}{path}"

    def received(self, path: str | None = None) -> list[Arrival]:
        """Return the requests received so far, in order, optionally for one path only."""
        with self._changed:
            return list(self._at(path))

    def bodies(self, path: str | None = None) -> list[bytes]:
        """Return the bodies received so far, in order."""
        return [arrival.body for arrival in self.received(path) if arrival.body is not None]

    def wait_for(self, count: int, timeout: float, path: str | None = None) -> list[Arrival]:
        """Wait for `count` requests, and return all that were received. Raises `AssertionError` on timeout.

        This blocks the thread. If the test's event loop must keep running, use `wait_for_async`.
        """
        with self._changed:
            if not self._changed.wait_for(lambda: len(self._at(path)) >= count, timeout):
                where = "" if path is None else f" at {path}"
                raise AssertionError(f"{len(self._at(path))} of {count} arrived{where} within {timeout} s")
            return list(self._at(path))

    async def wait_for_async(self, count: int, timeout: float, path: str | None = None) -> list[Arrival]:
        """Call `wait_for` without blocking the event loop."""
        return await asyncio.to_thread(self.wait_for, count, timeout, path)

    def trust(self, secret: str, name: str = "") -> None:
        """Add a secret for `/verify`, or only for `/verify/<name>`."""
        assert self._loop is not None
        assert self._app is not None
        added = threading.Event()
        keyring = self._app.keyring

        def add() -> None:
            keyring.add(Secret(secret), name)
            added.set()

        self._loop.call_soon_threadsafe(add)
        if not added.wait(START_SECONDS):
            raise RuntimeError("the receiver is not responding")

    def clear(self) -> None:
        """Discard the requests received so far."""
        with self._changed:
            self._arrived.clear()
            self._arrived_at.clear()

    def _at(self, path: str | None) -> list[Arrival]:
        return self._arrived if path is None else self._arrived_at.get(path, [])

    def _run(self) -> None:
        try:
            with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
                runner.run(self._serve())
        except BaseException as failure:  # noqa: BLE001 - close() and __enter__() re-raise it
            self._failure = failure
            with self._changed:
                self._changed.notify_all()

    async def _serve(self) -> None:
        self._loop, self._stop = asyncio.get_running_loop(), asyncio.Event()
        self._app = ReceiverApp(
            clock=self._clock,
            keyring=Keyring(*(() if self._secret is None else (self._secret,))),
            relay_url=self._relay_url,
            api_key=self._api_key,
            keep_bodies=True,
            on_arrival=self._record,
        )
        certificate = self._certificate
        tls = None if certificate is None else TlsConfig(certificate.certificate, certificate.key)
        listener = listen(self._host, 0)
        ready = partial(self._on_listening, listener.getsockname()[1])
        await serve(self._app, listener, stop=self._stop, ready=ready, tls=tls)

    def _on_listening(self, port: int) -> None:
        with self._changed:
            self._port = port
            self._changed.notify_all()

    def _record(self, arrival: Arrival) -> None:
        with self._changed:
            self._arrived.append(arrival)
            self._arrived_at[arrival.path].append(arrival)
            self._changed.notify_all()
