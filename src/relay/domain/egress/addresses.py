"""The special-purpose IP ranges that SSRF protection blocks.

The tables come from IANA's special-purpose and address-space registries and from the metadata services of the major
clouds. `ipaddress.is_global` is not used, because it treats multicast, NAT64, IPv4-compatible and mapped carrier-grade
NAT addresses as global.

If `classify` returns None, the address is public unicast and does not embed another address. Exceptions to the blocking
are handled in `policy`.
"""

from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_network

from relay.domain.egress.rejection import EgressRejectionReason

Address = IPv4Address | IPv6Address
Network = IPv4Network | IPv6Network


@dataclass(frozen=True, slots=True)
class SpecialRange:
    """A non-public IP range, with the reason for blocking it and its registry name."""

    network: Network
    reason: EgressRejectionReason
    name: str


def _table(*rows: tuple[str, EgressRejectionReason, str]) -> tuple[SpecialRange, ...]:
    return tuple(SpecialRange(ip_network(text), reason, name) for text, reason, name in rows)


# The first match wins, so single addresses come before the ranges that contain them.
SPECIAL_IPV4 = _table(
    ("169.254.169.254/32", EgressRejectionReason.METADATA, "cloud metadata"),
    ("169.254.170.2/32", EgressRejectionReason.METADATA, "container credentials"),
    ("169.254.170.23/32", EgressRejectionReason.METADATA, "container credentials"),
    ("100.100.100.200/32", EgressRejectionReason.METADATA, "cloud metadata"),
    ("192.0.0.192/32", EgressRejectionReason.METADATA, "cloud metadata"),
    ("168.63.129.16/32", EgressRejectionReason.METADATA, "cloud host agent"),  # Azure uses a public address.
    ("0.0.0.0/8", EgressRejectionReason.UNSPECIFIED, "this network"),
    ("127.0.0.0/8", EgressRejectionReason.LOOPBACK, "loopback"),
    ("10.0.0.0/8", EgressRejectionReason.PRIVATE, "private use"),
    ("172.16.0.0/12", EgressRejectionReason.PRIVATE, "private use"),
    ("192.168.0.0/16", EgressRejectionReason.PRIVATE, "private use"),
    ("100.64.0.0/10", EgressRejectionReason.SHARED, "carrier-grade NAT"),
    ("169.254.0.0/16", EgressRejectionReason.LINK_LOCAL, "link-local"),
    ("192.0.2.0/24", EgressRejectionReason.DOCUMENTATION, "documentation"),
    ("198.51.100.0/24", EgressRejectionReason.DOCUMENTATION, "documentation"),
    ("203.0.113.0/24", EgressRejectionReason.DOCUMENTATION, "documentation"),
    ("192.88.99.0/24", EgressRejectionReason.TRANSITION, "6to4 relay"),
    ("192.0.0.0/24", EgressRejectionReason.RESERVED, "protocol assignments"),
    ("192.31.196.0/24", EgressRejectionReason.RESERVED, "AS112 sink"),
    ("192.52.193.0/24", EgressRejectionReason.RESERVED, "multicast tunneling"),
    ("192.175.48.0/24", EgressRejectionReason.RESERVED, "AS112 sink"),
    ("198.18.0.0/15", EgressRejectionReason.RESERVED, "benchmarking"),
    ("224.0.0.0/4", EgressRejectionReason.MULTICAST, "multicast"),
    ("255.255.255.255/32", EgressRejectionReason.BROADCAST, "broadcast"),
    ("240.0.0.0/4", EgressRejectionReason.RESERVED, "reserved"),
)

# IPv4-mapped addresses (::ffff:0:0/96) are not listed, because `parse_ip_address` converts them to IPv4.
SPECIAL_IPV6 = _table(
    ("fd00:ec2::254/128", EgressRejectionReason.METADATA, "cloud metadata"),
    ("fd00:ec2::23/128", EgressRejectionReason.METADATA, "container credentials"),
    ("fd20:ce::254/128", EgressRejectionReason.METADATA, "cloud metadata"),
    ("::/128", EgressRejectionReason.UNSPECIFIED, "unspecified"),
    ("::1/128", EgressRejectionReason.LOOPBACK, "loopback"),
    ("::/96", EgressRejectionReason.TRANSITION, "IPv4-compatible"),
    ("::ffff:0:0:0/96", EgressRejectionReason.TRANSITION, "IPv4-translated"),
    ("64:ff9b::/96", EgressRejectionReason.TRANSITION, "NAT64"),
    ("64:ff9b:1::/48", EgressRejectionReason.TRANSITION, "local NAT64"),
    ("100::/64", EgressRejectionReason.RESERVED, "discard only"),
    ("100:0:0:1::/64", EgressRejectionReason.RESERVED, "dummy prefix"),
    ("2001::/32", EgressRejectionReason.TRANSITION, "Teredo"),
    ("2001::/23", EgressRejectionReason.RESERVED, "protocol assignments"),
    ("2001:db8::/32", EgressRejectionReason.DOCUMENTATION, "documentation"),
    ("2002::/16", EgressRejectionReason.TRANSITION, "6to4"),
    ("2620:4f:8000::/48", EgressRejectionReason.RESERVED, "AS112 sink"),
    ("3fff::/20", EgressRejectionReason.DOCUMENTATION, "documentation"),
    ("5f00::/16", EgressRejectionReason.RESERVED, "segment routing"),
    ("fc00::/7", EgressRejectionReason.PRIVATE, "unique local"),
    ("fe80::/10", EgressRejectionReason.LINK_LOCAL, "link-local"),
    ("fec0::/10", EgressRejectionReason.PRIVATE, "site-local"),
    ("ff00::/8", EgressRejectionReason.MULTICAST, "multicast"),
    # IANA assigns unicast addresses only in 2000::/3, so everything outside it is blocked.
    ("::/3", EgressRejectionReason.RESERVED, "outside of 2000::/3"),
    ("4000::/2", EgressRejectionReason.RESERVED, "outside of 2000::/3"),
    ("8000::/1", EgressRejectionReason.RESERVED, "outside of 2000::/3"),
)

_NAT64 = IPv6Network("64:ff9b::/96")


def _as_int_ranges(table: tuple[SpecialRange, ...]) -> tuple[tuple[int, int, SpecialRange], ...]:
    return tuple((int(row.network[0]), int(row.network[-1]), row) for row in table)


_INT_RANGES_IPV4 = _as_int_ranges(SPECIAL_IPV4)
_INT_RANGES_IPV6 = _as_int_ranges(SPECIAL_IPV6)


def parse_ip_address(ip: str | bytes) -> Address | None:
    """Parse an IP address from text or from 4 or 16 bytes in network order. Return None if it is invalid.

    Zone IDs, leading zeros and short forms are invalid. An IPv4-mapped address (`::ffff:10.0.0.5`) is converted to the
    IPv4 address that a socket would actually reach.
    """
    try:
        address = ip_address(ip)
    except ValueError:
        return None
    if isinstance(address, IPv4Address):
        return address
    return None if address.scope_id is not None else address.ipv4_mapped or address


def classify(address: Address) -> SpecialRange | None:
    """Return the special range that contains the address, or None for a public unicast address."""
    number = int(address)
    for first, last, special in _INT_RANGES_IPV4 if address.version == 4 else _INT_RANGES_IPV6:
        if first <= number <= last:
            return special
    return None


def translated_by_nat64(address: Address) -> IPv4Address | None:
    """Return the IPv4 address embedded in a well-known NAT64 address (RFC 6052), or None for other addresses."""
    return IPv4Address(int(address) & 0xFFFF_FFFF) if address in _NAT64 else None
