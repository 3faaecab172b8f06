"""Listening sockets, which the parent process binds and its workers inherit.

Ports are bound first, so a port conflict fails before anything else has started.
"""

from __future__ import annotations

import errno
import socket

from relay.process.errors import CannotRun
from relay.settings import Bind

BACKLOG = 2048
"""The length of the accept queue. The kernel caps it at `net.core.somaxconn`."""

UNREAD_SECONDS = 30.0
"""How long a client may leave a response unread before the kernel closes the connection."""


def listen(bind: Bind, setting: str, *, unread_seconds: float = UNREAD_SECONDS) -> socket.socket:
    """Bind and listen. Port 0 selects a free port. Error messages tell the user to change `setting`.

    Raise `CannotRun` if the port is in use or the address does not belong to this machine.
    """
    try:
        family, kind, protocol, _, address = socket.getaddrinfo(
            bind.host, bind.port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE
        )[0]
        listener = socket.socket(family, kind, protocol)
    except OSError as fault:
        raise CannotRun(_not_ours(bind, setting, fault)) from fault
    try:
        # Allow binding while earlier connections are in TIME_WAIT.
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        # Accepted connections inherit this option.
        listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, int(unread_seconds * 1000))
        if family == socket.AF_INET6:
            # Make [::] mean IPv6 only, regardless of the system's default.
            listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        listener.bind(address)
        listener.listen(BACKLOG)
        listener.setblocking(False)
    except OSError as fault:
        listener.close()
        raise CannotRun(_refusal(bind, setting, fault)) from fault
    return listener


def _refusal(bind: Bind, setting: str, fault: OSError) -> str:
    match fault.errno:
        case errno.EADDRINUSE:
            return f"{bind} is in use by another process. Stop that process, or set {setting} to another address."
        case errno.EACCES:
            return f"Permission to listen on {bind} was denied. Set {setting} to a port above 1023."
        case _:
            return _not_ours(bind, setting, fault)


def _not_ours(bind: Bind, setting: str, fault: OSError) -> str:
    return f"Cannot listen on {bind}: {fault.strerror}. Set {setting} to an address of this machine."


def address_of(listener: socket.socket) -> Bind:
    """Return the socket's address, with the port that was actually assigned."""
    host, port = listener.getsockname()[:2]
    return Bind(host, port)


def url_of(address: Bind, scheme: str = "http") -> str:
    """Return the URL that local programs use to reach the address. A wildcard address becomes loopback."""
    match address.host:
        case "0.0.0.0":  # noqa: S104 - The address is compared, not bound.
            reached = Bind("127.0.0.1", address.port)
        case "::":
            reached = Bind("::1", address.port)
        case _:
            reached = address
    return f"{scheme}://{reached}"
