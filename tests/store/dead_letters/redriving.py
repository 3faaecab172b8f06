"""Re-drive a receipt through the store."""

from uuid import UUID

from relay.store.dead_letters.redrive import RedrivenDelivery, RedriveStore, RedriveTransaction
from relay.store.dead_letters.requeue import RedriveEffect
from relay.store.request_keys.outcomes import StoredResponse
from tests.store.harness import TENANT

DONE = StoredResponse(202, b"{}")


async def redrive_receipt(
    redrives: RedriveStore, receipt: UUID, *, consumer: str | None = None, tenant: str = TENANT
) -> tuple[tuple[RedrivenDelivery, ...] | None, RedriveEffect]:
    results: list[tuple[RedrivenDelivery, ...] | None] = []

    async def work(redrive: RedriveTransaction) -> StoredResponse:
        results.append(await redrive.receipt(receipt, consumer=consumer))
        return DONE

    outcome = await redrives.perform(tenant, None, work)
    return results[0], outcome.effect
