"""Resolve hostnames with c-ares.

Tenants with different egress rules share the results, so the caller must check that the addresses are allowed.

There is one lookup per hostname at a time, with IPv4 and IPv6 queried in parallel. Results and failures are cached
briefly. Every caller gets a result within its timeout, even if other lookups hang or an unexpected exception occurs.

libcurl's resolver is not used, because it has twenty threads and ten unresponsive hostnames can block them all. c-ares
honors the hosts file and resolves `localhost` itself.
"""

import asyncio
import socket
from collections import OrderedDict
from collections.abc import Callable
from dataclasses import dataclass, field

import pycares
import pycares.errno as ares

from relay.domain.delivery.request import ErrorClass
from relay.net.limits import ResolverLimits
from relay.net.multi import OnError

# c-ares lowers the first timeout to 0.25 s for a DNS server that has been fast, and doubles the timeout with each try.
# Four tries therefore leave enough time for a lookup that takes one second.
FIRST_TRY_SECONDS = 1.0
TRIES = 4
"""The timeout of the first DNS query, and the number of tries."""

ADDRESSES_PER_FAMILY = 8


@dataclass(frozen=True, slots=True)
class Resolution:
    """A lookup result, valid until `fresh_until` on the sender's clock.

    Exactly one of `addresses` (in canonical form) and `error` is set.
    """

    fresh_until: float
    addresses: tuple[str, ...] = ()
    error: ErrorClass | None = None
    detail: str = ""


OnResolved = Callable[[Resolution], None]

_FAMILIES = (socket.AF_INET6, socket.AF_INET)

_LOCAL_ERRORS = frozenset(
    {ares.ARES_ECONNREFUSED, ares.ARES_ENOMEM, ares.ARES_EFILE, ares.ARES_ECANCELLED, ares.ARES_EDESTRUCTION}
)
"""The c-ares errors that mean no DNS server could be queried, so the hostname may still be valid."""

_MESSAGES = {
    ares.ARES_ENOTFOUND: "the hostname does not exist",
    ares.ARES_ENODATA: "the hostname has no IP address",
    ares.ARES_ESERVFAIL: "the DNS server failed (SERVFAIL)",
    ares.ARES_EREFUSED: "the DNS server refused the query",
    ares.ARES_EBADNAME: "the hostname is invalid",
    ares.ARES_ETIMEOUT: "the DNS lookup timed out",
    ares.ARES_ECONNREFUSED: "no DNS server is reachable",
}


@dataclass(slots=True)
class _Lookup:
    """A lookup in progress: its callbacks with their timeout timers, and the results so far."""

    name: str
    waiting: list[tuple[OnResolved, asyncio.TimerHandle]] = field(default_factory=list)
    addresses: list[str] = field(default_factory=list)
    min_ttl: float = float("inf")
    errors: list[int] = field(default_factory=list)
    families_left: int = len(_FAMILIES)  # How many of the IPv4 and IPv6 queries are unfinished.
    grace: asyncio.TimerHandle | None = None  # Ends the wait for the second of those queries.


class Resolver:
    """One sender's caching resolver. Call its methods only from the thread of `loop`."""

    def __init__(
        self,
        loop: asyncio.AbstractEventLoop,
        *,
        limits: ResolverLimits,
        clock: Callable[[], float],
        on_error: OnError,
    ) -> None:
        self._loop = loop
        self._limits = limits
        self._clock = clock
        self._on_error = on_error
        self._closed = False
        self._cache: OrderedDict[str, Resolution] = OrderedDict()
        self._lookups: dict[str, _Lookup] = {}
        self._channel = pycares.Channel(
            timeout=FIRST_TRY_SECONDS, tries=TRIES, servers=list(limits.servers) if limits.servers else None
        )

    def cached(self, name: str) -> Resolution | None:
        resolution = self._cache.get(name)
        return resolution if resolution is not None and resolution.fresh_until > self._clock() else None

    def resolve(self, name: str, callback: OnResolved, timeout: float) -> None:
        """Resolve a hostname and call `callback` once, after this method returns and within `timeout` seconds.

        If this method raises, `callback` is not called.
        """
        lookup = self._lookups.get(name)
        is_new = lookup is None
        if lookup is None:
            if len(self._lookups) >= self._limits.max_lookups:
                self._loop.call_soon(callback, self._failure(ErrorClass.LOCAL, "too many DNS lookups in progress"))
                return
            lookup = self._lookups[name] = _Lookup(name)
        seconds = min(timeout, self._limits.timeout_seconds)
        lookup.waiting.append((callback, self._loop.call_later(seconds, self._time_out, lookup, callback)))
        if is_new:
            self._begin(lookup)

    def _begin(self, lookup: _Lookup) -> None:
        try:
            for family in _FAMILIES:
                self._query(lookup, family)
        except BaseException:
            self._remove(lookup)
            raise

    def _remove(self, lookup: _Lookup) -> None:
        """Remove a lookup and cancel its timers, without calling its callbacks."""
        del self._lookups[lookup.name]
        if lookup.grace is not None:
            lookup.grace.cancel()
        for _, timer in lookup.waiting:
            timer.cancel()

    def close(self) -> None:
        """Stop the resolver. Pending callbacks are not called."""
        self._closed = True
        for lookup in list(self._lookups.values()):
            self._remove(lookup)
        self._channel.close()

    def _query(self, lookup: _Lookup, family: int) -> None:
        def on_result(result: pycares.AddrInfoResult | None, error: int | None) -> None:
            # This runs on the c-ares thread, or inline for an immediate result. The loop may already be closed.
            if not self._closed:
                try:
                    self._loop.call_soon_threadsafe(self._on_result, lookup, result, error)
                except RuntimeError:
                    if not self._loop.is_closed():
                        raise

        try:
            self._channel.getaddrinfo(
                lookup.name, None, family=socket.AddressFamily(family), type=socket.SOCK_STREAM, callback=on_result
            )
        except pycares.AresError, UnicodeError, ValueError:
            self._loop.call_soon(self._on_result, lookup, None, ares.ARES_EBADNAME)

    def _on_result(self, lookup: _Lookup, result: pycares.AddrInfoResult | None, error: int | None) -> None:
        if self._closed or self._lookups.get(lookup.name) is not lookup:
            return
        try:
            self._add_result(lookup, result, error)
        except Exception as exception:  # noqa: BLE001 - callers must get a result after any error
            self._fail(lookup, exception)

    def _add_result(self, lookup: _Lookup, result: pycares.AddrInfoResult | None, error: int | None) -> None:
        lookup.families_left -= 1
        if result is None:
            lookup.errors.append(ares.ARES_ENODATA if error is None else error)
        else:
            self._add_addresses(lookup, result)
        if not lookup.families_left:
            self._finish(lookup)
        elif lookup.addresses and lookup.grace is None:
            # Some servers never respond for one address family, so wait only briefly for it (RFC 8305, section 3).
            lookup.grace = self._loop.call_later(self._limits.second_family_seconds, self._finish, lookup)

    def _add_addresses(self, lookup: _Lookup, result: pycares.AddrInfoResult) -> None:
        ttls = [node.ttl for node in result.nodes] + [cname.ttl for cname in result.cnames]
        lookup.min_ttl = min([lookup.min_ttl, *ttls])
        lookup.addresses += [node.addr[0].decode("ascii") for node in result.nodes[:ADDRESSES_PER_FAMILY]]

    def _finish(self, lookup: _Lookup) -> None:
        """Complete the lookup with the results so far. Later results are ignored."""
        try:
            resolution = self._build_resolution(lookup)
        except Exception as exception:  # noqa: BLE001 - callers must get a result after any error
            self._fail(lookup, exception)
        else:
            self._complete(lookup, resolution)

    def _fail(self, lookup: _Lookup, exception: Exception) -> None:
        self._on_error("failed to process a DNS response", exception)
        self._complete(lookup, self._failure(ErrorClass.LOCAL, "the DNS response could not be processed"))

    def _complete(self, lookup: _Lookup, resolution: Resolution) -> None:
        self._remove(lookup)
        self._store(lookup.name, resolution)
        for callback, _ in lookup.waiting:
            try:
                callback(resolution)
            except Exception as exception:  # noqa: BLE001 - one callback's bug must not block the others
                self._on_error("a DNS callback failed", exception)

    def _build_resolution(self, lookup: _Lookup) -> Resolution:
        if not lookup.addresses:
            # "No data" says little, so prefer any other error.
            error = next((code for code in lookup.errors if code != ares.ARES_ENODATA), ares.ARES_ENODATA)
            return self._failure(_class_of(error), _MESSAGES.get(error, "the hostname could not be resolved"))
        limits = self._limits
        fresh_until = self._clock() + min(max(lookup.min_ttl, limits.min_ttl), limits.max_ttl)
        return Resolution(fresh_until, addresses=tuple(dict.fromkeys(lookup.addresses)))

    def _time_out(self, lookup: _Lookup, callback: OnResolved) -> None:
        """Report a timeout to one caller. The DNS lookup continues, and its result is still cached."""
        lookup.waiting = [waiter for waiter in lookup.waiting if waiter[0] is not callback]
        callback(self._failure(ErrorClass.DNS_TIMEOUT, _MESSAGES[ares.ARES_ETIMEOUT]))

    def _failure(self, error: ErrorClass, detail: str) -> Resolution:
        return Resolution(self._clock() + self._limits.failure_seconds, error=error, detail=detail)

    def _store(self, name: str, resolution: Resolution) -> None:
        self._cache[name] = resolution
        self._cache.move_to_end(name)
        if len(self._cache) > self._limits.max_cached:
            self._cache.popitem(last=False)


def _class_of(error: int) -> ErrorClass:
    if error == ares.ARES_ETIMEOUT:
        return ErrorClass.DNS_TIMEOUT
    return ErrorClass.LOCAL if error in _LOCAL_ERRORS else ErrorClass.DNS_FAILED
