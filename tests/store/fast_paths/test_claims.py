"""`claim_unblocked` equals `claim_deliveries`."""

from dataclasses import replace

from tests.store.fast_paths import differences
from tests.store.fast_paths.cases import BLOCKS, FAILING, VARIATIONS, WAITS, check_cases
from tests.store.fast_paths.comparison import assert_same_rows


async def test_claim_unblocked_equals_claim_deliveries(comparison):
    store = comparison.store
    endpoints = await store.add_endpoints(3)

    async def check(case):
        if case.chance(0.2):
            await store.sql(case.choice(list(WAITS.values())), case.choice(endpoints))
        await case.build_queues(endpoints, case.randint(1, 8))
        await case.vary(endpoints, [*VARIATIONS, *FAILING.values()])
        visited = case.some(endpoints)
        allowance = case.allowance(visited)
        if case.obstacle == "stuck":
            allowance = replace(allowance, stuck=visited[:1])
        elif case.obstacle:
            await store.sql(BLOCKS[case.obstacle], case.choice(visited))
        options = {"batch": case.randint(1, 10), "token": case.new_id(), "quorum": case.chance(0.3)}

        async def claim():
            result = await store.queue.claims.claim(visited, lease_seconds=45.0, allowance=allowance, **options)
            # Transaction ids advance between the runs.
            return replace(result, before_xid=result.before_xid > 0)

        fast, general = await comparison.run(claim, fast=True), await comparison.run(claim, fast=False)
        assert fast.result == general.result
        assert_same_rows(fast, general, differences.CLAIM)
        return "claim_unblocked" in fast.taken and bool(case.obstacle or fast.result.deliveries)

    assert await check_cases(comparison, "claim_unblocked", check, ordinary=80, obstacles=(*BLOCKS, "stuck")) >= 50
