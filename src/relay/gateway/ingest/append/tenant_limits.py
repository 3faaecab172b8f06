"""Keep one tenant's flood of events from crowding out the others in the append queue."""

import math
from collections import Counter
from collections.abc import Iterable

from relay.gateway.ingest.append.submission import Submission
from relay.web.errors import Problem, too_many_requests

BLOCK_SECONDS = 0.1
"""Maximum time to reject a tenant's events without asking the database. A raised limit applies within this time."""


def rate_limited(wait_seconds: float) -> Problem:
    """Return the error for an event whose tenant may post again in `wait_seconds`."""
    seconds = max(1, math.ceil(wait_seconds))
    detail = f"The tenant exceeded its limit of events per second. Send the event again in {seconds} s."
    return too_many_requests(detail, seconds)


class BlockedTenants:
    """The tenants whose rate limit the database has just found exhausted. Times are monotonic seconds."""

    def __init__(self) -> None:
        self._blocked: dict[str, tuple[float, Problem]] = {}  # By tenant: when its block ends, and the error to return.
        self._all_expire_at = 0.0

    def __bool__(self) -> bool:
        return bool(self._blocked)

    def block(self, tenant: str, wait_seconds: float, now: float) -> None:
        until = now + min(wait_seconds, BLOCK_SECONDS)
        self._blocked[tenant] = (until, rate_limited(wait_seconds))
        self._all_expire_at = max(self._all_expire_at, until)

    def rejection(self, submission: Submission, now: float) -> Problem | None:
        """Return the error for an event that is certain to exceed the limit, or None.

        An event with an idempotency key may repeat an accepted one, which only the database can tell. A vendor's event
        is exempt from the limit, unless its source belongs to a restricted customer.
        """
        if now >= self._all_expire_at:
            self._blocked.clear()
        until, problem = self._blocked.get(submission.envelope.tenant, (now, None))
        vendor = submission.caller.presented.vendor
        is_certain = now < until and submission.key is None and (vendor is None or vendor.is_restricted)
        return problem if is_certain else None


class QueueUsage:
    """The number of waiting events and their payload bytes, by tenant."""

    def __init__(self, waiting: Iterable[Submission]) -> None:
        self.events: Counter[str] = Counter()
        self.bytes: Counter[str] = Counter()
        for submission in waiting:
            self.add(submission.envelope.tenant, 1, len(submission.envelope.payload))

    def add(self, tenant: str, count: int, size: int) -> None:
        self.events[tenant] += count
        self.bytes[tenant] += size
