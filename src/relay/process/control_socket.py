"""The socket pair that connects a parent process to one worker.

The worker sends one report, `Ready` or `StartupFailure`. Its event loop also sends empty lines as heartbeats. Each
side detects the other's exit because the kernel closes the socket. If the parent exits, the worker shuts down within
its stop timeout.
"""

import contextlib
import json
import socket
import threading
from collections.abc import Callable
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Ready:
    """The worker has started."""


@dataclass(frozen=True, slots=True)
class StartupFailure:
    """The worker cannot start. `reason` is a message for the operator."""

    reason: str


StartupReport = Ready | StartupFailure


def encode(report: StartupReport) -> bytes:
    fields = {"ready": True} if isinstance(report, Ready) else {"ready": False, "reason": report.reason}
    return json.dumps(fields).encode() + b"\n"


def decode(line: bytes) -> StartupReport | None:
    """Decode a report. Return None for a heartbeat, or if the worker died before finishing the line."""
    try:
        fields = json.loads(line)
        return Ready() if fields["ready"] else StartupFailure(str(fields["reason"]))
    except ValueError, KeyError, TypeError:
        return None


class ControlSocket:
    """The worker's end of the socket pair, created from an inherited descriptor."""

    def __init__(self, descriptor: int) -> None:
        self._socket = socket.socket(fileno=descriptor)
        self._socket.setblocking(True)
        self._socket.set_inheritable(False)

    def report(self, report: StartupReport) -> None:
        """Send a report. If the parent has exited, the report is dropped and `watch` detects the exit."""
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            self._socket.sendall(encode(report))

    def heartbeat(self) -> None:
        """Send a heartbeat, unless the parent has exited, or is suspended and has let the socket fill up."""
        with contextlib.suppress(BlockingIOError, BrokenPipeError, ConnectionResetError):
            self._socket.send(b"\n", socket.MSG_DONTWAIT)

    def close(self) -> None:
        self._socket.close()

    def watch(self, on_parent_exit: Callable[[], None]) -> None:
        """Call `on_parent_exit` in a separate thread when the parent exits."""

        def wait() -> None:
            with contextlib.suppress(OSError):
                while self._socket.recv(64):
                    pass
            on_parent_exit()

        threading.Thread(target=wait, name="control-socket", daemon=True).start()
