"""Decide which URLs and IP addresses Relay may send to.

A URL is checked when an endpoint is saved and again before each send. An address is checked after each DNS lookup and
again when the socket is opened, which defeats DNS rebinding. Anything that cannot be parsed or classified is rejected.
No setting allows multicast, broadcast or the unspecified address.

`allow_hosts` lists exceptions to the other rules. An entry matches the URL's own host and port, never an address that
another hostname resolves to.

A "special" range is a block of addresses that is not public, such as 10.0.0.0/8.
"""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from ipaddress import IPv4Address

from relay.domain.egress.addresses import (
    Address,
    Network,
    SpecialRange,
    classify,
    parse_ip_address,
    translated_by_nat64,
)
from relay.domain.egress.rejection import EgressRejection, EgressRejectionReason
from relay.domain.egress.url import ParsedUrl, parse_url

__all__ = [
    "Address",
    "EgressPolicy",
    "EgressRejection",
    "EgressRejectionReason",
    "Network",
    "ParsedUrl",
    "check_address",
    "check_addresses",
    "check_server",
    "check_url",
]

ALLOWED_IN_DEVELOPMENT = frozenset(
    {
        EgressRejectionReason.LOOPBACK,
        EgressRejectionReason.PRIVATE,
        EgressRejectionReason.SHARED,
        EgressRejectionReason.LINK_LOCAL,
    }
)
"""The address ranges that `allow_private` permits. Cloud metadata services stay blocked because they expose secrets."""

NEVER_ALLOWED = frozenset(
    {EgressRejectionReason.UNSPECIFIED, EgressRejectionReason.MULTICAST, EgressRejectionReason.BROADCAST}
)
"""The address ranges that no setting can allow, because they do not identify a single receiver."""

NEVER_ALLOWED_BY_HOST = NEVER_ALLOWED | {EgressRejectionReason.METADATA, EgressRejectionReason.TRANSITION}
"""The address ranges that `allow_hosts` cannot allow.

An IPv6 transition address, as in NAT64 or 6to4, embeds an IPv4 address, which could be that of a metadata service.
"""

_LOCALHOST = IPv4Address("127.0.0.1")

_UNREADABLE_ADDRESS = EgressRejection(
    EgressRejectionReason.UNREADABLE_ADDRESS, "the hostname resolves to an invalid address; check its DNS records"
)
_OWN_ADDRESS = EgressRejection.of(
    EgressRejectionReason.OWN_ADDRESS, "the address belongs to Relay itself", "use the address of another server"
)


@dataclass(frozen=True, slots=True)
class EgressPolicy:
    """The URLs and IP addresses to which Relay may send requests. The defaults are safe for production.

    IPv4-mapped IPv6 addresses are checked as IPv4, so write them as IPv4 in `allow_cidrs` and `own_addresses`.
    """

    # For development only. Allows loopback, private, carrier-grade NAT and link-local addresses, and Relay's own.
    allow_private: bool = False
    require_https: bool = True
    # None allows any port.
    allowed_ports: frozenset[int] | None = frozenset({443})
    # Non-public ranges to allow. A cloud metadata service is allowed only if it is listed as a single address.
    allow_cidrs: tuple[Network, ...] = ()
    # Normalized `HOST:PORT` entries that may be private and unencrypted.
    allow_hosts: frozenset[str] = frozenset()
    # Relay's own addresses. Even a public one is rejected unless `allow_cidrs` or `allow_hosts` allows it.
    own_addresses: frozenset[Address] = frozenset()
    # The ports that stay blocked on `own_addresses` in any case.
    own_ports: frozenset[int] = frozenset()
    # Relay's own ports, which stay blocked on loopback even if `allow_cidrs` includes loopback.
    own_loopback_ports: frozenset[int] = frozenset()
    # For URLs that customers chose in the portal: `allow_cidrs` does not apply, and messages name no settings.
    public_only: bool = False
    # For any URL in a customer's tenant: `allow_hosts` is neither used nor suggested, and `own_addresses` are blocked.
    for_customer: bool = False


def check_url(policy: EgressPolicy, url: str) -> ParsedUrl | EgressRejection:
    """Check a URL's syntax, scheme, port and any IP literal, without resolving its hostname. Never raises.

    Callers must store and request the normalized `url` of the result, not the original text. `localhost` and its
    subdomains are treated as loopback without a DNS lookup (RFC 6761, 6.3).
    """
    target = parse_url(url)
    if isinstance(target, EgressRejection):
        return target
    url_rejection = _check_scheme_and_port(policy, target)
    rejection = _check_target(policy, target, _known_address(target), url_rejection)
    return rejection or target


def check_server(
    policy: EgressPolicy,
    server: str,
    *,
    tls: bool,
    standard_ports: Collection[int],
    addresses: Iterable[str] | None = None,
) -> ParsedUrl | EgressRejection:
    """Check a message broker's `HOST:PORT` by the rules for URLs. Return it as a URL, or return the rejection.

    Pass `addresses` if its hostname has been resolved. Its protocol's `standard_ports` are always allowed.
    """
    target = parse_url(f"https://{server}/")
    if isinstance(target, EgressRejection) or target.path != "/":
        return EgressRejection(EgressRejectionReason.HOST, "the server must be a valid hostname or address, and a port")
    if policy.allowed_ports is not None:
        policy = replace(policy, allowed_ports=policy.allowed_ports.union(standard_ports))
    url_rejection = _check_scheme_and_port(policy, target)
    if policy.require_https and not tls:
        hint = _https_hint(policy, "unencrypted connections")
        url_rejection = EgressRejection.of(EgressRejectionReason.SCHEME, "the connection must use TLS", hint)
    if addresses is None:
        return _check_target(policy, target, _known_address(target), url_rejection) or target
    return _check_resolved(policy, target, addresses, url_rejection) or target


def check_address(policy: EgressPolicy, ip: str | bytes, port: int | None = None) -> EgressRejection | None:
    """Check an IP address (text or packed bytes) against the policy. Return the rejection, or None if it is allowed.

    This ignores `allow_hosts`, which needs the URL. Without `port`, Relay's own ports on loopback are not detected.
    """
    address = parse_ip_address(ip)
    return _UNREADABLE_ADDRESS if address is None else _check_parsed_address(policy, address, port)


def check_addresses(policy: EgressPolicy, target: ParsedUrl, addresses: Iterable[str]) -> EgressRejection | None:
    """Check a URL with every address that its host resolved to, and return the first rejection.

    One blocked address rejects the whole list. An empty list is also rejected.
    """
    return _check_resolved(policy, target, addresses, _check_scheme_and_port(policy, target))


def _check_resolved(
    policy: EgressPolicy, target: ParsedUrl, addresses: Iterable[str], url_rejection: EgressRejection | None
) -> EgressRejection | None:
    """Return the rejection of the first blocked address, or None if all are allowed."""
    # This initial value is returned only if there are no addresses.
    rejection: EgressRejection | None = EgressRejection(
        EgressRejectionReason.NO_ADDRESS, "the hostname has no address; add an A or AAAA record"
    )
    for address in map(parse_ip_address, addresses):
        rejection = _UNREADABLE_ADDRESS if address is None else _check_target(policy, target, address, url_rejection)
        if rejection is not None:
            return rejection
    return rejection


def _check_target(
    policy: EgressPolicy, target: ParsedUrl, address: Address | None, url_rejection: EgressRejection | None
) -> EgressRejection | None:
    """Check a URL and one of its addresses by the general rules, and then let `allow_hosts` lift a rejection.

    `url_rejection` is the result of checking the scheme and port. `address` is None if it is not known yet.
    """
    address_rejection = None if address is None else _check_parsed_address(policy, address, target.port)
    rejection = url_rejection or address_rejection
    if rejection is None or policy.for_customer or policy.public_only:
        return rejection
    is_listed = target.host_and_port in policy.allow_hosts
    if address is not None:
        # `allow_hosts` cannot lift these two rejections. For a listed host, report the address, not the scheme or port.
        special = classify(address)
        if special is not None and special.reason in NEVER_ALLOWED_BY_HOST:
            return (address_rejection or rejection) if is_listed else rejection
        if _is_own_port(policy, address, target.port):
            return _OWN_ADDRESS if is_listed else rejection
    if is_listed:
        return None
    # Listing the host would help, so suggest that first.
    remedy = f"for your own server, add {target.host_and_port} to RELAY_EGRESS_ALLOW_HOSTS and restart Relay"
    detail = f"{rejection.problem}; {remedy}; otherwise, {rejection.remedy}"
    return EgressRejection(rejection.reason, detail, target.host_and_port)


def _https_hint(policy: EgressPolicy, insecure_option: str) -> str:
    """Suggest turning off RELAY_REQUIRE_HTTPS. A customer gets no hint, because that weakens every tenant's safety."""
    is_for_team = not (policy.public_only or policy.for_customer)
    return f"set RELAY_REQUIRE_HTTPS=false to allow {insecure_option}" if is_for_team else ""


def _check_scheme_and_port(policy: EgressPolicy, target: ParsedUrl) -> EgressRejection | None:
    if policy.require_https and target.scheme != "https":
        hint = _https_hint(policy, "http://")
        return EgressRejection.of(EgressRejectionReason.SCHEME, "the URL must start with https://", hint)
    if policy.allowed_ports is not None and target.port not in policy.allowed_ports:
        allowed = ", ".join(map(str, sorted(policy.allowed_ports))) or "none"
        hint = "use one of these" if policy.public_only else "RELAY_ALLOWED_PORTS allows"
        return EgressRejection.of(
            EgressRejectionReason.PORT, f"port {target.port} is not allowed", f"{hint}: {allowed}"
        )
    return None


def _known_address(target: ParsedUrl) -> Address | None:
    """Return the address that is known without a DNS lookup, if any."""
    return _LOCALHOST if target.host == "localhost" or target.host.endswith(".localhost") else target.address


def _is_own_port(policy: EgressPolicy, address: Address, port: int | None) -> bool:
    if address.is_loopback:
        return port in policy.own_loopback_ports
    return address in policy.own_addresses and port in policy.own_ports


def _check_parsed_address(policy: EgressPolicy, address: Address, port: int | None) -> EgressRejection | None:
    """Apply the rules for addresses. A public address is allowed unless it is Relay's own. Others need a setting."""
    special = classify(address)
    if special is not None and special.reason in NEVER_ALLOWED:
        return _reject(special)
    if address in policy.own_addresses and not policy.allow_private:
        is_for_team = not (policy.public_only or policy.for_customer)
        is_allowed = is_for_team and any(address in network for network in policy.allow_cidrs)
        if not is_allowed or port is None or port in policy.own_ports:
            return _OWN_ADDRESS
    if special is None or (policy.allow_private and special.reason in ALLOWED_IN_DEVELOPMENT):
        return None
    if policy.public_only:
        return EgressRejection(special.reason, "the address is not public; use a URL that the internet can reach")
    if not any(_allows(network, special, address) for network in policy.allow_cidrs):
        return _reject(special)
    if special.reason is EgressRejectionReason.LOOPBACK and port in policy.own_loopback_ports:
        return _OWN_ADDRESS
    # Allowing the NAT64 prefix must not allow the private IPv4 addresses behind it.
    translated = translated_by_nat64(address)
    return None if translated is None else _check_parsed_address(policy, translated, port)


def _allows(network: Network, special: SpecialRange, address: Address) -> bool:
    """Return whether an allowed network covers the address. Only a /32 or /128 can allow a cloud metadata address."""
    return address in network and (special.reason is not EgressRejectionReason.METADATA or network.num_addresses == 1)


def _reject(special: SpecialRange) -> EgressRejection:
    # Report the range and not the address, so that tenants cannot probe internal DNS.
    remedy = "use a public address"
    if special.reason not in NEVER_ALLOWED:
        remedy += ", or ask the operator to allow it with RELAY_EGRESS_ALLOW_CIDRS"
    if special.reason is EgressRejectionReason.METADATA:
        remedy += ", which must list this exact address as a /32 or /128"
    if special.reason in ALLOWED_IN_DEVELOPMENT:
        remedy += ", or set RELAY_ALLOW_PRIVATE_ENDPOINTS=true on a development machine"
    return EgressRejection.of(special.reason, f"the address is in {special.network} ({special.name})", remedy)
