"""A restricted customer's daily quotas: the bytes that its changes store, and its repeated resends.

All of a customer's sessions and keys share them, as do the jobs that those start. Work is charged before it runs, so
concurrent work cannot overdraw a quota. A quota refills continuously, so it soon recovers once a leaked key is revoked.

Without publishing, a customer can add this much to the database in a day:

- 90 MB of audit entries, configuration, jobs and test events. Much of it is never freed.
- About 100 MB of the console's session and form tokens, which are freed after 12 hours.
- 10 GB of attempts, from 14,000 tests and 40,000 repeated resends with 12 attempts of 15 KB each. A longer retry policy
  allows more attempts, and a receiver that returns 429 can cause up to 100 more for each delivery.
- An operational event for each change to an endpoint, if its organization subscribes to them.

A test measures the first figure. The others are calculated from the limits. Free resends are limited per event instead
of per day: with 50 endpoints and 10 deleted ones, a customer can send an event four times to each, or 240 times.
"""

import math
from dataclasses import dataclass

from relay.store.db.calls import Queryable, on

DAILY_BYTES = 30_000_000

RESERVE_BYTES = 3_000_000
"""An addition to the storage quota that only the replacement of a secret can use."""

CHANGE_BYTES = 1_500
"""The charge for one audit entry and a small row, with their index entries."""

DAILY_REPEATS = 20_000

FREE_RESENDS = 3
"""A delivery's further resends count as repeats."""

FREE_REMOVED_ENDPOINTS = 10
"""An event's new deliveries count as repeats once it has gone to more removed endpoints than this."""


class QuotaExceeded(Exception):
    """The work does not fit in a quota until `retry_seconds` have passed. The message is for the customer."""

    def __init__(self, message: str, retry_seconds: int) -> None:
        super().__init__(message)
        self.retry_seconds = retry_seconds


@dataclass(frozen=True, slots=True)
class DailyQuota:
    """A quota that holds `size` units, and also refills by that many in a day."""

    name: str
    size: int
    message: str

    async def charge(self, database: Queryable, tenant: str, amount: int, *, reserve: int = 0) -> None:
        """Take `amount`, which must not exceed `size`, from a customer's quota. Can raise `QuotaExceeded`."""
        limit, refill = self.size + reserve, self.size / 86_400
        if not amount or await on(database).fetch_one(
            "use_daily_quota", tenant=tenant, quota=self.name, size=amount, limit=limit, refill=refill
        ):
            return
        used = await on(database).fetch_value("read_daily_quota", tenant, refill, self.name) or 0
        # Add a margin. A request can be charged in several steps, and its retry pays for the earlier steps again.
        missing = max(used + amount - limit, 0) + 2 * amount
        raise QuotaExceeded(self.message, math.ceil(missing / refill) + 20)


STORAGE = DailyQuota("storage", DAILY_BYTES, f"Your changes can store {DAILY_BYTES // 1_000_000} MB a day.")
REPEATS = DailyQuota(
    "repeats", DAILY_REPEATS, f"You can resend {DAILY_REPEATS:,} events a day that were already resent several times."
)
