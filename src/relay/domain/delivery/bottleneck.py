"""Decide whether one of Relay's own limits causes an endpoint's backlog, and how to raise that limit.

A limit is the cause only if deliveries are overdue, the receiver is accepting requests, and the limit is used up.
"""

from __future__ import annotations

import math
import shlex
from dataclasses import dataclass
from uuid import UUID

from relay.domain import ids
from relay.domain.telemetry.maintenance import BacklogLimit, BacklogLimited

MIN_BACKLOG, MIN_WAIT_SECONDS = 20, 2.0
"""Fewer due deliveries, or a shorter wait, are an ordinary burst."""

FAILURE_WINDOW_SECONDS, MAX_FAILURE_SHARE = 10.0, 0.1
"""If a larger share of the recent requests failed, the receiver needs attention before any limit does."""

BUSY, FULL = 0.7, 0.9
"""The use of a concurrency limit at which it can be the cause, and at which it certainly is.

Both are below 1 because a slot is empty between a response and the next claim.
"""

MIN_ARRIVAL_SECONDS = 5.0
"""Deliveries that became due at once count as spread over this period."""

MAX_RATE, MAX_WORKER_SLOTS, MAX_WORKERS = 100_000, 10_000, 64
"""The highest valid `rate_per_second`, `RELAY_GLOBAL_CONCURRENCY` and `RELAY_WORKERS`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Backlog:
    """A measurement of an endpoint's due deliveries. Those that wait for a retry or an ordering key are not due."""

    endpoint: UUID
    name: str
    tenant: str
    rate_per_second: float
    burst: int
    max_in_flight: int
    due: int
    # The ordered deliveries that wait behind one that is due or leased.
    parked: int
    oldest_seconds: float
    newest_seconds: float
    seconds_since_claim: float
    tokens_after_claim: float
    recent_failures: int
    leased: int
    # How long the latest successful deliveries were leased, and how much of that their requests took, on average.
    lease_seconds: float
    request_seconds: float


@dataclass(frozen=True, slots=True)
class Workers:
    """The number of dispatcher workers, the concurrency slots of each, and the deliveries leased by all of them."""

    count: int
    slots: int
    leased: int


def find_bottleneck(backlog: Backlog, workers: Workers) -> BacklogLimited | None:
    """Return the limit that causes the backlog, or None if it is small or has another cause."""
    limit = _exhausted_limit(backlog, workers)
    if limit is None or not _is_behind(backlog, limit):
        return None
    size = backlog.due + backlog.parked
    per_second = backlog.rate_per_second
    if limit is not BacklogLimit.RATE_LIMIT:
        per_second = min(per_second, backlog.leased / backlog.lease_seconds)
    is_failing = backlog.recent_failures > MAX_FAILURE_SHARE * per_second * FAILURE_WINDOW_SECONDS
    is_stalled = backlog.seconds_since_claim > MIN_WAIT_SECONDS + max(1 / per_second, backlog.lease_seconds)
    if is_failing or is_stalled:
        return None
    arrivals = size / max(backlog.oldest_seconds - backlog.newest_seconds, MIN_ARRIVAL_SECONDS)
    value, command = _remedy(limit, backlog, workers, factor=2 * max(arrivals / per_second, 1))
    return BacklogLimited(
        consumer=backlog.name,
        endpoint_id=ids.write(ids.ENDPOINT, backlog.endpoint),
        tenant=backlog.tenant,
        limit=limit,
        value=value,
        backlog=size,
        drain_seconds=math.ceil(size / per_second),
        command=command,
    )


def _is_behind(backlog: Backlog, limit: BacklogLimit) -> bool:
    if backlog.due >= MIN_BACKLOG and backlog.oldest_seconds >= MIN_WAIT_SECONDS:
        return True
    # An ordering key has one delivery due or leased at a time. A higher rate helps only if the keys can go faster.
    rate, keys = backlog.rate_per_second, backlog.due + backlog.leased
    is_large = backlog.parked >= max(MIN_BACKLOG, rate * MIN_WAIT_SECONDS)
    return limit is BacklogLimit.RATE_LIMIT and is_large and rate < keys / backlog.lease_seconds


def _exhausted_limit(backlog: Backlog, workers: Workers) -> BacklogLimit | None:
    # An endpoint gets at most half of a worker's slots, and busy tenants three quarters: see `shares`.
    ceiling = workers.slots // 2
    slots = min(backlog.max_in_flight, ceiling)
    # Every claim empties a small bucket, so also check that the slots could sustain the rate.
    if backlog.tokens_after_claim < 1 and backlog.rate_per_second * backlog.request_seconds < slots * workers.count:
        return BacklogLimit.RATE_LIMIT
    # A lease outlasts its request, and by far if Relay is short of CPU time. More slots would not help then.
    requests_per_lease = min(backlog.request_seconds / backlog.lease_seconds, 1)
    own_use = requests_per_lease * backlog.leased / (workers.count * slots)
    shared_use = requests_per_lease * workers.leased / (workers.count * workers.slots * 3 / 4)
    if not backlog.leased or max(own_use, shared_use) < BUSY:
        return None
    if slots < ceiling and own_use >= min(shared_use, FULL):
        return BacklogLimit.ENDPOINT_CONCURRENCY
    return BacklogLimit.DISPATCHER_CAPACITY


def _remedy(limit: BacklogLimit, backlog: Backlog, workers: Workers, *, factor: float) -> tuple[float, str]:
    """Return the limit's value, and a command that raises it. An endpoint's limit grows by about `factor`."""
    endpoint = ids.write(ids.ENDPOINT, backlog.endpoint)
    change = f"relay endpoints change {endpoint} --tenant {shlex.quote(backlog.tenant)}"
    if limit is BacklogLimit.RATE_LIMIT:
        rate = min(_round_up(backlog.rate_per_second * factor), MAX_RATE)
        return backlog.rate_per_second, f"{change} --rate {rate} --burst {max(rate, backlog.burst)}"
    if limit is BacklogLimit.ENDPOINT_CONCURRENCY:
        slots = min(_round_up(backlog.max_in_flight * factor), workers.slots // 2)
        return backlog.max_in_flight, f"{change} --max-in-flight {slots}"
    # More slots do not help an endpoint that has also reached its `max_in_flight`, as an adaptive one can.
    if workers.slots < MAX_WORKER_SLOTS and backlog.leased < BUSY * backlog.max_in_flight * workers.count:
        return workers.slots, f"export RELAY_GLOBAL_CONCURRENCY={min(2 * workers.slots, MAX_WORKER_SLOTS)}"
    return workers.slots, f"export RELAY_WORKERS={min(workers.count + 1, MAX_WORKERS)}"


def _round_up(value: float) -> int:
    """Round up to 1, 2 or 5 times a power of ten, so that a suggestion rarely changes between measurements."""
    power: int = 10 ** int(math.log10(max(value, 1)))
    return min(step * power for step in (1, 2, 5, 10) if step * power >= value)
