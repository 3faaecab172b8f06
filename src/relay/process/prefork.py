"""Fork a service's first workers from one loader process, so that they import Relay once and share that memory.

The parent forks the loader before it starts a thread or an event loop, or opens a socket, so workers inherit none of
these. The loader imports the roles' modules, forks the workers and exits. The parent adopts the workers, and each one
waits until the pool sends it its arguments, its environment and the listening socket.

Workers that are not forked start as new programs. This applies to replacements, because the parent has threads by then,
and to all workers on systems other than Linux.
"""

import asyncio
import gc
import json
import logging
import os
import signal
import socket
import threading
import traceback
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from importlib import import_module

from relay.portability.processes import adopt_orphans, set_command_line
from relay.process.errors import CannotRun, import_error_message
from relay.process.roles import EXIT_CRASHED, Role


@dataclass(slots=True)
class ForkedWorker:
    """The parent's handle on a forked worker, which it can use like an `asyncio.subprocess.Process`."""

    role: Role
    pid: int
    control: socket.socket
    """The parent's end of the control socket."""
    returncode: int | None = None

    async def start(self, arguments: Sequence[str], environment: Mapping[str, str], listener: socket.socket) -> None:
        """Tell the worker to run. If it has died, `wait` returns its status."""
        self.control.setblocking(False)
        with suppress(ConnectionError):
            socket.send_fds(self.control, [b"\0"], [listener.fileno()])
            await asyncio.get_running_loop().sock_sendall(self.control, _encode([arguments, dict(environment)]))

    async def wait(self) -> int:
        _, status = await asyncio.to_thread(os.waitpid, self.pid, 0)
        self.returncode = os.waitstatus_to_exitcode(status)
        return self.returncode


class ForkedWorkers:
    """The forked workers that no pool has taken yet. A new instance has none."""

    def __init__(self) -> None:
        self._sockets: list[tuple[Role, socket.socket]] = []  # The parent's end of each worker's control socket.
        # The loader's pid and the socket for its report, until the workers are adopted.
        self._loader: tuple[int, socket.socket] | None = None
        self._report = b""  # One line of JSON: the workers' pids, or an error message.
        self._waiting: list[ForkedWorker] = []
        self._lock = asyncio.Lock()

    def fork(self, roles: Sequence[Role]) -> None:
        """Start forking one worker for each item of `roles`. Do nothing if this process cannot fork safely."""
        if not roles or threading.active_count() > 1 or not adopt_orphans(enabled=True):
            return
        pairs = [socket.socketpair() for _ in roles]
        report, loader_end = socket.socketpair()
        parent_ends = [parent_end for parent_end, _ in pairs]
        worker_ends = [worker_end for _, worker_end in pairs]
        self._sockets = list(zip(roles, parent_ends, strict=True))
        gc.freeze()  # A collection in this process would copy every shared page that it scans.
        try:
            load = partial(_load, roles, worker_ends, loader_end)
            loader_pid = _fork(load, close=[report, *parent_ends])
            self._loader = (loader_pid, report)
        finally:
            for end in (loader_end, *worker_ends):
                end.close()

    async def take(self, role: Role) -> ForkedWorker | None:
        """Return a waiting worker, or None if this role has none. Raise `CannotRun` if the loader failed."""
        async with self._lock:
            if self._loader is not None:
                await self._adopt(*self._loader)
        worker = next((waiting for waiting in self._waiting if waiting.role is role), None)
        if worker is not None:
            self._waiting.remove(worker)
        return worker

    def close(self) -> None:
        """Stop the loader if it is still running. Waiting workers exit because their control sockets close."""
        for _, control in self._sockets:
            control.close()
        if self._loader is not None:
            pid, report = self._loader
            report.close()
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)

    async def _adopt(self, loader: int, report: socket.socket) -> None:
        """Wait for the loader to report and exit, and then record its workers as waiting."""
        report.setblocking(False)
        while chunk := await asyncio.get_running_loop().sock_recv(report, 65536):
            self._report += chunk
        is_complete = self._report.endswith(b"\n")
        result = json.loads(self._report) if is_complete else "Cannot load workers. See the log above."
        if isinstance(result, str):
            raise CannotRun(result)
        os.waitpid(loader, 0)  # noqa: ASYNC222 - The loader is exiting. Its workers are then this process's children.
        adopt_orphans(enabled=False)
        report.close()
        self._loader = None
        self._waiting = [ForkedWorker(role, pid, end) for (role, end), pid in zip(self._sockets, result, strict=True)]


@contextmanager
def forked_workers(roles: Sequence[Role]) -> Iterator[ForkedWorkers]:
    """Fork one worker for each item of `roles`, if possible. Raise `CannotRun` if a system limit is reached."""
    workers = ForkedWorkers()
    try:
        try:
            workers.fork(roles)
        except OSError as error:
            raise CannotRun(f"Cannot create a worker process: {error.strerror}.") from error
        yield workers
    finally:
        workers.close()


def _fork(body: Callable[[], int], *, close: Sequence[socket.socket]) -> int:
    """Run `body` in a child process that has its own session and first closes the `close` sockets. Return its pid."""
    if pid := os.fork():
        return pid
    status = EXIT_CRASHED
    try:
        os.setsid()  # Only the parent receives Ctrl-C.
        for inherited in close:
            inherited.close()
        status = body()
    except Exception:  # noqa: BLE001 - The interpreter would print it too.
        traceback.print_exc()
    finally:
        logging.shutdown()
        os._exit(status)  # The callers on the stack belong to the parent.


def _load(roles: Sequence[Role], controls: Sequence[socket.socket], report: socket.socket) -> int:
    """Run the loader. It reports the workers' pids, or an error message."""
    with open(os.devnull, "rb") as nothing:  # noqa: PTH123 - `os.devnull` is a string.
        os.dup2(nothing.fileno(), 0)
    os.dup2(2, 1)  # Stdout is reserved for the command's output.
    # A collection would free almost nothing here. In a worker, it would copy every shared page that it scans.
    gc.disable()
    pids: list[int] = []
    result: list[int] | str = pids
    try:
        for role, control in zip(roles, controls, strict=True):
            run = partial(_run_when_started, role, import_module(role.module).program, control)
            gc.freeze()
            other_controls = [other for other in controls if other is not control]
            pids.append(_fork(run, close=[report, *other_controls]))
    except ImportError as error:
        result = import_error_message(error)
    with suppress(ConnectionError):  # The parent has exited.
        report.sendall(_encode(result))
    return 0


def _run_when_started(role: Role, program: Callable[[Sequence[str]], int], control: socket.socket) -> int:
    """Run in a forked worker: wait for the message from `ForkedWorker.start`, then run the role's program."""
    gc.enable()
    _, listeners, _, _ = socket.recv_fds(control, 1, 1)
    with control.makefile("rb") as reader:
        message = reader.readline()
    if not message.endswith(b"\n"):  # The parent has exited or does not need this worker.
        return 0
    arguments, environment = json.loads(message)
    os.environ.clear()
    os.environ.update(environment)
    set_command_line([role.module, *arguments[:1]])
    return program([*arguments, f"--listen={listeners[0]}", f"--control={control.detach()}"])


def _encode(message: object) -> bytes:
    return json.dumps(message).encode() + b"\n"
