"""Identify the peer of each new connection.

A peer is recognized as a trusted proxy only by its IP address, never by data that it sends.
"""

import asyncio
from collections.abc import Sequence
from ipaddress import IPv6Address, ip_address

from relay.settings.parsers import Network
from relay.web.auth.certificates import UNREADABLE, ClientCertificate, InvalidCertificate, Peer, parse_certificate


class PeerIdentifier:
    """Identifies the peers that connect to one listener. `proxies` are the networks of trusted proxies."""

    def __init__(self, proxies: Sequence[Network] = ()) -> None:
        self._proxies = proxies

    def identify(self, transport: asyncio.Transport, address: str | None) -> Peer | None:
        """Return the peer, or None for a direct client without a certificate.

        A proxy's own certificate is ignored, because it says nothing about its clients.
        """
        if self._proxies and address is not None and self._is_proxy(address):
            return Peer(is_proxy=True)
        certificate = _peer_certificate(transport)
        return None if certificate is None else Peer(is_proxy=False, certificate=certificate)

    def _is_proxy(self, address: str) -> bool:
        ip = ip_address(address)
        if isinstance(ip, IPv6Address):
            # Unwrap IPv4-mapped addresses from dual-stack sockets, and drop any zone id.
            ip = ip.ipv4_mapped or IPv6Address(ip.packed)
        return any(ip in network for network in self._proxies)


def _peer_certificate(transport: asyncio.Transport) -> ClientCertificate | None:
    tls = transport.get_extra_info("ssl_object")
    der: bytes | None = None if tls is None else tls.getpeercert(binary_form=True)
    if der is None:
        return None
    try:
        return parse_certificate(der)
    except InvalidCertificate:
        return UNREADABLE
