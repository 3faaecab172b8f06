"""A dispatcher that starts does not send the deliveries that expired while none was running."""

from dataclasses import replace

from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry.events import AttemptsRecorded
from tests.support.dispatching import DEADLINE, TUNING


async def test_expired_backlog_is_not_sent_at_startup(harness, housekeeping, receiver, monkeypatch):
    # One delivery per step, so that the expirer cannot finish before the first claim by luck.
    monkeypatch.setattr("relay.dispatcher.maintenance.expiry.BATCH", 1)
    expired = await harness.events(10, await harness.endpoint(receiver.url(), max_age_seconds=1))
    await harness.execute("update deliveries set id = overlay(id::text placing '0000' from 1)::uuid")
    await harness.event(await harness.endpoint(receiver.url()))
    async with harness.dispatching(replace(TUNING, expiry_wait_seconds=DEADLINE)):
        await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    async with harness.database.connection() as connection:
        rows = await connection.fetch(
            "select dead_reason::text, attempts from deliveries where receipt_id = any($1)", expired
        )
    assert [tuple(row) for row in rows] == [(DeadReason.TOO_OLD, 0)] * 10
