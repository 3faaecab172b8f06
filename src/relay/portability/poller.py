"""Watch many sockets for an event loop, with epoll or with the loop's own readers and writers.

Events are poll(2)'s bit flags, which epoll also uses.

An idle socket is a pooled connection that no request is using. Its owner may close it without notice, and its
descriptor may then be reused. A poller never reports such a descriptor.
"""

import asyncio
import os
import select
from collections.abc import Callable
from contextlib import suppress
from typing import Protocol

from relay.portability.network import borrow_socket

READ, WRITE, BROKEN = select.POLLIN, select.POLLOUT, select.POLLERR | select.POLLHUP


class Poller(Protocol):
    """A level-triggered set of sockets."""

    def watch(self, fd: int, interest: int) -> None:
        """Watch a socket for these events. Do not close it before calling `watch_idle` or `forget`."""

    def watch_idle(self, fd: int) -> None:
        """Watch a socket for incoming data. `poll` reports the data, but it might not wake the event loop."""

    def restore(self, fd: int) -> None:
        """Register a watched socket again, in case the kernel has lost it."""

    def forget(self, fd: int) -> None: ...

    def poll(self) -> list[tuple[int, int]]:
        """Return the ready sockets and their events, without waiting."""

    def close(self) -> None: ...


def open_poller(loop: asyncio.AbstractEventLoop, on_ready: Callable[[], None]) -> Poller:
    """Return a poller that calls `on_ready` from the event loop while a socket is ready."""
    if hasattr(select, "epoll"):
        return _EpollPoller(loop, on_ready)
    return _LoopPoller(loop, on_ready)


class _EpollPoller:
    """A private epoll set. The event loop watches only the set's descriptor."""

    def __init__(self, loop: asyncio.AbstractEventLoop, on_ready: Callable[[], None]) -> None:
        self._loop = loop
        self._epoll = select.epoll()
        self._interests: dict[int, int] = {}
        loop.add_reader(self._epoll.fileno(), on_ready)

    def watch(self, fd: int, interest: int) -> None:
        if self._interests.get(fd) != interest:
            self._interests[fd] = interest
            self.restore(fd)

    def watch_idle(self, fd: int) -> None:
        # Idle sockets stay registered to save two system calls per request. Closing one removes it from the set.
        if self._interests[fd] != READ:
            self._epoll.modify(fd, READ)
            self._interests[fd] = READ

    def restore(self, fd: int) -> None:
        try:
            self._epoll.modify(fd, self._interests[fd])
        except FileNotFoundError:
            self._epoll.register(fd, self._interests[fd])

    def forget(self, fd: int) -> None:
        if self._interests.pop(fd, None) is not None:
            with suppress(OSError):  # The socket is already closed.
                self._epoll.unregister(fd)

    def poll(self) -> list[tuple[int, int]]:
        return self._epoll.poll(0, len(self._interests) or 1)

    def close(self) -> None:
        self._loop.remove_reader(self._epoll.fileno())
        self._epoll.close()


class _LoopPoller:
    """Active sockets wake the event loop, and poll(2) finds their events.

    Idle sockets are not registered with the loop, because closing a registered descriptor corrupts the loop's state.
    """

    def __init__(self, loop: asyncio.AbstractEventLoop, on_ready: Callable[[], None]) -> None:
        self._loop = loop
        self._on_ready = on_ready
        self._poll = select.poll()
        self._active: dict[int, int] = {}  # The events to watch for, by descriptor.
        self._idle: dict[int, tuple[int, int] | None] = {}  # Each idle descriptor's `_socket_identity`.
        self._wakeup: asyncio.Handle | None = None

    def watch(self, fd: int, interest: int) -> None:
        if self._active.get(fd) == interest:
            return
        self.forget(fd)
        self._active[fd] = interest
        self._poll.register(fd, interest)
        if interest & READ:
            self._loop.add_reader(fd, self._wake)
        if interest & WRITE:
            self._loop.add_writer(fd, self._wake)

    def watch_idle(self, fd: int) -> None:
        self.forget(fd)
        self._idle[fd] = _socket_identity(fd)
        self._poll.register(fd, READ)

    def restore(self, fd: int) -> None:
        """Do nothing, because poll(2) keeps no state in the kernel."""

    def forget(self, fd: int) -> None:
        if fd in self._active or fd in self._idle:
            self._poll.unregister(fd)
        self._idle.pop(fd, None)
        interest = self._active.pop(fd, 0)
        if interest & READ:
            self._loop.remove_reader(fd)
        if interest & WRITE:
            self._loop.remove_writer(fd)

    def poll(self) -> list[tuple[int, int]]:
        ready = []
        for fd, events in self._poll.poll(0):
            if fd in self._active or self._is_same_socket(fd):
                ready.append((fd, events))
            else:
                self.forget(fd)
        return ready

    def close(self) -> None:
        for fd in list(self._active):
            self.forget(fd)
        if self._wakeup is not None:
            self._wakeup.cancel()

    def _is_same_socket(self, fd: int) -> bool:
        identity = _socket_identity(fd)
        return identity is not None and identity == self._idle[fd]

    def _wake(self) -> None:
        """Call `on_ready` once for all the sockets that are ready in this iteration of the loop."""
        if self._wakeup is None:
            self._wakeup = self._loop.call_soon(self._notify)

    def _notify(self) -> None:
        self._wakeup = None
        self._on_ready()


def _socket_identity(fd: int) -> tuple[int, int] | None:
    """Return an IP socket's inode and local port, or None for any other descriptor. Not every system sets the inode."""
    try:
        with borrow_socket(fd) as connection:
            address = connection.getsockname()
        return (os.fstat(fd).st_ino, address[1]) if isinstance(address, tuple) else None
    except OSError:
        return None
