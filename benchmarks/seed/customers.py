"""Give an organization many customers, each with one endpoint, in a few set-based statements.

Customer `n` has the id `customer_id(n)`, the uid `customer-n` and the name `Customer n`, counting from 1.
"""

from benchmarks.deployment import Deployment
from relay.domain import ids

ORGANIZATION = "acct_default"

_TENANTS = """
insert into tenants (id, name, kind, parent, uid, unrouted, partition)
select 'acct_c' || lpad(n::text, 7, '0'), 'Customer ' || n, 'customer', $1, 'customer-' || n, 'close', n % 16
from generate_series(1, $2::integer) n
"""
# An endpoint and its secret share an id, which is a UUIDv7 that grows with the customer's number.
_ENDPOINTS = """
with copies as (
    select 'acct_c' || lpad(n::text, 7, '0') as tenant,
           (lpad(to_hex((extract(epoch from now()) * 1000)::bigint), 12, '0') || '70008'
            || lpad(to_hex(n), 15, '0'))::uuid as id
    from generate_series(1, $2::integer) n
), secret as (
    insert into secrets (id, ciphertext, key_id)
    select c.id, s.ciphertext, s.key_id
    from copies c, endpoints e join secrets s on s.id = e.secret_id where e.id = $1
), endpoint as (
    insert into endpoints
    select copy.*
    from copies c, endpoints e, jsonb_populate_record(
        e, jsonb_build_object('id', c.id, 'tenant', c.tenant, 'secret_id', c.id, 'credential', null)) copy
    where e.id = $1
    returning id
)
insert into endpoint_state (endpoint_id) select id from endpoint
"""
_COPIES = """
with copies as (
    insert into endpoints
    select copy.* from endpoints e, generate_series(2, $2::integer) n,
        jsonb_populate_record(e, jsonb_build_object('id', gen_random_uuid(), 'name', 'copy-' || n)) copy
    where e.tenant = any ($1)
    returning id
)
insert into endpoint_state (endpoint_id, answered_at) select id, now() from copies
"""
_SOURCES = """
with copies as materialized (
    select t.id as tenant, gen_random_uuid() as id from tenants t where t.kind = 'customer'
), secret as (
    insert into secrets (id, ciphertext, key_id)
    select c.id, k.ciphertext, k.key_id from copies c, sources s join secrets k on k.id = s.secret_id where s.name = $1
)
insert into sources
select copy.* from copies c, sources s, jsonb_populate_record(
    s, jsonb_build_object('id', c.id, 'tenant', c.tenant, 'name', c.tenant, 'secret_id', c.id, 'url_token', c.id)) copy
where s.name = $1
"""
# A gap in the log of routing changes makes running gateways reload their rules.
_RELOAD_RULES = "update versions set rules = rules + 1"

COMMIT_CREDENTIALS = "update versions set credentials = credentials + 1"
"""Run this after inserting credentials, as Relay does. Otherwise, they count as part of the next change."""


def customer_id(number: int) -> str:
    return f"acct_c{number:07d}"


def as_customer(number: int) -> dict[str, str]:
    """Return the header that makes a request act for a customer."""
    return {"Relay-Tenant": f"customer-{number}"}


async def add_customers(relay: Deployment, count: int, url: str, **options: object) -> None:
    """Turn the default tenant into an organization with `count` customers. Call it once, while the gateway runs.

    The organization gets an endpoint with this URL and these options, and each customer gets a copy. The endpoint must
    have no secret other than its signing secret.
    """
    await relay.call("PATCH", f"/v1/tenants/{ORGANIZATION}", {"kind": "organization"})
    template = ids.parse(ids.ENDPOINT, await relay.add_endpoint(url, **options))
    async with relay.sql.transaction():
        await relay.sql.execute(_TENANTS, ORGANIZATION, count)
        await relay.sql.execute(_ENDPOINTS, template, count)
        await relay.sql.execute(_RELOAD_RULES)
    await relay.sql.execute("vacuum (analyze) tenants, endpoints, endpoint_state, secrets")


async def copy_endpoint(relay: Deployment, tenants: list[str], total: int) -> None:
    """Copy each tenant's only endpoint until it has `total`. The copies count as having just responded."""
    await relay.sql.execute(_COPIES, tenants, total)
    await relay.sql.execute(f"{_RELOAD_RULES}; analyze endpoints, endpoint_state")


async def move_endpoints(relay: Deployment, url: str) -> None:
    """Point every endpoint at this URL, before the services start."""
    await relay.sql.execute("update endpoints set url = $1", url)
    await relay.sql.execute("vacuum (analyze) endpoints")


async def add_sources(relay: Deployment) -> None:
    """Give each customer a vendor source, and wait until the gateway has loaded them."""
    await relay.call("POST", "/v1/sources", {"name": "stripe", "provider": "stripe", "secret": f"whsec_{'0' * 32}"})
    await relay.sql.execute(_SOURCES, "stripe")
    await relay.sql.execute("analyze sources, secrets")
    await relay.stop("gateway")
    await relay.sql.execute(COMMIT_CREDENTIALS)
    await relay.start(dispatchers=0)
    await relay.wait_until_ready()
