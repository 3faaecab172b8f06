"""Re-drive a delivery while a dispatcher runs."""

import hashlib
import os
from uuid import UUID

from relay.domain.telemetry.events import AttemptsRecorded
from relay.store.dead_letters.redrive import RedriveResult, RedriveStore, RedriveTransaction
from relay.store.queue.wakeups import WakeupSender
from relay.store.request_keys.atomic import RequestKey
from relay.store.request_keys.outcomes import StoredResponse
from tests.support.dispatching import TENANT, DispatchHarness


async def request_redrive(harness: DispatchHarness, delivery: UUID, key: str | None = None) -> RedriveResult:
    """Re-drive a delivery, optionally with an idempotency key."""

    async def work(redrive: RedriveTransaction) -> StoredResponse:
        await redrive.delivery(delivery)
        return StoredResponse(202, b"{}")

    redrives = RedriveStore(harness.database, entropy=os.urandom, key_retention_seconds=86_400.0)
    request_key = RequestKey(key, hashlib.sha256(delivery.bytes).digest()) if key else None
    performed = await redrives.perform(TENANT, request_key, work)
    await WakeupSender(harness.database).send()
    return performed


def attempt_count(harness: DispatchHarness) -> int:
    """Return the number of attempts reported so far."""
    return sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded))


async def until_attempts(harness: DispatchHarness, times: int) -> None:
    await harness.until(lambda: attempt_count(harness) >= times)
