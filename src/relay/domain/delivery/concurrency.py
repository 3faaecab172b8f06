"""Adapt an endpoint's concurrency limit to its response times and errors.

A receiver that has run out of capacity queues requests, which delays even its fastest responses. A healthy one may be
slow or uneven, but does not get slower with more requests. Responses are therefore examined in small samples:

- The baseline is the lowest mean response time of any sample.
- The receiver is congested if even a sample's fastest response took over twice the baseline, or a second more than it.
- While it is congested, the limit halves with each round of responses. A round is as many responses as the limit.
  Otherwise, the limit doubles with each round, as long as all concurrency slots are in use.
- If the receiver stays slow at the lowest limit, load is not the cause, and it gets a new baseline.

A healthy receiver also fails now and then. Such errors draw on a small budget that responses refill, and do not count
as failures until it runs out.
"""

import math
from dataclasses import dataclass, field

from relay.domain.delivery.outcome import OutcomeReason

MIN_LIMIT = 4
"""Slow responses never reduce a limit below this. Failures can."""

SAMPLE_SIZE = 8

NOISE_SECONDS = 0.1
"""A delay that is not a sign of congestion, because a handshake or a busy dispatcher can cause it."""

MAX_DELAY_SECONDS = 1.0
"""A delay that is a sign of congestion at any baseline, because a slow receiver has less time left to queue."""

SAMPLES_FOR_NEW_BASELINE = 3
"""The slow samples in a row, at the lowest limit, that replace the baseline. Other dispatchers back off meanwhile."""

RESPONSES_PER_ERROR = 10
MAX_ERROR_BUDGET = 10 * RESPONSES_PER_ERROR
"""Each response adds one to the error budget, and each error costs `RESPONSES_PER_ERROR`."""

MAX_ERRORS_IN_A_ROW = 2
"""More than this suggests an outage, whatever is left of the budget."""

OVERLOAD_STATUSES = frozenset({503, 504})


def may_be_occasional(reason: OutcomeReason, status_code: int | None) -> bool:
    """Return whether a healthy receiver can fail in this way. A timeout, no connection or overload is not healthy."""
    return reason in (OutcomeReason.SERVER_ERROR, OutcomeReason.BROKEN_OFF) and status_code not in OVERLOAD_STATUSES


@dataclass(slots=True)
class AdaptiveConcurrency:
    """One dispatcher's view of a receiver's errors and response times, in seconds."""

    is_congested: bool = False
    _baseline: float = math.inf
    # The response times of the unfinished sample.
    _sample: list[float] = field(default_factory=list)
    # The mean of each consecutive congested sample at the lowest limit.
    _means_at_min_limit: list[float] = field(default_factory=list)
    _error_budget: int = MAX_ERROR_BUDGET
    _errors_in_a_row: int = 0

    def tolerate_error(self) -> bool:
        """Charge an error to the budget, and return whether it is only an occasional one."""
        self._errors_in_a_row += 1
        is_occasional = self._error_budget >= RESPONSES_PER_ERROR and self._errors_in_a_row <= MAX_ERRORS_IN_A_ROW
        self._error_budget = max(0, self._error_budget - RESPONSES_PER_ERROR)
        return is_occasional

    def next_limit(self, limit: int, seconds: float, *, is_limited: bool) -> int:
        """Return the limit after a response that took `seconds`. `is_limited` means that all slots were in use."""
        self._error_budget = min(self._error_budget + 1, MAX_ERROR_BUDGET)
        self._errors_in_a_row = 0
        self._sample.append(seconds)
        if len(self._sample) == SAMPLE_SIZE:
            self._finish_sample(limit)
            if self.is_congested and limit > MIN_LIMIT:
                # Half a slot less per response halves the limit in one round, which is `limit` responses.
                return max(MIN_LIMIT, limit - SAMPLE_SIZE // 2)
        may_grow = limit < MIN_LIMIT or not self.is_congested
        if is_limited and may_grow:
            return limit + 1
        return limit

    def _finish_sample(self, limit: int) -> None:
        mean = sum(self._sample) / SAMPLE_SIZE
        self._baseline = min(self._baseline, mean)
        delay = min(self._sample) - self._baseline
        self.is_congested = delay > min(self._baseline + NOISE_SECONDS, MAX_DELAY_SECONDS)
        self._sample.clear()
        if self.is_congested and limit <= MIN_LIMIT:
            self._means_at_min_limit.append(mean)
            if len(self._means_at_min_limit) < SAMPLES_FOR_NEW_BASELINE:
                return
            self._baseline, self.is_congested = min(self._means_at_min_limit), False
        self._means_at_min_limit.clear()
