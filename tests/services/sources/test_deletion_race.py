"""A confirmed deletion spares a request that is kept after the deletion has started."""

import asyncio

import pytest

from relay.domain import ids
from tests.gateway.api.harness import DEADLINE
from tests.services.sources.management import authenticate
from tests.services.sources.rejections import mistyped, send
from tests.support.installation import eventually


@pytest.mark.parametrize("path", ["sources/{id}/rejections", "sources/{id}", "tenants/{tenant}"])
async def test_a_request_that_commits_during_the_deletion_stops_it(harness, path):
    await authenticate(harness)
    await harness.send("PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
    customer = (await harness.send("PUT", "/v1/tenants/ada", {})).json()["id"]
    harness.default_headers.append(("Relay-Tenant", customer))
    source = await mistyped(harness)
    assert await send(harness, source) == 401
    if path.startswith("tenants"):
        harness.default_headers.pop()
    # The request is hidden by its age until a transaction that holds the gateways' lock reveals it.
    await harness.sql("update rejections set received_at = now() - interval '30 days'")

    async def is_waiting():
        return await harness.sql("select 1 from pg_locks where locktype = 'advisory' and not granted")

    async with harness.database.transaction() as gateway:
        lock = "select pg_advisory_xact_lock(hashtext('rejections'), hashtext($1::uuid::text))"
        await gateway.execute(lock, ids.parse(ids.SOURCE, source["id"]))
        await gateway.execute("update rejections set received_at = now()")
        deletion = asyncio.create_task(harness.send("DELETE", f"/v1/{path.format(**source)}?kept_version=none"))
        await eventually(is_waiting, DEADLINE, "the deletion to wait")

    assert (await deletion).status == 412
    assert await harness.sql("select 1 from rejections r join sources s on s.id = r.source_id and s.removed_at is null")
