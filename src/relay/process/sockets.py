"""Listening sockets, which the parent process binds and its workers inherit.

Ports are bound first, so a port conflict fails before anything else has started.
"""

import errno
import socket

from relay.portability.network import TcpOption, set_tcp_option
from relay.process.errors import CannotRun
from relay.settings import BindAddress

BACKLOG = 2048
"""The length of the accept queue. The kernel caps it at `net.core.somaxconn`."""

UNREAD_TIMEOUT_SECONDS = 30.0
"""How long a client may leave a response unread before the kernel closes the connection."""

UNSENT_BYTES = 32 * 1024
"""How much the kernel queues for a client that is not reading.

The default is megabytes, and Relay cannot count the memory that the kernel holds.
"""


def listen(bind: BindAddress, setting: str, *, unread_seconds: float = UNREAD_TIMEOUT_SECONDS) -> socket.socket:
    """Bind and listen. Port 0 selects a free port. Error messages tell the user to change `setting`.

    Raise `CannotRun` if the port is in use or the address does not belong to this machine.
    """
    host = bind.host
    if bind.is_dual_stack:
        host = "::" if socket.has_dualstack_ipv6() else "0.0.0.0"  # noqa: S104 - The setting asks for every address.
    try:
        family, kind, protocol, _, address = socket.getaddrinfo(
            host, bind.port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE
        )[0]
        listener = socket.socket(family, kind, protocol)
    except OSError as error:
        raise CannotRun(_bad_address_message(bind, setting, error)) from error
    try:
        # Allow binding while earlier connections are in TIME_WAIT.
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        # Accepted connections inherit these options.
        set_tcp_option(listener, TcpOption.UNACKNOWLEDGED_MS, int(unread_seconds * 1000))
        set_tcp_option(listener, TcpOption.UNSENT_BYTES, UNSENT_BYTES)
        if family == socket.AF_INET6:
            # Regardless of the system's default, `[::]` means IPv6 only, and `*` (dual stack) includes IPv4.
            listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, not bind.is_dual_stack)
        listener.bind(address)
        listener.listen(BACKLOG)
        listener.setblocking(False)
    except OSError as error:
        listener.close()
        raise CannotRun(_bind_error_message(bind, setting, error)) from error
    return listener


def _bind_error_message(bind: BindAddress, setting: str, error: OSError) -> str:
    match error.errno:
        case errno.EADDRINUSE:
            return f"{bind} is in use by another process. Stop that process, or set {setting} to another address."
        case errno.EACCES:
            return f"Permission to listen on {bind} was denied. Set {setting} to a port above 1023."
        case _:
            return _bad_address_message(bind, setting, error)


def _bad_address_message(bind: BindAddress, setting: str, error: OSError) -> str:
    return f"Cannot listen on {bind}: {error.strerror}. Set {setting} to an address of this machine."


def bound_address(listener: socket.socket) -> BindAddress:
    """Return the socket's address, with the port that was actually assigned."""
    host, port = listener.getsockname()[:2]
    if host == "::" and not listener.getsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY):
        host = "*"
    return BindAddress(host, port)


def local_url(address: BindAddress, scheme: str = "http") -> str:
    """Return the URL that local programs use to reach the address. A wildcard address becomes loopback."""
    loopback = {"*": "127.0.0.1", "0.0.0.0": "127.0.0.1", "::": "::1"}  # noqa: S104 - The address is compared, not bound.
    return f"{scheme}://{BindAddress(loopback.get(address.host, address.host), address.port)}"
