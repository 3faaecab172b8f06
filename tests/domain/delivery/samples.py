"""Sample pulled deliveries."""

from dataclasses import replace
from datetime import UTC, datetime
from uuid import UUID

from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.pull import LeasedDelivery

IDS = [UUID(int=number) for number in range(4)]
FIRST = LeasedDelivery(*IDS, "worker", "acct_default", False, datetime(2030, 1, 1, tzinfo=UTC), 1, 0, 1, 0.0, False)
LAST = replace(FIRST, generation_attempt=DEFAULT.max_attempts)
