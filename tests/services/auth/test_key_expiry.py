"""Tests for API keys that expire."""

import time
from dataclasses import replace

from tests.gateway.ingest.harness import Harness as Gateway
from tests.support.credentials import bearer
from tests.support.organizations import create_organization
from tests.support.runtime import real_runtime

KEYS = "/v1/keys"
EXPIRY = "2999-01-01T00:00:00.000Z"


async def create(harness, name, **fields):
    return await harness.send("POST", KEYS, {"name": name, "scopes": ["admin"], **fields})


async def test_key_cannot_create_one_that_outlives_it(harness):
    organization = await create_organization(harness, uids=("ada",))
    assert (await create(harness, "latest", expires_at="9999-12-31T23:59:59.999999Z")).status == 201
    secret = (await create(harness, "temporary", expires_at=EXPIRY)).json()["secret"]
    for tenant in (organization.id, "ada"):
        harness.default_headers[:] = [bearer(secret), ("Relay-Tenant", tenant)]
        assert (await create(harness, "inherits")).json()["expires_at"] == EXPIRY
        assert (await create(harness, "shorter", expires_at="2998-01-01")).status == 201
        for expires_at in ("2999-01-02", "2001-01-01", 5):
            assert (await create(harness, "rejected", expires_at=expires_at)).code == "invalid"


async def test_cached_last_key_expires_without_reopening_anonymous_access(harness):
    key = bearer((await create(harness, "only", expires_at=EXPIRY)).json()["secret"])
    skipped = [0.0]
    runtime = replace(real_runtime(), monotonic=lambda: time.monotonic() + skipped[0])
    async with Gateway.start(harness.dsn, pool=harness.database, runtime=runtime) as gateway:
        assert [(await gateway.post(None, key)).status for _ in range(2)] == [202, 202]
        skipped[0] = 1e11
        assert (await gateway.post(None, key)).code == "credential_invalid"
    await harness.sql("update keys set expires_at = now()")
    await harness.sql("update versions set credentials = credentials + 1")
    assert [(await harness.get(KEYS, *headers)).status for headers in ([key], [])] == [401, 401]


async def test_expired_key_does_not_count_as_another_admin(harness):
    own = (await create(harness, "own")).json()
    harness.default_headers[:] = [bearer(own["secret"])]
    await create(harness, "expired", expires_at=EXPIRY)
    await harness.sql("update keys set expires_at = now() where name = 'expired'")
    assert (await harness.send("DELETE", f"{KEYS}/{own['id']}")).code == "last_key"
