"""Build the egress policy, which limits where Relay may send, and the URLs of chat and cloud platforms.

Both come from the settings. The gateway validates URLs when an endpoint is saved, and the dispatcher validates URLs and
addresses before each send. Both processes use this module, so the same settings give the same results.
"""

import socket
from collections.abc import Iterator, Sequence
from ipaddress import ip_address

from relay.domain.egress.policy import Address, EgressPolicy, EgressRejection
from relay.portability.network import interface_addresses
from relay.settings import BindAddress, Settings
from relay.transports.aws.hosts import HostVariant
from relay.transports.interface import Platforms

MAX_NAMED_HANDLERS = 5


def egress_policy(settings: Settings) -> EgressPolicy:
    return EgressPolicy(
        allow_private=settings.allow_private_endpoints,
        require_https=settings.require_https,
        allowed_ports=settings.allowed_ports,
        allow_cidrs=settings.egress_allow_cidrs,
        allow_hosts=settings.egress_allow_hosts,
        own_ports=frozenset({settings.bind.port, settings.metrics_bind.port}),
        own_addresses=frozenset(_own_addresses(settings.bind, settings.metrics_bind)),
        own_loopback_ports=frozenset(_own_loopback_ports(settings.bind, settings.metrics_bind)),
    )


def remedies(rejections: Sequence[EgressRejection]) -> list[str]:
    """Return a remedy for each rejection. Advice to allow hosts lists all of them, so that one restart is enough."""
    entries = ",".join(sorted({rejection.missing_entry for rejection in rejections if rejection.missing_entry}))
    add_entries = f"Restart with RELAY_EGRESS_ALLOW_HOSTS={entries}, and keep any entries that it already has."
    return [add_entries if rejection.missing_entry else f"The reason: {rejection.detail}." for rejection in rejections]


def describe_blocked_handlers(blocked: Sequence[tuple[str, EgressRejection]]) -> list[str]:
    """Return one startup warning for each remedy. `blocked` pairs each handler's name with its rejection."""
    by_remedy: dict[str, list[str]] = {}
    for (name, _), remedy in zip(blocked, remedies([rejection for _, rejection in blocked]), strict=True):
        by_remedy.setdefault(remedy, []).append(name)
    return [
        f"Relay's settings block these handlers, so their events wait for retries: {_shortened(names)}. {remedy}"
        for remedy, names in by_remedy.items()
    ]


def _shortened(names: Sequence[str]) -> str:
    omitted = len(names) - MAX_NAMED_HANDLERS
    return ", ".join(names[:MAX_NAMED_HANDLERS]) + (f" and {omitted} more" if omitted > 0 else "")


def platform_settings(settings: Settings) -> Platforms:
    return Platforms(
        telegram=settings.telegram_url,
        discord=settings.discord_url,
        slack=settings.slack_url,
        aws_url=settings.aws_url,
        pubsub_url=settings.pubsub_url,
        aws_principal=settings.aws_principal,
        aws_sts_region=settings.aws_sts_region,
        aws_hosts=HostVariant(fips=settings.aws_fips, dual_stack=settings.aws_dual_stack),
    )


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
        if not bind.port:
            continue
        if any(address.is_loopback or address.is_unspecified for address in _resolve_bind(bind)):
            yield bind.port


def _resolve_bind(bind: BindAddress) -> list[Address]:
    """Return the bind address, or the addresses that its hostname resolves to."""
    try:
        return [ip_address("::" if bind.is_dual_stack else bind.host)]
    except ValueError:
        pass
    try:
        found = socket.getaddrinfo(bind.host, None, type=socket.SOCK_STREAM)
    except OSError:  # A hostname that does not resolve cannot point back to Relay.
        return []
    # Drop an IPv6 address's zone, as in `fe80::1%eth0`.
    return [ip_address(str(address[0]).partition("%")[0]) for _, _, _, _, address in found]
