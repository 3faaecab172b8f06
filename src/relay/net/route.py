"""Check URLs against the egress policy and pin them to allowed addresses, which prevents DNS rebinding.

libcurl never resolves a hostname. It is given the addresses to connect to, while the URL keeps the hostname for the
Host header, SNI and certificate verification. The pinned addresses are part of libcurl's key for connection reuse, so a
connection to an outdated address is not reused.
"""

from collections import OrderedDict
from collections.abc import Sequence
from dataclasses import dataclass, replace
from ipaddress import ip_address
from math import inf
from typing import Any

from relay.domain.delivery.request import OutboundRequest
from relay.domain.egress.policy import EgressPolicy, EgressRejection, ParsedUrl, check_addresses, check_url
from relay.domain.egress.url import keep_literals
from relay.net.connection_limiter import Origin
from relay.net.proxy import ProxyAddress
from relay.net.resolver import Resolution

MAX_CACHED_ROUTES = 4_096
"""A cached route takes about 2 KB, and checking a URL again takes only about 10 µs."""

_RouteKey = tuple[str, bool, bool]  # A request's `url`, `public_only` and `uses_allowed_hosts`.


@dataclass(frozen=True, slots=True)
class AddressPin:
    """The libcurl options that bind a URL to `addresses`, the only addresses it may connect to.

    `connect_to` is libcurl's `CONNECT_TO` option, which overrides the host to connect to. `resolve` is its `RESOLVE`
    option, which adds the addresses to its DNS cache. It is empty for a single address.
    """

    url: str
    path: str
    connect_to: list[str]
    resolve: list[str]
    addresses: frozenset[str]


def pin(target: ParsedUrl, addresses: Sequence[str]) -> AddressPin:
    """Return the libcurl options that restrict the target to `addresses`, which must be in canonical form.

    Set the `resolve` option again before each request, because the DNS cache entry that it creates expires.
    """
    via, resolve = _pinned_host(addresses, target.port)
    return AddressPin(target.url, target.path, [f"::{via}:{target.port}"], resolve, frozenset(addresses))


def _pinned_host(addresses: Sequence[str], port: int) -> tuple[str, list[str]]:
    """Return the host for libcurl to connect to, and the `resolve` option that maps that host to the addresses."""
    if len(addresses) == 1:
        return _in_brackets(addresses[0]), []
    # Add the addresses to libcurl's DNS cache under a synthetic hostname, so that libcurl tries them with Happy
    # Eyeballs (RFC 8305). The `+` prefix lets the cache entry expire.
    via = "-".join(sorted(addresses)).replace(":", "_") + ".pinned.invalid"
    return via, [f"+{via}:{port}:{','.join(map(_in_brackets, addresses))}"]


def _in_brackets(address: str) -> str:
    return f"[{address}]" if ":" in address else address


class UrlRoute:
    """A URL that `policy` allows.

    `pin` has the addresses to connect to. It is None until the hostname is resolved, and is valid until `fresh_until`.

    `origin` counts the concurrent requests to the URL's host and port.
    """

    __slots__ = ("_tunnel_failures", "fresh_until", "is_unresponsive", "origin", "pin", "policy", "target")

    def __init__(self, target: ParsedUrl, origin: Origin[Any], policy: EgressPolicy) -> None:
        self.policy = policy
        self.target = target
        self.origin = origin
        self.pin: AddressPin | None = None
        self.fresh_until = 0.0
        self.is_unresponsive = False  # Whether even a new connection has timed out since the URL's last response.
        self._tunnel_failures = 0
        if target.address is not None:
            self.pin = pin(target, [str(target.address)])
            self.fresh_until = inf

    def update(self, resolution: Resolution) -> EgressRejection | None:
        """Pin the resolved addresses, unless the policy rejects one of them."""
        if self.pin is None or self.pin.addresses != frozenset(resolution.addresses):
            if rejection := check_addresses(self.policy, self.target, resolution.addresses):
                return rejection
            self.pin = pin(self.target, resolution.addresses)
        self.fresh_until = resolution.fresh_until
        return None

    def tunnel_address(self) -> str:
        """Return the address to request from a proxy. CONNECT takes only one, so IPv4 is tried first."""
        assert self.pin is not None, "the route must be resolved before a transfer uses it"
        addresses = sorted(self.pin.addresses, key=lambda address: (":" in address, address))  # Only IPv6 has colons.
        return addresses[self._tunnel_failures % len(addresses)]

    def note_tunnel_failure(self, address: str) -> None:
        """Move on to the next address, unless a concurrent failure has already done so."""
        if address == self.tunnel_address():
            self._tunnel_failures += 1


class ProxyRoute:
    """The egress proxy's addresses. `pin` is None until its hostname is resolved, and is valid until `fresh_until`."""

    def __init__(self, address: ProxyAddress) -> None:
        self.address = address
        self.pin: AddressPin | None = None
        self.fresh_until = 0.0
        try:
            literal = ip_address(address.host)
        except ValueError:
            return  # It is a hostname.
        self.update(Resolution(inf, (str(literal),)))

    def update(self, resolution: Resolution) -> None:
        via, resolve = _pinned_host(resolution.addresses, self.address.port)
        url = f"http://{via}:{self.address.port}"
        self.pin = AddressPin(url, "", [], resolve, frozenset(resolution.addresses))
        self.fresh_until = resolution.fresh_until


class UrlRouteCache:
    """A cache of the results of checking URLs against the egress policy.

    Some requests may reach private networks or hosts and others may not, so each variant of the policy has its own
    routes. A request needs a route even to reuse an open connection.
    """

    def __init__(self, policy: EgressPolicy) -> None:
        self._policies = {
            (public_only, uses_hosts): replace(policy, public_only=public_only, for_customer=not uses_hosts)
            for public_only in (False, True)
            for uses_hosts in (False, True)
        }
        self._cache: OrderedDict[_RouteKey, UrlRoute | EgressRejection] = OrderedDict()
        self._origins: dict[tuple[str, int], Origin[Any]] = {}

    def find(self, request: OutboundRequest) -> UrlRoute | EgressRejection:
        key = (request.url, request.public_only, request.uses_allowed_hosts)
        cached = self._cache.get(key)
        return self._check_and_cache(key) if cached is None else cached

    def _check_and_cache(self, key: _RouteKey) -> UrlRoute | EgressRejection:
        url, public_only, uses_hosts = key
        policy = self._policies[public_only, uses_hosts]
        target = check_url(policy, url)
        if isinstance(target, ParsedUrl):
            # Do not escape the characters that Svix sends as they are. Only the Svix-compatible API stores such URLs.
            target = replace(target, path=keep_literals(target.path, url))
        route = target if isinstance(target, EgressRejection) else UrlRoute(target, self._origin(target), policy)
        if len(self._cache) >= MAX_CACHED_ROUTES:
            self._cache.popitem(last=False)
        self._cache[key] = route
        return route

    def _origin(self, target: ParsedUrl) -> Origin[Any]:
        if len(self._origins) >= MAX_CACHED_ROUTES:
            self._origins = {key: origin for key, origin in self._origins.items() if not origin.is_idle}
        return self._origins.setdefault((target.host, target.port), Origin())
