"""Resolve hostnames with c-ares and check the addresses against the egress policy.

There is one lookup per hostname at a time, with IPv4 and IPv6 queried in parallel. Results and failures are cached
briefly. Only addresses that passed `check_addresses` are returned. Every caller gets a result within its timeout,
regardless of other lookups or bugs.

libcurl's resolver is not used, because it has twenty threads and ten unresponsive hostnames can block them all. c-ares
honors the hosts file and resolves `localhost` itself.
"""

from __future__ import annotations

import asyncio
import socket
from collections import OrderedDict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

import pycares
import pycares.errno as ares

from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.policy import Refusal
from relay.net.limits import ResolverLimits
from relay.net.multi import OnFault

FIRST_TRY_SECONDS = 1.0
TRIES = 4
"""c-ares waits one second for an unknown server and a quarter second for a fast one, doubling with each try.

Four tries leave enough time for a hostname that takes a second to resolve.
"""

ADDRESSES_PER_FAMILY = 8

Judge = Callable[[Iterable[str]], Refusal | None]


@dataclass(frozen=True, slots=True)
class Answer:
    """A lookup result, valid until `fresh_until` on the sender's clock.

    Exactly one of `addresses` (allowed addresses in canonical form), `rejection` and `error` is set.
    """

    fresh_until: float
    addresses: tuple[str, ...] = ()
    refusal: Refusal | None = None
    error: ErrorClass | None = None
    detail: str = ""


Wait = Callable[[Answer], None]

_FAMILIES = (socket.AF_INET6, socket.AF_INET)

_LOCAL_TROUBLE = frozenset(
    {ares.ARES_ECONNREFUSED, ares.ARES_ENOMEM, ares.ARES_EFILE, ares.ARES_ECANCELLED, ares.ARES_EDESTRUCTION}
)
"""Errors that mean no DNS server could be queried. They say nothing about the hostname."""

_SENTENCES = {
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
    waiting: list[tuple[Wait, asyncio.TimerHandle]] = field(default_factory=list)
    addresses: list[str] = field(default_factory=list)
    shortest_ttl: float = float("inf")
    errors: list[int] = field(default_factory=list)
    families_left: int = len(_FAMILIES)
    grace: asyncio.TimerHandle | None = None


class Resolver:
    """One sender's caching resolver. Call its methods only from the thread of `loop`."""

    def __init__(
        self,
        loop: asyncio.AbstractEventLoop,
        *,
        limits: ResolverLimits,
        judge: Judge,
        clock: Callable[[], float],
        on_fault: OnFault,
    ) -> None:
        self._loop = loop
        self._limits = limits
        self._judge = judge
        self._clock = clock
        self._on_fault = on_fault
        self._closed = False
        self._answers: OrderedDict[str, Answer] = OrderedDict()
        self._lookups: dict[str, _Lookup] = {}
        self._channel = pycares.Channel(
            timeout=FIRST_TRY_SECONDS, tries=TRIES, servers=list(limits.servers) if limits.servers else None
        )

    def known(self, name: str) -> Answer | None:
        """Return the cached result, unless it has expired."""
        answer = self._answers.get(name)
        return answer if answer is not None and answer.fresh_until > self._clock() else None

    def resolve(self, name: str, wait: Wait, within: float) -> None:
        """Resolve a hostname and call `callback` once, after this method returns and within `timeout` seconds.

        If this method raises, `callback` is not called.
        """
        lookup = self._lookups.get(name)
        begins = lookup is None
        if lookup is None:
            if len(self._lookups) >= self._limits.lookups:
                self._loop.call_soon(wait, self._failure(ErrorClass.LOCAL, "too many DNS lookups in progress"))
                return
            lookup = self._lookups[name] = _Lookup(name)
        seconds = min(within, self._limits.answer_seconds)
        lookup.waiting.append((wait, self._loop.call_later(seconds, self._give_up, lookup, wait)))
        if begins:
            self._begin(lookup)

    def _begin(self, lookup: _Lookup) -> None:
        try:
            for family in _FAMILIES:
                self._ask(lookup, family)
        except BaseException:
            self._take_out(lookup)
            raise

    def _take_out(self, lookup: _Lookup) -> None:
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
            self._take_out(lookup)
        self._channel.close()

    def _ask(self, lookup: _Lookup, family: int) -> None:
        def answered(result: pycares.AddrInfoResult | None, error: int | None) -> None:
            # This runs on the c-ares thread, or inline for an immediate result. The loop may already be closed.
            if not self._closed:
                try:
                    self._loop.call_soon_threadsafe(self._answered, lookup, result, error)
                except RuntimeError:
                    if not self._loop.is_closed():
                        raise

        try:
            self._channel.getaddrinfo(
                lookup.name, None, family=socket.AddressFamily(family), type=socket.SOCK_STREAM, callback=answered
            )
        except (pycares.AresError, UnicodeError, ValueError):
            self._loop.call_soon(self._answered, lookup, None, ares.ARES_EBADNAME)

    def _answered(self, lookup: _Lookup, result: pycares.AddrInfoResult | None, error: int | None) -> None:
        if self._closed or self._lookups.get(lookup.name) is not lookup:
            return
        try:
            self._take(lookup, result, error)
        except Exception as fault:  # noqa: BLE001 - callers must get a result after any error
            self._fail(lookup, fault)

    def _take(self, lookup: _Lookup, result: pycares.AddrInfoResult | None, error: int | None) -> None:
        lookup.families_left -= 1
        if result is None:
            lookup.errors.append(ares.ARES_ENODATA if error is None else error)
        else:
            self._take_nodes(lookup, result)
        if not lookup.families_left:
            self._finish(lookup)
        elif lookup.addresses and lookup.grace is None:
            # Some servers never respond for one address family, so wait only briefly for it (RFC 8305, section 3).
            lookup.grace = self._loop.call_later(self._limits.second_family_seconds, self._finish, lookup)

    def _take_nodes(self, lookup: _Lookup, result: pycares.AddrInfoResult) -> None:
        ttls = [node.ttl for node in result.nodes] + [cname.ttl for cname in result.cnames]
        lookup.shortest_ttl = min([lookup.shortest_ttl, *ttls])
        lookup.addresses += [node.addr[0].decode("ascii") for node in result.nodes[:ADDRESSES_PER_FAMILY]]

    def _finish(self, lookup: _Lookup) -> None:
        """Complete the lookup with the results so far. Later results are ignored."""
        try:
            answer = self._conclude(lookup)
        except Exception as fault:  # noqa: BLE001 - callers must get a result after any error
            self._fail(lookup, fault)
        else:
            self._settle(lookup, answer)

    def _fail(self, lookup: _Lookup, fault: Exception) -> None:
        self._on_fault("failed to process a DNS response", fault)
        self._settle(lookup, self._failure(ErrorClass.LOCAL, "the DNS response could not be processed"))

    def _settle(self, lookup: _Lookup, answer: Answer) -> None:
        """Cache the result and call the waiting callbacks."""
        self._take_out(lookup)
        self._remember(lookup.name, answer)
        for wait, _ in lookup.waiting:
            try:
                wait(answer)
            except Exception as fault:  # noqa: BLE001 - one callback's bug must not block the others
                self._on_fault("a DNS callback failed", fault)

    def _conclude(self, lookup: _Lookup) -> Answer:
        if not lookup.addresses:
            error = next((each for each in lookup.errors if each != ares.ARES_ENODATA), ares.ARES_ENODATA)
            return self._failure(_class_of(error), _SENTENCES.get(error, "the hostname could not be resolved"))
        refusal = self._judge(lookup.addresses)
        limits = self._limits
        fresh_until = self._clock() + min(max(lookup.shortest_ttl, limits.shortest_ttl), limits.longest_ttl)
        if refusal is not None:
            return Answer(fresh_until, refusal=refusal)
        return Answer(fresh_until, addresses=tuple(dict.fromkeys(lookup.addresses)))

    def _give_up(self, lookup: _Lookup, wait: Wait) -> None:
        """Time out one caller. The lookup continues, so that a late result can serve the next attempt."""
        lookup.waiting = [each for each in lookup.waiting if each[0] is not wait]
        wait(self._failure(ErrorClass.DNS_TIMEOUT, _SENTENCES[ares.ARES_ETIMEOUT]))

    def _failure(self, error: ErrorClass, detail: str) -> Answer:
        return Answer(self._clock() + self._limits.failure_seconds, error=error, detail=detail)

    def _remember(self, name: str, answer: Answer) -> None:
        self._answers[name] = answer
        self._answers.move_to_end(name)
        if len(self._answers) > self._limits.names:
            self._answers.popitem(last=False)


def _class_of(error: int) -> ErrorClass:
    if error == ares.ARES_ETIMEOUT:
        return ErrorClass.DNS_TIMEOUT
    return ErrorClass.LOCAL if error in _LOCAL_TROUBLE else ErrorClass.DNS_FAILED
