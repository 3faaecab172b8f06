"""A leased key has one holder at a time, also among the gateways of the previous release."""

import os

import pytest

from relay.store.request_keys.leased import KeyLease, ResponseStore
from relay.store.request_keys.outcomes import RequestInProgress, StoredResponse
from tests.store.harness import TENANT

KEY = "v1 abc"
MINE, THEIRS = StoredResponse(201, b"mine"), StoredResponse(201, b"theirs")

# The statements of 0.13.0, which keeps its lease token in `fingerprint`. Remove in 0.15.0.
OLD_RESERVE = """
insert into request_keys as k (tenant, key, fingerprint, running_until, expires_at)
values ($1, $2, 'token', now() + interval '1 hour', now() + interval '1 hour')
on conflict (tenant, key) do update
    set fingerprint = excluded.fingerprint, status = null, answer = null,
        running_until = excluded.running_until, expires_at = excluded.expires_at
    where k.expires_at <= now()
returning k.key
"""
OLD_SAVE = "update request_keys set status = 201, answer = 'theirs' where fingerprint = 'token'"
OLD_RELEASE = "delete from request_keys where fingerprint = 'token'"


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


@pytest.mark.parametrize("is_successor_old", [False, True])
async def test_a_request_cannot_change_a_key_that_another_took_over(harness, store, is_successor_old):
    lost = new_lease()
    await claim(store, lost)
    await expire(harness)
    if is_successor_old:
        assert await harness.sql(OLD_RESERVE, TENANT, KEY)
    else:
        assert await claim(store, new_lease()) is None

    await store.keep(lost, MINE)
    await store.abandon(lost)
    await store.release(lost)

    with pytest.raises(RequestInProgress):
        await claim(store, new_lease())


async def test_the_previous_release_can_neither_take_nor_change_a_key_that_is_held(harness, store):
    await harness.sql(OLD_RESERVE, TENANT, KEY)
    await expire(harness)
    lease = new_lease()
    assert await claim(store, lease) is None

    assert not await harness.sql(OLD_RESERVE, TENANT, KEY)
    await store.keep(lease, MINE)
    await harness.sql(OLD_SAVE)
    await harness.sql(OLD_RELEASE)

    assert await claim(store, new_lease()) == MINE


async def test_a_response_of_the_previous_release_is_repeated(harness, store):
    await harness.sql(OLD_RESERVE, TENANT, KEY)
    await harness.sql(OLD_SAVE)
    assert await claim(store, new_lease()) == THEIRS
