"""The pruner loop."""

import pytest

from relay.domain.telemetry.events import Loop, LoopSucceeded
from tests.support.dispatching import DispatchHarness

pytestmark = pytest.mark.usefixtures("housekeeping")


async def test_dispatcher_deletes_expired_idempotency_keys(harness: DispatchHarness) -> None:
    await harness.execute(
        "insert into idempotency_keys (tenant, source, key, fingerprint, receipt_id, journal_day, answer_head,"
        " answer_tail, expires_at) select 'acct_default', 'anonymous', 'k' || n, '', gen_random_uuid(), current_date,"
        " '', '', now() - interval '1 second' from generate_series(1, 1500) as n"
    )
    await harness.execute(
        "insert into request_keys (tenant, key, fingerprint, expires_at) values ('acct_default', 'k', '', now())"
    )
    await harness.execute(
        "insert into signed_requests (tenant, source, digest, fingerprint, expires_at)"
        " values ('acct_default', 'billing', '', '', now())"
    )
    async with harness.dispatching():
        await harness.until(
            lambda: sum(each.handled for each in harness.emitted(LoopSucceeded) if each.loop is Loop.PRUNER) == 1502
        )
