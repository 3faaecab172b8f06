"""Decide whether one of Relay's own limits causes an endpoint's backlog, and how to raise that limit.

A limit is the cause only if deliveries are overdue, the receiver is accepting requests, and the limit is used up. The
result is a notice (`BacklogLimited`) with a suggested command that raises the limit.

Measurements are noisy, so keeping a notice and its command takes less evidence than creating them.

A "slot" is one unit of a concurrency limit. A "leased" delivery is one that a dispatcher has claimed.
"""

import math
import shlex
from dataclasses import dataclass
from typing import NamedTuple
from uuid import UUID

from relay.domain import ids
from relay.domain.endpoints.config import OPTIONS
from relay.domain.endpoints.options import format_value
from relay.domain.telemetry.maintenance import BacklogLimit, BacklogLimited

MIN_BACKLOG, MIN_WAIT_SECONDS = 20, 2.0
"""Fewer due deliveries, or a shorter wait, are an ordinary burst."""

MIN_DRAIN_SECONDS, MIN_SHRINKING_DRAIN_SECONDS = 5.0, 30.0
"""A backlog that drains sooner needs no notice. The second value applies if it is not growing and has no notice yet."""

FAILURE_WINDOW_SECONDS, MAX_FAILURE_SHARE, MAX_ONGOING_FAILURE_SHARE = 10.0, 0.25, 0.5
"""If a larger share of the recent requests failed, the receiver needs attention before any limit does."""

HEADROOMS = (2.0, 1.25, 3.2)
"""The send rates to suggest, as multiples of the arrival rate, while a backlog grows.

A new suggestion uses the first. The other two keep it stable: the previous suggestion stays if any value produces it.
"""

TARGET_DRAIN_SECONDS = (60.0, 120.0, 20.0)
"""How soon the suggested rate should drain a backlog that has stopped growing. The values are used like `HEADROOMS`."""

STEADY_ADVICE_SECONDS = 300.0
"""Until a backlog is this old, its suggested rate never falls. A load test gets the same advice during and after it."""

BUSY, FULL = 0.7, 0.9
"""The utilization at which a concurrency limit can be the cause (`BUSY`), and at which it certainly is (`FULL`).

Both are below 1 because a slot is empty between a response and the next claim.
"""

MIN_ARRIVAL_SECONDS = 5.0
"""The shortest period over which the arrival rate is averaged, for deliveries that all became due at once."""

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
    # The ages of the oldest and the newest due delivery.
    oldest_seconds: float
    newest_seconds: float
    # The arrival rate in the last quarter of the backlog's age.
    recent_per_second: float
    # The time since the endpoint's last claim, and the tokens left in the rate limit's token bucket after that claim.
    seconds_since_claim: float
    tokens_after_claim: float
    # Whether the bucket was empty within the last second. A batch of tokens can take several claims to spend.
    has_awaited_tokens: bool
    recent_failures: int
    leased: int
    # Averages of the latest successful deliveries: the duration of the lease, and of the request within it.
    lease_seconds: float
    request_seconds: float


@dataclass(frozen=True, slots=True)
class Workers:
    """The number of dispatcher workers, the concurrency slots of each, and the deliveries leased by all of them."""

    count: int
    slots: int
    leased: int


class _Remedy(NamedTuple):
    """A command that raises a limit, and the endpoint options that it sets."""

    command: str
    options: dict[str, int | bool]


def find_bottleneck(backlog: Backlog, workers: Workers, previous: BacklogLimited | None) -> BacklogLimited | None:
    """Return the limit that causes the backlog, or None if it is small or has another cause.

    `previous` is the endpoint's notice from the last measurement.
    """
    limit = _exhausted_limit(backlog, workers)
    if limit is None or not _is_behind(backlog, limit):
        return None
    size = backlog.due + backlog.parked
    sends_per_second = backlog.rate_per_second
    if limit is not BacklogLimit.RATE_LIMIT:
        sends_per_second = min(sends_per_second, backlog.leased / backlog.lease_seconds)
    limit_value = {
        BacklogLimit.RATE_LIMIT: backlog.rate_per_second,
        BacklogLimit.ENDPOINT_CONCURRENCY: backlog.max_in_flight,
        BacklogLimit.DISPATCHER_CAPACITY: workers.slots,
    }[limit]
    has_notice = previous is not None and (previous.limit, previous.value) == (limit, limit_value)

    # Raising the limit does not help if the receiver fails, claims have stopped, or the backlog drains soon anyway.
    max_failure_share = MAX_ONGOING_FAILURE_SHARE if has_notice else MAX_FAILURE_SHARE
    is_failing = backlog.recent_failures > max_failure_share * sends_per_second * FAILURE_WINDOW_SECONDS
    expected_claim_interval = max(1 / sends_per_second, backlog.lease_seconds)
    is_stalled = backlog.seconds_since_claim > MIN_WAIT_SECONDS + expected_claim_interval
    arrival_seconds = max(backlog.oldest_seconds - backlog.newest_seconds, MIN_ARRIVAL_SECONDS)
    arrivals_per_second = size / arrival_seconds
    is_growing = arrivals_per_second > sends_per_second and backlog.newest_seconds < MIN_WAIT_SECONDS
    min_drain_seconds = MIN_DRAIN_SECONDS if is_growing or has_notice else MIN_SHRINKING_DRAIN_SECONDS
    drains_soon = size / sends_per_second < min_drain_seconds
    if is_failing or is_stalled or drains_soon:
        return None

    is_young = backlog.oldest_seconds < STEADY_ADVICE_SECONDS and not backlog.parked  # Parked ones have no known age.
    min_target = previous.suggested_options.get("rate_per_second", 0) if previous and has_notice and is_young else 0
    remedies = [
        _remedy(limit, backlog, workers, target=max(target, min_target))
        for target in _target_rates(backlog, arrivals_per_second, sends_per_second)
    ]
    remedy = _choose_remedy(remedies, previous)
    return BacklogLimited(
        consumer=backlog.name,
        endpoint_id=ids.write(ids.ENDPOINT, backlog.endpoint),
        tenant=backlog.tenant,
        limit=limit,
        value=limit_value,
        backlog=size,
        drain_seconds=math.ceil(size / sends_per_second),
        command=remedy.command,
        suggested_options=remedy.options,
    )


def _choose_remedy(remedies: list[_Remedy], previous: BacklogLimited | None) -> _Remedy:
    """Keep the previous notice's remedy while it still fits. Otherwise return the first."""
    for remedy in remedies:
        if previous is not None and remedy.command == previous.command:
            return remedy
    return remedies[0]


def _target_rates(backlog: Backlog, average_arrival_rate: float, send_rate: float) -> list[float]:
    """Return the send rates that a suggestion may aim for, with the preferred one first. All rates are per second."""
    recent_arrival_rate = backlog.recent_per_second
    size = backlog.due + backlog.parked
    if recent_arrival_rate <= send_rate:  # The backlog has stopped growing.
        return [max(recent_arrival_rate + size / seconds, 2 * send_rate) for seconds in TARGET_DRAIN_SECONDS]
    # The average is steadier than the recent rate, but an earlier burst inflates it.
    is_average_inflated = average_arrival_rate > 2 * recent_arrival_rate
    demand = recent_arrival_rate if is_average_inflated else max(average_arrival_rate, send_rate)
    return [headroom * demand for headroom in HEADROOMS]


def _is_behind(backlog: Backlog, limit: BacklogLimit) -> bool:
    """Return whether the backlog is more than an ordinary burst."""
    if backlog.due >= MIN_BACKLOG and backlog.oldest_seconds >= MIN_WAIT_SECONDS:
        return True
    # An ordered backlog is mostly parked, because each ordering key has only one delivery due or leased at a time.
    # A higher rate limit helps it only if the keys together could go faster than the current limit.
    rate, active_keys = backlog.rate_per_second, backlog.due + backlog.leased
    is_large = backlog.parked >= max(MIN_BACKLOG, rate * MIN_WAIT_SECONDS)
    return limit is BacklogLimit.RATE_LIMIT and is_large and rate < active_keys / backlog.lease_seconds


def _exhausted_limit(backlog: Backlog, workers: Workers) -> BacklogLimit | None:
    """Return the limit that the endpoint has used up, if any."""
    ceiling = workers.slots // 2  # An endpoint gets at most half of a worker's slots.
    slots = min(backlog.max_in_flight, ceiling)
    # Every claim empties a small token bucket, so an empty one proves little. The slots must also allow a higher rate.
    is_out_of_tokens = backlog.tokens_after_claim < 1 or backlog.has_awaited_tokens
    slots_needed_at_rate_limit = backlog.rate_per_second * backlog.request_seconds
    if is_out_of_tokens and slots_needed_at_rate_limit < slots * workers.count:
        return BacklogLimit.RATE_LIMIT
    # Count only the part of a lease that its request takes. The rest is long if Relay is short of CPU time, and more
    # slots would not help then.
    sending_share = min(backlog.request_seconds / backlog.lease_seconds, 1)
    endpoint_utilization = sending_share * backlog.leased / (workers.count * slots)
    # Busy tenants get at most three quarters of the slots: see `relay.domain.delivery.shares`.
    dispatcher_utilization = sending_share * workers.leased / (workers.count * workers.slots * 3 / 4)
    if not backlog.leased or max(endpoint_utilization, dispatcher_utilization) < BUSY:
        return None
    # `slots < ceiling` means that `max_in_flight`, and not the worker's size, limits the endpoint.
    if slots < ceiling and endpoint_utilization >= min(dispatcher_utilization, FULL):
        return BacklogLimit.ENDPOINT_CONCURRENCY
    return BacklogLimit.DISPATCHER_CAPACITY


def _remedy(limit: BacklogLimit, backlog: Backlog, workers: Workers, *, target: float) -> _Remedy:
    if limit is BacklogLimit.DISPATCHER_CAPACITY:
        return _Remedy(_capacity_remedy(backlog, workers), options={})
    options = _raised_options(limit, backlog, workers, target=target)
    return _Remedy(_update_command(backlog, options), options)


def _raised_options(limit: BacklogLimit, backlog: Backlog, workers: Workers, *, target: float) -> dict[str, int | bool]:
    """Return new option values that raise `limit`, and any other endpoint limit too low for `target` sends a second."""
    options: dict[str, int | bool] = {}
    rate = min(_round_up(target), MAX_RATE)
    if target > backlog.rate_per_second:
        options["rate_per_second"] = rate
        options["burst"] = max(rate, backlog.burst)
    slots = rate * backlog.request_seconds / workers.count  # The slots that this rate needs in each worker.
    ceiling = workers.slots // 2  # An endpoint gets at most half of a worker's slots.
    if limit is BacklogLimit.ENDPOINT_CONCURRENCY:
        slots = max(slots, 2 * backlog.max_in_flight)
    if min(slots, ceiling) > backlog.max_in_flight:
        options["max_in_flight"] = min(_round_up(slots), ceiling)
        if backlog.recent_failures:
            # Otherwise each failure halves the concurrency, which then never reaches the new limit.
            options["adaptive_concurrency"] = True
    return options


def _update_command(backlog: Backlog, options: dict[str, int | bool]) -> str:
    flags = {option.name: option.flag for option in OPTIONS}
    words = ["relay", "endpoints", "update", ids.write(ids.ENDPOINT, backlog.endpoint), "--tenant", backlog.tenant]
    for name, value in options.items():
        words += [flags[name], format_value(value)]
    return shlex.join(words)


def _capacity_remedy(backlog: Backlog, workers: Workers) -> str:
    """Return a command that gives each dispatcher worker more slots, or else adds a worker."""
    # More slots do not help an endpoint that has also reached its `max_in_flight`, as an adaptive one can.
    if workers.slots < MAX_WORKER_SLOTS and backlog.leased < BUSY * backlog.max_in_flight * workers.count:
        return f"export RELAY_GLOBAL_CONCURRENCY={min(2 * workers.slots, MAX_WORKER_SLOTS)}"
    return f"export RELAY_WORKERS={min(workers.count + 1, MAX_WORKERS)}"


def _round_up(value: float) -> int:
    """Round up to 1, 2 or 5 times a power of ten, so that a suggestion rarely changes between measurements."""
    power: int = 10 ** int(math.log10(max(value, 1)))
    return min(step * power for step in (1, 2, 5, 10) if step * power >= value)
