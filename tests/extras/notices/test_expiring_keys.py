"""A team hears before its key expires, and when a producer still uses it afterward."""

from datetime import timedelta

import pytest

from relay.extras.svix.api.app import SvixApi
from tests.extras.notices.team import team
from tests.gateway.api.harness import JSON, MAX_BODY_BYTES
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.notices import pass_time

__all__ = ["team"]


async def create_key(harness, tenant, *, age=90, left=0, idle=0, scope="ingest"):
    """Create a key with these numbers of days, and return the headers that use it."""
    key = await harness.credentials.key(scope, tenant=tenant)
    await harness.sql(
        "update keys set created_at = now() - $2::interval, expires_at = now() + $3::interval,"
        " last_used_at = now() - $4::interval where secret_sha256 = sha256($1)",
        key.secret.encode(),
        *(timedelta(days=days) for days in (age, left, idle)),
    )
    return [bearer(key.secret), JSON]


async def publish(harness, headers):
    body = b'[{"type": "invoice.paid", "payload": {}}]'
    reply = await call(harness.app, "POST", "/v1/events/batch", headers=[*headers, ("relay-tenant", "ada")], body=body)
    assert "error" not in reply.json()["data"][0]


async def listed(harness):
    problems = (await harness.send("GET", "/v1/signals")).json()["problems"]
    return [(problem["kind"], problem["cause"]) for problem in problems]


async def test_key_in_use_is_reported_once(harness, team, organization):
    await team.subscribe()
    await create_key(harness, organization.id, left=8)
    await create_key(harness, organization.id, left=6, age=7)
    await create_key(harness, organization.id, left=6, idle=8)
    await create_key(harness, organization.customers["ada"], left=6)
    assert await team.hear() == []
    await create_key(harness, organization.id, left=6)
    assert await team.hear() == ["chat key_expiring"]
    assert await team.hear(3 * 24 * 60) == []
    assert await listed(harness) == [("key_expiring", None)]


@pytest.mark.parametrize("path", ["/v1/events", "/v1/events/batch", "/api/v1/app/ada/msg"])
async def test_publishing_with_an_expired_key_is_reported_until_it_is_replaced(harness, team, organization, path):
    await team.subscribe()
    app = SvixApi(harness.api.state.deps, max_body_bytes=MAX_BODY_BYTES) if path.startswith("/api") else harness.app
    headers = await create_key(harness, organization.id)
    # Passing time moves the failure into the past, and the existing keys must stay older.
    await harness.sql("update keys set created_at = created_at - interval '1 day'")
    assert (await call(app, "POST", path, headers=headers, body=b"{}")).status == 401
    await harness.producers.flush()
    assert await team.hear(1) == ["chat producer_failing"]
    assert await listed(harness) == [("producer_failing", "key_expired")]
    assert (await harness.sql("select failing_producers('acct_org')::text"))[0][0] == "[]"  # As 0.7.0 reads them.
    assert await team.hear(90) == []
    await publish(harness, await create_key(harness, organization.id, age=0, left=90))
    assert await team.hear() == ["chat producer_recovered"]


async def test_problem_ends_when_a_key_starts_to_publish(harness, organization):
    expired = await create_key(harness, organization.id)
    spare = await create_key(harness, organization.id, age=5, left=90)
    other_producer = await create_key(harness, organization.id, age=5, left=90)
    await publish(harness, other_producer)
    await harness.sql("update journal set receipt_id = first_id_at(now() - interval '1 day')")
    assert (await call(harness.app, "POST", "/v1/events", headers=expired, body=b"{}")).status == 401
    await harness.producers.flush()
    await pass_time(harness, timedelta(minutes=90))
    is_failing = "producer_errors p where is_failing_producer(p)"
    await publish(harness, other_producer)
    await create_key(harness, organization.id, age=0, left=90, scope="admin")  # In use, but not to publish.
    assert await harness.count(is_failing) == 1
    await publish(harness, spare)
    assert await harness.count(is_failing) == 0


async def test_other_uses_of_expired_keys_are_not_recorded(harness, organization):
    requests = [
        ("POST", await create_key(harness, organization.customers["ada"])),
        ("POST", await create_key(harness, organization.id, scope="read")),
        ("GET", await create_key(harness, organization.id, scope="admin")),
    ]
    for method, headers in requests:
        path = "/v1/events" if method == "POST" else "/v1/endpoints"
        assert (await call(harness.app, method, path, headers=headers)).status == 401
    await harness.producers.flush()
    assert await harness.count("producer_errors") == 0
