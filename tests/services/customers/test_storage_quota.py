"""A restricted customer can store only so much in a day, and a used-up quota stops nothing that is urgent."""

import asyncio
import json
from secrets import token_urlsafe

import pytest

from relay.store.auth.quotas import DAILY_BYTES, RESERVE_BYTES
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.customers.access import portal_headers, restrict, use_own_key
from tests.support.credentials import bearer

MOST_IN_A_DAY = 90_000_000
"""The figure in docs/reference/limits.md.

The test makes changes with incompressible values, and adds up the rows' stored sizes, with 100 bytes for each index
entry. It scales each result to a full quota, its reserve and a day's refill. WAL and dead rows are not counted.
"""

CHARGED_IN_A_DAY = 2 * DAILY_BYTES + RESERVE_BYTES


@pytest.fixture
async def customer(harness, organization):
    """Use a restricted key of the customer `ada`, and return that customer's ID."""
    await restrict(harness, organization.id)
    await use_own_key(harness, organization)
    return organization.customers["ada"]


async def ok(harness, method, path, body=None):
    reply = await harness.send(method, path, body)
    assert reply.status < 300, reply
    return reply.json() if reply.body else None


async def set_used(harness, customer, used):
    await harness.sql("delete from portal_usage")
    await harness.sql("insert into portal_usage values ($1, 'storage', now(), $2)", customer, used)


async def use_up(harness, customer):
    """Use the quota and some of the reserve, so that a slow test cannot see a refill."""
    await set_used(harness, customer, DAILY_BYTES + RESERVE_BYTES // 2)


def noise(length):
    """Return text that PostgreSQL cannot compress."""
    return "a" + token_urlsafe(length)[: length - 2] + "z"


def types(count, prefix=""):
    return [prefix + noise(230) for _ in range(count)]


async def new_endpoint(harness, **fields):
    """Create an endpoint with a name of the most bytes, and return its path."""
    name = noise(8) + "\N{ROCKET}" * 92
    return f"{ENDPOINTS}/{(await harness.create(name=name, **fields))['id']}"


async def new_source(harness, name="shop"):
    source = await ok(harness, "POST", "/v1/sources", {"name": name, "provider": "github", "secret": noise(32)})
    return f"/v1/sources/{source['id']}"


async def replace_endpoints(harness):
    for _ in range(10):
        await ok(harness, "DELETE", await new_endpoint(harness))


async def replace_large_endpoints(harness):
    for _ in range(3):
        await ok(harness, "DELETE", await new_endpoint(harness, event_types=types(220), description=noise(10_000)))


async def change_the_largest_audited_values(harness):
    path = await new_endpoint(harness, when_disabled="skip")
    await ok(harness, "POST", f"{path}/disable")
    for _ in range(30):
        fields = {"event_types": types(21), "description": noise(4_900), "filter": {"id": noise(4_000)}}
        await ok(harness, "PATCH", path, fields)


async def disable_a_large_subscription(harness):
    path = await new_endpoint(harness, when_disabled="skip", event_types=types(220))
    for _ in range(10):
        await ok(harness, "POST", f"{path}/disable")
        await ok(harness, "POST", f"{path}/resume")


async def rotate_and_read_secrets(harness):
    path = await new_endpoint(harness)
    for _ in range(15):
        await ok(harness, "POST", f"{path}/rotate-secret")
        await ok(harness, "GET", f"{path}/secret")


async def replace_keys(harness):
    for _ in range(20):
        key = await ok(harness, "POST", "/v1/keys", {"name": noise(60), "scopes": ["read"]})
        await ok(harness, "DELETE", f"/v1/keys/{key['id']}")


async def replace_sources(harness):
    for _ in range(10):
        await ok(harness, "DELETE", await new_source(harness, noise(100)))


async def change_a_source_with_handlers(harness):
    path = await new_source(harness)
    for _ in range(5):
        await new_endpoint(harness, source="shop", event_types=types(20, "github."))
    for _ in range(10):
        await ok(harness, "PATCH", path, {"type_prefix": noise(6), "secret": noise(32)})


async def add_schemas(harness):
    for _ in range(10):
        await ok(harness, "PUT", f"/v1/schemas/{noise(200)}/v1", {"description": noise(60_000)})


async def erase_subjects(harness):
    for _ in range(20):
        await ok(harness, "POST", "/v1/erasures", {"subject": noise(8)})


async def start_and_cancel_replays(harness):
    path = await new_endpoint(harness)
    for _ in range(15):
        replay = await ok(
            harness, "POST", f"{path}/replays", {"since": "2020-01-01", "mode": "all", "types": types(21)}
        )
        await ok(harness, "DELETE", f"/v1/replays/{replay['id']}")


async def send_test_events(harness):
    path = await new_endpoint(harness)
    for _ in range(15):
        await ok(harness, "POST", f"{path}/test")


async def live_bytes(harness):
    """Return the size of all rows. A row's header counts as 40 bytes, and each index entry as 100."""
    total = 0
    for (table,) in await harness.sql("select name from table_policies()"):
        columns = await harness.sql(
            "select attname from pg_attribute where attrelid = $1::text::regclass and attnum > 0 and not attisdropped",
            table,
        )
        values = " + ".join(f'coalesce(pg_column_size("{name}"), 0)' for (name,) in columns)
        overhead = "40 + 100 * (select count(*) from pg_index where indrelid = $1::text::regclass)"
        [(size,)] = await harness.sql(f"select coalesce(sum({values} + {overhead}), 0)::bigint from {table}", table)  # noqa: S608 - the names come from the catalog
        total += size
    return total


@pytest.mark.parametrize(
    "workload",
    [
        replace_endpoints,
        replace_large_endpoints,
        change_the_largest_audited_values,
        disable_a_large_subscription,
        rotate_and_read_secrets,
        replace_keys,
        replace_sources,
        change_a_source_with_handlers,
        add_schemas,
        erase_subjects,
        start_and_cancel_replays,
        send_test_events,
    ],
)
async def test_a_day_of_changes_fits_the_documented_size(harness, customer, workload):
    start = DAILY_BYTES // 10  # A quota that is never full loses none of its refill.
    await set_used(harness, customer, start)
    [(started_at,)] = await harness.sql("select since from portal_usage")
    before = await live_bytes(harness)
    await workload(harness)
    after = await live_bytes(harness)
    [(used, ended_at)] = await harness.sql("select used, since from portal_usage where quota = 'storage'")
    charged = used - start + DAILY_BYTES * (ended_at - started_at).total_seconds() / 86_400
    total = (after - before) * CHARGED_IN_A_DAY / charged
    assert 0 < total < MOST_IN_A_DAY


async def test_audit_log_omits_only_very_large_values(harness):
    path = await new_endpoint(harness, event_types=types(220))
    await ok(harness, "PATCH", path, {"event_types": ["small"], "burst": 7})
    await ok(harness, "PATCH", path, {"description": "\N{ROCKET}" * 2_000})
    await ok(harness, "POST", f"{path}/replays", {"since": "2020-01-01", "mode": "all", "types": types(100)})
    entries = await harness.pages("/v1/audit")
    assert len(json.dumps(entries, ensure_ascii=False)) < 5_000
    changes = {change["field"]: (change["hidden"], change["new"]) for entry in entries for change in entry["changes"]}
    assert changes == {"event_types": (True, None), "description": (True, None), "burst": (False, 7)}


async def test_new_keys_and_sessions_share_the_quota_but_others_do_not(harness, organization, customer):
    child = await ok(harness, "POST", "/v1/keys", {"name": "child", "scopes": ["admin"]})
    await use_up(harness, customer)
    for headers in ([bearer(child["secret"])], await portal_headers(harness, organization, "ada")):
        harness.default_headers[:] = headers
        assert (await harness.send("POST", ENDPOINTS, {"url": URL})).json()["code"] == "rate_limited"
    harness.default_headers[:] = await portal_headers(harness, organization, "bob")
    await harness.create()
    organization.act_in("ada")
    await harness.create()


async def test_concurrent_changes_cannot_overdraw_the_quota(harness, customer):
    await set_used(harness, customer, DAILY_BYTES - 125_000)
    schema = {"description": noise(60_000)}
    replies = await asyncio.gather(*(harness.send("PUT", f"/v1/schemas/t{n}/v1", schema) for n in range(5)))
    assert sorted(reply.status for reply in replies) == [201, 201, 429, 429, 429]


async def test_change_that_could_never_fit_is_left_to_the_organization(harness, organization, customer):
    path, own_key = await new_source(harness), list(harness.default_headers)
    organization.act_in("ada")
    for _ in range(125):
        await new_endpoint(harness, source="shop", event_types=types(220, "github."), description=noise(10_000))
    harness.default_headers[:] = own_key
    assert (await harness.send("PATCH", path, {"type_prefix": "other"})).status == 422
    await ok(harness, "PATCH", path, {"secret": noise(32)})


async def test_change_succeeds_after_retry_after(harness, customer):
    await use_up(harness, customer)
    large = {"url": URL, "event_types": types(220)}
    seconds = (await harness.send("POST", ENDPOINTS, large)).json()["retry_after_seconds"]
    await harness.sql("update portal_usage set since = since - $1::integer * interval '1 second'", seconds)
    await ok(harness, "POST", ENDPOINTS, large)


async def test_used_up_quota_allows_publishing_pulling_and_acknowledging(harness, organization, customer):
    own_key = list(harness.default_headers)
    organization.act_in("ada")
    queue = await ok(harness, "POST", ENDPOINTS, {"name": "queue", "transport": "pull"})
    harness.default_headers[:] = own_key
    await set_used(harness, customer, 2 * DAILY_BYTES)
    event = await harness.post_event()
    await harness.post_batch(2)
    path = f"{ENDPOINTS}/{queue['id']}"
    leases = [item["lease"] for item in (await ok(harness, "POST", f"{path}/receive", {}))["data"]]
    await ok(harness, "POST", f"{path}/ack", {"leases": leases})
    await ok(harness, "DELETE", f"/v1/receipts/{event['receipt_id']}/payload")


async def test_used_up_quotas_allow_revoking_credentials(harness, customer):
    key = await ok(harness, "POST", "/v1/keys", {"name": "leaked", "scopes": ["admin"]})
    endpoint, source = await new_endpoint(harness), await new_source(harness)
    await new_endpoint(harness, source="shop")
    await use_up(harness, customer)
    await harness.sql("insert into portal_usage values ($1, 'changes', now(), 1000000)", customer)
    assert (await harness.send("PATCH", source, {"type_prefix": "other"})).status == 429
    await ok(harness, "POST", f"{endpoint}/rotate-secret", {"overlap_seconds": 0})
    await ok(harness, "POST", f"{source}/rotate", {"secret": noise(32)})
    await ok(harness, "PATCH", source, {"secret": noise(32)})
    await harness.sql("update portal_usage set used = $1", 2 * DAILY_BYTES)
    assert (await harness.send("POST", f"{endpoint}/rotate-secret")).status == 429
    for path in (f"/v1/keys/{key['id']}", endpoint, source):
        await ok(harness, "DELETE", path)
