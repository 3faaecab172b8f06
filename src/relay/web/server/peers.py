"""Identify the peer of each new connection.

Only the source address determines whether a peer is a trusted proxy. Nothing that it sends can affect that.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from ipaddress import IPv6Address, ip_address

from relay.settings.parsers import Network
from relay.web.auth.certificates import UNREADABLE, Certificate, Peer, Unreadable, read_certificate


class Peers:
    """The peer identification for one listener. `proxies` are the networks of trusted proxies."""

    def __init__(self, proxies: Sequence[Network] = ()) -> None:
        self._proxies = proxies

    def look(self, transport: asyncio.Transport, address: str | None) -> Peer | None:
        """Return the peer, or None for a direct client without a certificate.

        A proxy's own certificate is ignored, because it says nothing about its clients.
        """
        if self._proxies and address is not None and self._is_proxy(address):
            return Peer(is_proxy=True)
        certificate = _certificate_of(transport)
        return None if certificate is None else Peer(is_proxy=False, certificate=certificate)

    def _is_proxy(self, address: str) -> bool:
        found = ip_address(address)
        if isinstance(found, IPv6Address):
            # Unwrap IPv4-mapped addresses from dual-stack sockets, and drop any zone id.
            found = found.ipv4_mapped or IPv6Address(found.packed)
        return any(found in network for network in self._proxies)


def _certificate_of(transport: asyncio.Transport) -> Certificate | None:
    tls = transport.get_extra_info("ssl_object")
    der: bytes | None = None if tls is None else tls.getpeercert(True)
    if der is None:
        return None
    try:
        return read_certificate(der)
    except Unreadable:
        return UNREADABLE
