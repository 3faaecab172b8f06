"""Test reading receipts and deliveries across an organization's customers."""

from operator import itemgetter

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.auth.small_organizations import MAX_CUSTOMERS
from relay.store.db.filters import ReceiptFilter
from relay.store.db.paging import scan_page
from relay.store.receipts.all_tenants import AllTenantsScan
from relay.store.receipts.listing import NEWEST, OLDEST
from tests.support.credentials import bearer
from tests.support.organizations import create_organization

ALL = "/v1/receipts?tenant=*"


@pytest.fixture
async def organization(harness):
    """Each tenant has a dead, a delivered, a leased, an unrouted and three pending events. So does a stranger."""
    created = await create_organization(harness, uids=("ada", "bob"))
    other = await create_organization(harness, "acct_other", ("ada",))
    places = [(other, "ada"), (created, "ada"), (created, "bob"), (created, None)]
    for owner, customer in places:
        owner.act_in(customer)
        await harness.create(name="hook", event_types=["invoice.*"])
        await harness.post_event("invoice.lost", Idempotency_Key="shared-id")
        await harness.attempt(
            DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
        )
        await harness.post_event()
        await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
        await harness.post_event()
        await harness.claim()
    for owner, customer in places:
        owner.act_in(customer)
        await harness.create(name="second", event_types=["invoice.*"])
        await harness.post_batch(3)
        await harness.post_event("order.unrouted")
    return created


@pytest.mark.parametrize("idle_customers", [0, MAX_CUSTOMERS])
async def test_list_equals_the_merged_lists_of_each_tenant(harness, organization, idle_customers):
    await harness.sql(
        "insert into tenants (id, name, partition, kind, parent)"
        " select 'acct_idle' || n, 'Idle', 0, 'customer', $1 from generate_series(1, $2) n",
        organization.id,
        idle_customers,
    )
    sample = (await harness.pages("/v1/receipts?tenant=ada"))[0]
    for query in (
        *("deliveries=1", "state=open", "state=closed", "state=failed", "type=invoice.*", "type=invoice.lost"),
        *("event_id=shared-id", f"event_id={sample['event_id']}", "consumer=second", "consumer=hook&state=failed"),
        *("search=LOST", f"since={sample['received_at']}", f"until={sample['received_at']}"),
    ):
        expected = []
        for tenant in ("ada", "bob", organization.id):
            expected += await harness.pages(f"/v1/receipts?tenant={tenant}&{query}")
        assert expected, query
        expected.sort(key=itemgetter("receipt_id"), reverse=True)
        assert await harness.pages(f"{ALL}&{query}", limit=2) == expected, query
    assert await harness.pages(f"{ALL}&consumer=unknown") == []


async def test_small_batches_skip_and_repeat_nothing(harness, organization):
    for query, filters in {
        "": ReceiptFilter(),
        "&state=open": ReceiptFilter(open=True),
        "&event_id=shared-id": ReceiptFilter(event_id="shared-id"),
    }.items():
        expected = tuple(ids.parse(ids.RECEIPT, each["receipt_id"]) for each in await harness.pages(ALL + query))
        for customers in (None, list(organization.customers.values())):
            async with harness.database.snapshot() as connection:
                scan = AllTenantsScan(connection, organization.id, customers, filters, OLDEST, max_merged=9)
                page = await scan_page(scan, NEWEST, 100, [1, 2, 7] * 20)
            assert (page.items, page.next) == (expected, None), query


async def paths_in_ada(harness):
    (receipt,) = await harness.pages("/v1/receipts?tenant=ada&type=invoice.paid&state=closed")
    path = f"/v1/receipts/{receipt['receipt_id']}"
    below = [f"{path}/{name}" for name in ("wait", "payload", "excluded-endpoints")]
    return [f"/v1/deliveries/{receipt['deliveries'][0]['id']}", path, *below]


async def test_get_by_id_looks_in_the_requested_customers(harness, organization):
    paths = await paths_in_ada(harness)
    expected = {"": 200, "?tenant=*": 200, "?tenant=ada": 200, "?tenant=bob": 404, "?tenant=%00": 404}
    for path in paths:
        assert {query: (await harness.get(path + query)).status for query in expected} == expected
    assert (await harness.get(f"{paths[0]}?tenant=*")).json()["tenant"] == organization.customers["ada"]

    await harness.send("DELETE", "/v1/tenants/ada")
    assert {(await harness.get(f"{path}?tenant=*")).status for path in paths} == {404}
    assert {each["tenant"] for each in await harness.pages(ALL)} == {organization.id, organization.customers["bob"]}


async def test_outsiders_reach_nothing(harness, organization):
    paths, ada = await paths_in_ada(harness), organization.customers["ada"]
    token = (await harness.send("POST", "/v1/tenants/bob/portal-sessions", {})).json()["token"]
    sibling = await harness.credentials.key(tenant=organization.customers["bob"])
    stranger = await harness.credentials.key(tenant="acct_other")
    ours = {each["receipt_id"] for each in await harness.pages(ALL)}
    bobs = {each["receipt_id"] for each in await harness.pages("/v1/receipts?tenant=bob")}
    for secret, visible in ((token, bobs), (sibling.secret, bobs), (stranger.secret, set())):
        harness.default_headers[:] = [bearer(secret)]
        listed = await harness.get(ALL)
        assert (listed.status, ada.encode() in listed.body) == (200, False)
        assert {each["receipt_id"] for each in listed.json()["data"]} & ours == visible
        assert (await harness.get(f"/v1/receipts?tenant={ada}")).status in {403, 404}
        for tenant in ("*", "ada", ada):
            assert {(await harness.get(f"{path}?tenant={tenant}")).status for path in paths} == {404}


@pytest.mark.usefixtures("organization")
async def test_operator_reaches_every_tenant(harness):
    paths = await paths_in_ada(harness)
    harness.default_headers[:] = [bearer((await harness.credentials.key("operator")).secret)]
    assert len(await harness.pages(f"{ALL}&event_id=shared-id")) == 4
    assert {(await harness.get(f"{path}?tenant=*")).status for path in paths} == {200}
