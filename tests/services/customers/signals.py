"""Give an organization failing endpoints, or many customers."""

from relay.store.auth.small_organizations import MAX_CUSTOMERS
from tests.gateway.api.harness import ENDPOINTS
from tests.support.failing import exhaust
from tests.support.organizations import UIDS


async def fail_all(harness, organization):
    """Give each customer a failing endpoint with a dead letter. Return the last one's path, and act in its customer."""
    for uid in UIDS:
        organization.act_in(uid)
        endpoint = await harness.create(disable_after_seconds=100)
        await harness.post_event()
        await exhaust(harness)
    return f"{ENDPOINTS}/{endpoint['id']}"


async def make_large(harness, organization):
    await harness.sql(
        "insert into tenants (id, name, kind, parent, partition)"
        " select $1 || n, 'Idle', 'customer', $1, 0 from generate_series(1, $2::integer) n",
        organization.id,
        MAX_CUSTOMERS,
    )
