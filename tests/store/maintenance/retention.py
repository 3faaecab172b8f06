"""Create old events, run retention, and count the rows that remain."""

from uuid import UUID

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.store.maintenance.retention import PruneResult, Retention
from tests.store.harness import Harness, attempt
from tests.store.verification import run_verification
from tests.support.partitions import backdate, prune_day

DELIVERED_DAYS, DEAD_DAYS, ATTEMPT_DAYS = 30.0, 90.0, 30.0


async def run_retention(retention: Retention) -> list[tuple[PruneResult, int, int]]:
    """Run one full retention round and return (result, removed, kept) for each day."""
    while (await retention.expire_dead_letters(DEAD_DAYS, batch=100)).dead_letters:
        pass
    found = []
    for day in await retention.days_to_prune(min(DELIVERED_DAYS, DEAD_DAYS)):
        pruned = await prune_day(retention, day, DELIVERED_DAYS)
        found.append((pruned.result, pruned.gone, pruned.kept))
    return found


async def delivered(world: Harness, *to: UUID, days: int, number: int = 1) -> list[UUID]:
    """Create events that were fully delivered `days` ago."""
    receipts = await world.enqueue(number, *(to or [await world.add_endpoint()]))
    await world.record(*(attempt(each) for each in (await world.claim()).deliveries))
    return await backdate(world.database, receipts, days)


async def dead(world: Harness, *, days: int) -> UUID:
    """Create an event that has been a dead letter for `days`."""
    (receipt,) = await world.enqueue(1, await world.add_endpoint())
    await world.record(attempt(await world.claim_one(), DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    return (await backdate(world.database, [receipt], days))[0]


async def row_counts(world: Harness) -> dict[str, int]:
    """Count the rows in each table that holds part of an event."""
    tables = ("journal", "receipts", "deliveries", "past_generations")
    return {table: await world.count_rows(table) for table in tables}


NOTHING = {"journal": 0, "receipts": 0, "deliveries": 0, "past_generations": 0}


async def verifies(world: Harness) -> bool:
    return (await run_verification(world)).ok
