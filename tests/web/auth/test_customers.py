"""Tests for the cache of customers."""

import asyncio

from relay.domain.auth.tenants import Customer
from relay.web.auth.customers import CustomerCache


async def test_concurrent_lookups_share_a_query_and_the_cache_is_bounded():
    queries = []

    async def find(wanted):
        queries.append(set(wanted))
        await asyncio.sleep(0)
        return {key: Customer(f"acct_{key[1]}", key[0], key[1]) for key in wanted}

    cache, keys = CustomerCache(find, capacity=3), [("acct_org", f"c{n}") for n in range(5)]
    results = await asyncio.gather(*(cache.latest([key]) for key in keys))
    assert [result[key].uid for key, result in zip(keys, results, strict=True)] == [uid for _, uid in keys]
    assert queries == [{keys[0]}, set(keys[1:])]
    assert sum(cache.cached(key) is not None for key in keys) == 3
