"""Read the addresses of this machine's network interfaces from /proc.

Python has no API for this. Resolving the hostname returns the hosts file entry (127.0.1.1 on Debian), and `ioctl`
returns only one address per interface. A missing or unexpected table yields fewer addresses, never an error.
"""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Address, IPv6Address, ip_address
from pathlib import Path

from relay.domain.egress.policy import Address

IPV4_ROUTES = Path("/proc/net/fib_trie")
IPV6_ADDRESSES = Path("/proc/net/if_inet6")

_LEAF, _LOCAL_ROUTE = "|-- ", "/32 host LOCAL"


def addresses(ipv4_routes: Path = IPV4_ROUTES, ipv6_addresses: Path = IPV6_ADDRESSES) -> frozenset[Address]:
    """Return all non-loopback interface addresses of this machine or container."""
    known: set[Address] = {*_ipv4(_lines(ipv4_routes)), *_ipv6(_lines(ipv6_addresses))}
    return frozenset(each for each in known if not each.is_loopback)


def _lines(table: Path) -> list[str]:
    try:
        return table.read_text("ascii").splitlines()
    except (OSError, UnicodeError):  # The system is not Linux, or /proc is not mounted.
        return []


def _ipv4(lines: list[str]) -> Iterator[IPv4Address]:
    """Parse the routing trie, in which a leaf holds an address and the following lines give its route types."""
    leaf = ""
    for line in lines:
        if _LEAF in line:
            leaf = line.partition(_LEAF)[2].strip()
        elif line.strip() == _LOCAL_ROUTE:
            address = _parse_address(leaf)
            if isinstance(address, IPv4Address):
                yield address


def _ipv6(lines: list[str]) -> Iterator[IPv6Address]:
    """Parse a table in which each line starts with an address as 32 hexadecimal digits."""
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
