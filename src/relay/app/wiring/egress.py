"""Build the egress policy, the proxy, the private CAs and the chat platforms' URLs from the settings.

The gateway validates URLs when an endpoint is saved, and the dispatcher validates URLs and addresses before each send.
Both use this module, so the same settings give the same results.
"""

from __future__ import annotations

import logging
import socket
from collections.abc import Iterator
from ipaddress import ip_address

from relay.domain.egress.policy import Address, EgressPolicy
from relay.net import ca_bundle
from relay.net.proxy import ProxyAddress
from relay.portability.network import interface_addresses
from relay.process.errors import CannotRun
from relay.settings import BindAddress, Settings
from relay.transports.interface import Platforms

logger = logging.getLogger("relay")


def egress_policy(settings: Settings) -> EgressPolicy:
    return EgressPolicy(
        allow_private=settings.allow_private_endpoints,
        require_https=settings.require_https,
        allowed_ports=settings.allowed_ports,
        allow_cidrs=settings.egress_allow_cidrs,
        own_addresses=frozenset(_own_addresses(settings.bind, settings.metrics_bind)),
        own_loopback_ports=frozenset(_own_loopback_ports(settings.bind, settings.metrics_bind)),
    )


def chat_platforms(settings: Settings) -> Platforms:
    return Platforms(telegram=settings.telegram_url, discord=settings.discord_url, slack=settings.slack_url)


def egress_proxy(settings: Settings) -> ProxyAddress | None:
    return None if settings.egress_proxy is None else ProxyAddress.from_url(settings.egress_proxy)


def private_cas(settings: Settings) -> str:
    """Return the certificates in RELAY_CA_FILE as PEM, or "" if it is unset. Raises `CannotRun` if it is unusable."""
    if settings.ca_file is None:
        return ""
    try:
        return ca_bundle.read_certificates(settings.ca_file)
    except OSError as error:
        raise CannotRun(f"Cannot read RELAY_CA_FILE ({settings.ca_file}): {error.strerror}.") from error
    except ValueError as error:
        raise CannotRun(
            f"RELAY_CA_FILE ({settings.ca_file}) {error}. Set it to a file with CA certificates in PEM format."
        ) from error


def _own_addresses(*binds: BindAddress) -> Iterator[Address]:
    """Yield the non-loopback IP addresses that Relay listens on, so that endpoints cannot point to them.

    A delivery to Relay itself could create a loop or reach an API that trusts local callers.
    """
    # Loopback addresses are omitted, because other services share them and a separate egress rule covers them. Relay's
    # addresses behind NAT or a load balancer cannot be detected.
    for bind in binds:
        for bound in _resolve_bind(bind):
            if bound.is_unspecified:
                yield from interface_addresses()
            elif not bound.is_loopback:
                yield bound


def _own_loopback_ports(*binds: BindAddress) -> Iterator[int]:
    """Yield the ports on which Relay is reachable over loopback. Ports that the kernel assigns are skipped."""
    for bind in binds:
        if bind.port and any(bound.is_loopback or bound.is_unspecified for bound in _resolve_bind(bind)):
            yield bind.port


def _resolve_bind(bind: BindAddress) -> list[Address]:
    """Return the bind address, or the addresses that its hostname resolves to."""
    try:
        return [ip_address(bind.host)]
    except ValueError:
        pass
    try:
        found = socket.getaddrinfo(bind.host, None, type=socket.SOCK_STREAM)
    except OSError:  # A hostname that does not resolve cannot point back to Relay.
        return []
    return [ip_address(str(address[0]).partition("%")[0]) for _, _, _, _, address in found]


def log_sender_bug(detail: str, bug: BaseException) -> None:
    logger.error("sender_met_bug", exc_info=bug, extra={"fields": {"detail": detail}})
