"""TCP options and counters, and this machine's addresses."""

import re
import socket
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from enum import Enum
from ipaddress import IPv4Address, IPv6Address, ip_address
from pathlib import Path

from relay.portability.processes import has_procfs, run_system_tool

Address = IPv4Address | IPv6Address

MAX_SOCKET_PATH_BYTES = 107 if sys.platform == "linux" else 103
"""The maximum length of a Unix socket path, excluding the terminating null."""

IPV4_ROUTES = Path("/proc/net/fib_trie")
IPV6_ADDRESSES = Path("/proc/net/if_inet6")

# In `IPV4_ROUTES`, the text before each address, and the line that marks an address as this machine's.
_LEAF, _LOCAL_ROUTE = "|-- ", "/32 host LOCAL"

_IFCONFIG_ADDRESS = re.compile(r"^\s*inet6? (?:addr: ?)?([0-9a-f:.]+)", re.MULTILINE)

# Offsets in `struct tcp_info`, available since Linux 4.1.
_BYTES_ACKED = slice(120, 128)
_BYTES_RECEIVED = slice(128, 136)
_INFO_BYTES = 136


@contextmanager
def borrow_socket(fd: int) -> Iterator[socket.socket]:
    """Wrap a descriptor in a socket object without taking ownership."""
    connection = socket.socket(socket.AF_INET, socket.SOCK_STREAM, 0, fd)
    try:
        yield connection
    finally:
        connection.detach()


def tcp_counters(fd: int) -> tuple[int, int] | None:
    """Return the bytes that the peer has acknowledged and the bytes received from it, or None if unknown."""
    if not hasattr(socket, "TCP_INFO"):
        return None
    try:
        with borrow_socket(fd) as connection:
            info = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, _INFO_BYTES)
    except OSError:
        return None
    if len(info) < _INFO_BYTES:
        return None
    return int.from_bytes(info[_BYTES_ACKED], "little"), int.from_bytes(info[_BYTES_RECEIVED], "little")


class TcpOption(Enum):
    """A TCP socket option. Its value lists the names that it has on different systems."""

    IDLE_SECONDS = ("TCP_KEEPIDLE", "TCP_KEEPALIVE")
    PROBE_INTERVAL_SECONDS = ("TCP_KEEPINTVL",)
    PROBE_COUNT = ("TCP_KEEPCNT",)
    UNACKNOWLEDGED_MS = ("TCP_USER_TIMEOUT",)
    UNSENT_BYTES = ("TCP_NOTSENT_LOWAT",)


def set_tcp_option(connection: socket.socket, option: TcpOption, value: int) -> None:
    """Set an option if this system has it. Otherwise the system's default applies."""
    for name in option.value:
        if hasattr(socket, name):
            connection.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)
            return


def interface_addresses(ipv4_routes: Path = IPV4_ROUTES, ipv6_addresses: Path = IPV6_ADDRESSES) -> frozenset[Address]:
    """Return all non-loopback interface addresses of this machine or container, from /proc or else from `ifconfig`.

    Addresses that cannot be read are omitted, and no error is raised.
    """
    # Python has no API that lists these addresses. Resolving the hostname returns the hosts file entry (127.0.1.1 on
    # Debian), and `ioctl` returns only one address per interface.
    known: set[Address] = {*_ipv4(_lines(ipv4_routes)), *_ipv6(_lines(ipv6_addresses))}
    if not has_procfs():
        known |= parse_ifconfig(run_system_tool("ifconfig", "-a"))
    return frozenset(address for address in known if not address.is_loopback)


def parse_ifconfig(output: str) -> set[Address]:
    addresses = map(_parse_address, _IFCONFIG_ADDRESS.findall(output))
    return {address for address in addresses if address is not None}


def _lines(table: Path) -> list[str]:
    try:
        return table.read_text("ascii").splitlines()
    except OSError, UnicodeError:  # The system is not Linux, or /proc is not mounted.
        return []


def _ipv4(lines: list[str]) -> Iterator[IPv4Address]:
    """Yield the local IPv4 addresses in /proc/net/fib_trie, where each address is followed by its route types."""
    leaf = ""
    for line in lines:
        if _LEAF in line:
            leaf = line.partition(_LEAF)[2].strip()
        elif line.strip() == _LOCAL_ROUTE:
            address = _parse_address(leaf)
            if isinstance(address, IPv4Address):
                yield address


def _ipv6(lines: list[str]) -> Iterator[IPv6Address]:
    """Yield the IPv6 addresses in /proc/net/if_inet6, where each line starts with 32 hexadecimal digits."""
    for line in lines:
        digits = line.partition(" ")[0]
        address = _parse_address(":".join(digits[start : start + 4] for start in range(0, 32, 4)))
        if isinstance(address, IPv6Address):
            yield address


def _parse_address(text: str) -> Address | None:
    try:
        return ip_address(text)
    except ValueError:
        return None
