"""The limits that apply to claims in addition to each endpoint's own."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from uuid import UUID

from relay.domain.delivery.breaker_policy import BreakerPolicy

UNBOUNDED = 1_000_000


@dataclass(frozen=True, slots=True)
class ClaimAllowance:
    """Limits on how many more deliveries this process may claim.

    Attributes:
        busy: The number of deliveries in flight to each endpoint that has any.
        windows: The concurrency limits of endpoints. The process may claim this number minus `busy`.
        others: The limit for each endpoint that is not in `windows`.
        shares: Each endpoint's part of the batch. If empty, the parts are equal.
        stuck: Endpoints that have been at their concurrency limit long enough to record the delay as a deferral.
        is_rate_limited: Whether an endpoint has just waited for its rate limit. The claim then skips its cheap
            statement, which handles only endpoints that no limit blocks.
    """

    busy: Mapping[UUID, int] = field(default_factory=dict)
    windows: Mapping[UUID, int] = field(default_factory=dict)
    others: int = UNBOUNDED
    shares: Mapping[UUID, int] = field(default_factory=dict)
    stuck: Sequence[UUID] = ()
    is_rate_limited: bool = False


FULL_ALLOWANCE = ClaimAllowance()


@dataclass(frozen=True, slots=True)
class QueueLimits:
    """The queue's circuit breaker settings. A `breaker` of None disables circuit breaking.

    `timeout_seconds` is the request timeout for endpoints that do not set their own.
    """

    breaker: BreakerPolicy | None = field(default_factory=BreakerPolicy)
    timeout_seconds: float = 10.0


DEFAULT_LIMITS = QueueLimits()
