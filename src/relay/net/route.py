"""Check URLs against the egress policy and pin them to allowed addresses, which prevents DNS rebinding.

libcurl never resolves a hostname. It is given the addresses to connect to, while the URL keeps the hostname for the
Host header, SNI and certificate verification. The pinned addresses are part of libcurl's key for connection reuse, so a
connection to an outdated address is not reused.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Sequence
from dataclasses import dataclass
from math import inf
from typing import Any

from relay.domain.egress.policy import EgressPolicy, EgressRejection, ParsedUrl, check_url
from relay.net.connection_limiter import Origin
from relay.net.resolver import Resolution

MAX_CACHED_ROUTES = 16_384


@dataclass(frozen=True, slots=True)
class AddressPin:
    """The libcurl options that bind a URL to `addresses`, the only addresses it may connect to."""

    url: str
    path: str
    connect_to: list[str]
    resolve: list[str]
    addresses: frozenset[str]


def pin(target: ParsedUrl, addresses: Sequence[str]) -> AddressPin:
    """Return the libcurl options that restrict the target to `addresses`, which must be in canonical form.

    Set the `resolve` option again before each request, because the DNS cache entry that it creates expires.
    """
    if len(addresses) == 1:
        via, resolve = _in_brackets(addresses[0]), []
    else:
        # Add the addresses to libcurl's DNS cache under a synthetic hostname, so that libcurl tries them with Happy
        # Eyeballs (RFC 8305). The `+` prefix lets the cache entry expire.
        via = "-".join(sorted(addresses)).replace(":", "_") + ".pinned.invalid"
        resolve = [f"+{via}:{target.port}:{','.join(map(_in_brackets, addresses))}"]
    return AddressPin(target.url, target.path, [f"::{via}:{target.port}"], resolve, frozenset(addresses))


def _in_brackets(address: str) -> str:
    return f"[{address}]" if ":" in address else address


class UrlRoute:
    """A URL that the egress policy allows.

    `pin` has the addresses to connect to. It is None until the hostname is resolved, and is valid until `fresh_until`.
    """

    __slots__ = ("fresh_until", "origin", "pin", "target")

    def __init__(self, target: ParsedUrl, origin: Origin[Any]) -> None:
        self.target = target
        self.origin = origin
        self.pin: AddressPin | None = None
        self.fresh_until = 0.0
        if target.address is not None:
            self.pin = pin(target, [str(target.address)])
            self.fresh_until = inf

    def update(self, resolution: Resolution) -> None:
        if self.pin is None or self.pin.addresses != frozenset(resolution.addresses):
            self.pin = pin(self.target, resolution.addresses)
        self.fresh_until = resolution.fresh_until


class UrlRouteCache:
    """A cache of the results of checking URLs against the egress policy."""

    def __init__(self, policy: EgressPolicy) -> None:
        self._policy = policy
        self._cache: OrderedDict[str, UrlRoute | EgressRejection] = OrderedDict()
        self._origins: dict[tuple[str, int], Origin[Any]] = {}

    def find(self, url: str) -> UrlRoute | EgressRejection:
        cached = self._cache.get(url)
        return self._check_and_cache(url) if cached is None else cached

    def _check_and_cache(self, url: str) -> UrlRoute | EgressRejection:
        target = check_url(self._policy, url)
        route = target if isinstance(target, EgressRejection) else UrlRoute(target, self._origin(target))
        if len(self._cache) >= MAX_CACHED_ROUTES:
            self._cache.popitem(last=False)
        self._cache[url] = route
        return route

    def _origin(self, target: ParsedUrl) -> Origin[Any]:
        if len(self._origins) >= MAX_CACHED_ROUTES:
            self._origins = {key: origin for key, origin in self._origins.items() if not origin.is_idle}
        return self._origins.setdefault((target.host, target.port), Origin())
