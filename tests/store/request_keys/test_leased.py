"""A leased key has one holder at a time."""

import os

import pytest

from relay.store.request_keys.leased import KeyLease, ResponseStore
from relay.store.request_keys.outcomes import RequestInProgress, StoredResponse
from tests.store.harness import TENANT

KEY = "v1 abc"
MINE = StoredResponse(201, b"mine")


@pytest.fixture
def store(harness):
    return ResponseStore(harness.database)


def new_lease():
    return KeyLease(TENANT, KEY, os.urandom(16))


async def claim(store, lease):
    return await store.claim(lease, running_seconds=3600, kept_seconds=3600)


async def expire(harness):
    await harness.sql("update request_keys set expires_at = now()")


async def test_the_token_has_its_own_column(harness, store):
    lease = new_lease()
    assert await claim(store, lease) is None
    (row,) = await harness.sql("select lease_token, fingerprint from request_keys")
    assert tuple(row) == (lease.token, None)


async def test_a_request_cannot_change_a_key_that_another_took_over(harness, store):
    lost = new_lease()
    await claim(store, lost)
    await expire(harness)
    assert await claim(store, new_lease()) is None

    await store.keep(lost, MINE)
    await store.abandon(lost)
    await store.release(lost)

    with pytest.raises(RequestInProgress):
        await claim(store, new_lease())
