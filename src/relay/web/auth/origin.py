"""Decide whether a request comes from this machine's user, who has full access until Relay has an API key.

A connection from loopback does not prove that. A tunnel or a proxy connects from there for its visitors, and a
malicious website can make a local browser do so (CSRF and DNS rebinding). Only the headers reveal these requests.
"""

import re
from collections.abc import Mapping
from functools import lru_cache
from ipaddress import ip_address, ip_network
from urllib.parse import urlsplit

HOST = b"host"
ORIGIN = b"origin"
SITE = b"sec-fetch-site"

_FORWARDING_HEADERS = frozenset(
    {
        b"cdn-loop",
        b"cf-connecting-ip",
        b"fastly-client-ip",
        b"fly-client-ip",
        b"forwarded",
        b"tailscale-funnel-request",
        b"true-client-ip",
        b"via",
        b"x-client-ip",
        b"x-envoy-external-address",
        b"x-forwarded-for",
        b"x-forwarded-host",
        b"x-forwarded-port",
        b"x-forwarded-prefix",
        b"x-forwarded-proto",
        b"x-forwarded-scheme",
        b"x-forwarded-server",
        b"x-forwarded-ssl",
        b"x-original-forwarded-for",
        b"x-original-host",
        b"x-real-ip",
    }
)
"""Headers that proxies add. Any value counts, because a visitor may have chosen it."""

HEADERS = frozenset({HOST, ORIGIN, SITE, *_FORWARDING_HEADERS})
"""The lowercase names of all headers that this module reads."""

# Matches "example.com:8080" or "[::1]:8080", and captures the host. The port is optional.
_HOST_AND_PORT = re.compile(rb"(\[[0-9a-f:.]{2,45}\]|[a-z0-9_.-]{1,254})(?::\d{0,5})?")

_LOOPBACK_ZONES = (".localhost", ".localhost.", ".localhost.localdomain", ".docker.internal")
_RESERVED_ZONES = (*_LOOPBACK_ZONES, ".internal", ".test")
"""Zones that do not exist in public DNS (RFC 6761, section 6; ICANN resolution 2024.07.29.06)."""

_PRIVATE_NETWORKS = tuple(map(ip_network, ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7")))
"""Private address ranges. A container or a virtual machine reaches its host's loopback through such an address."""

_SAME_ORIGIN_VALUES = frozenset({b"same-origin", b"none"})
"""The `Sec-Fetch-Site` values that mean the request came from one of Relay's pages, or the user entered the URL."""


def may_be_anonymous(headers: Mapping[bytes, bytes]) -> bool:
    return is_direct(headers) and is_same_origin(headers)


def is_direct(headers: Mapping[bytes, bytes]) -> bool:
    """Return whether a request has neither a forwarding header nor a public `Host`. HTTP/1.0 needs no `Host`."""
    host = _HOST_AND_PORT.fullmatch(headers.get(HOST, b"localhost").lower())
    return host is not None and _FORWARDING_HEADERS.isdisjoint(headers) and _is_private_host(host[1])


@lru_cache(maxsize=16)
def _is_private_host(host: bytes) -> bool:
    name = host.decode().strip("[]")
    try:
        address = ip_address(name.removeprefix("::ffff:"))
    except ValueError:
        is_single_label = "." not in name and ":" not in name  # An example is a container's name.
        return f".{name}".endswith(_RESERVED_ZONES) or is_single_label
    is_local = address.is_loopback or address.is_unspecified or address.is_link_local
    return is_local or any(address in network for network in _PRIVATE_NETWORKS)


def is_for_other_machines(public_url: str | None) -> bool:
    """Return whether `RELAY_PUBLIC_URL` is set to an address that other machines can use, even a private one."""
    if public_url is None:
        return False
    name = urlsplit(public_url).hostname or ""
    try:
        return not ip_address(name).is_loopback
    except ValueError:
        return not f".{name}".endswith(_LOOPBACK_ZONES)


def is_same_origin(headers: Mapping[bytes, bytes]) -> bool:
    """Return False if the browser reports that the request came from another origin.

    `Sec-Fetch-Site` is checked first, but browsers send it only over TLS or to localhost. Without it, `Origin` is
    compared with `Host`. That comparison is less reliable, because a proxy may rewrite `Host`.
    """
    site = headers.get(SITE)
    if site is not None:
        return site in _SAME_ORIGIN_VALUES
    origin = headers.get(ORIGIN)
    if origin is None:
        return True
    try:
        return urlsplit(origin.decode("ascii")).netloc.encode() == headers.get(HOST)
    except ValueError:  # No browser sends such a value.
        return False
