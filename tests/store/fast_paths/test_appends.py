"""`append_one_event` equals the general append, and `append_and_lease` equals that append followed by a claim."""

from dataclasses import replace
from datetime import datetime

import pytest

from relay.domain.auth.tenants import Customer
from relay.store.journal.append import CustomersChanged, StaleSnapshot
from relay.store.queue.claims import Claim, LeaseOffer, LeaseRequest
from tests.store.fast_paths import differences
from tests.store.fast_paths.cases import BLOCKS, FAILING, VARIATIONS, WAITS, check_cases
from tests.store.fast_paths.comparison import assert_same_rows
from tests.store.harness import TENANT, idempotency_key

CUSTOMER = Customer("acct_customer", "acct_organization", "ada")

OBSTACLES = (
    "old rules", "old credentials", "old schemas", "rate limit", *WAITS, "changed customer", "repeated key",
    "reused key", "expired key", "no deliveries", "subject", "unique id",
)  # fmt: skip


@pytest.fixture
async def endpoints(comparison):
    """Return three endpoints of each of two tenants. One is a customer whose messages can set their retention."""
    store = comparison.store
    await store.sql(
        "insert into tenants (id, name, partition, kind, parent, uid, svix_payload_retention) "
        "values ($2, $2, 1, 'organization', null, null, true), ($1, $1, 2, 'customer', $2, $3, false)",
        *CUSTOMER,
    )
    return {tenant: [await store.add_endpoint(tenant=tenant) for _ in range(3)] for tenant in (TENANT, CUSTOMER.id)}


class Request:
    """A random call of `Journal.append` for one event."""

    def __init__(self, case, endpoints):
        self.case = case
        self.tenant = CUSTOMER.id if case.obstacle == "changed customer" else case.choice(list(endpoints))
        self.endpoints = case.some(endpoints[self.tenant])
        key = replace(idempotency_key("order-7"), signed=case.chance(0.3), is_from_vendor=case.chance(0.3))
        self.key = key if case.chance(0.5) or (case.obstacle or "").endswith(" key") else None
        self.event = case.event(self.endpoints, tenant=self.tenant, key=self.key)
        self.customers = [CUSTOMER] if self.tenant == CUSTOMER.id else []
        self.quorum = case.chance(0.2)
        self.versions = None

    async def prepare(self):
        """Read the versions, and set up the case's obstacle."""
        store, obstacle = self.case.store, self.case.obstacle
        await store.sql("update tenants set svix_payload_retention = false where $1", self.case.chance(0.3))
        self.versions = await store.versions()
        match obstacle:
            case "old rules" | "old credentials" | "old schemas":
                self.versions = replace(self.versions, **{obstacle.removeprefix("old "): -1})
            case "rate limit":
                await store.sql("update tenants set events_per_second = 5 where id = $1", self.tenant)
            case _ if obstacle in WAITS:
                await store.sql("update endpoints set removed_at = null where id = $1", self.endpoints[-1])
                await store.sql(WAITS[obstacle], self.endpoints[-1])
            case "changed customer":
                self.customers = [CUSTOMER._replace(uid="bob")]
            case "repeated key" | "reused key" | "expired key":
                key = self.key if obstacle == "repeated key" else idempotency_key(self.key.key, body=b"other")
                await store.append(self.case.event(self.endpoints, tenant=self.tenant, key=key))
                if obstacle == "expired key":
                    await store.sql("update idempotency_keys set expires_at = now()")
            case "no deliveries":
                self.event.fan_out = ()
            case "subject":
                self.event.envelope = self.event.envelope._replace(subject_digest=bytes(32))
            case "unique id":
                self.event.envelope = self.event.envelope._replace(has_unique_id=True)

    async def append(self, offer=None):
        try:
            (appended,) = await self.case.store.journal.append(
                self.versions, [self.event], quorum=self.quorum, customers=self.customers, offer=offer
            )
        except (StaleSnapshot, CustomersChanged) as error:
            return type(error)
        # The WAL position advances between the runs.
        return appended._replace(lsn_before=appended.lsn_before > 0)


async def test_append_one_event_equals_general_append(comparison, endpoints):
    async def check(case):
        request = Request(case, endpoints)
        await case.vary(request.endpoints, [*VARIATIONS, *FAILING.values(), *BLOCKS.values()])
        if case.chance(0.5):  # The same key is free for another source.
            earlier = case.event(request.endpoints, tenant=request.tenant, key=request.key, source="billing")
            await case.store.append(replace(earlier, partition=request.event.partition))
        await request.prepare()
        fast = await comparison.run(request.append, fast=True)
        general = await comparison.run(request.append, fast=False)
        assert fast.result == general.result
        assert_same_rows(fast, general, differences.APPEND)
        return "append_one_event" in fast.taken

    assert await check_cases(comparison, "append_one_event", check, ordinary=50, obstacles=OBSTACLES) == 50


async def test_append_and_lease_equals_append_and_claim(comparison, endpoints):
    async def check(case):
        request = Request(case, endpoints)
        request.quorum = case.obstacle == "quorum"
        await prepare_endpoints(case, request)
        await request.prepare()
        # A dispatcher offers to send one delivery to each endpoint.
        allowance = replace(case.allowance(request.endpoints), shares={})
        lease = LeaseRequest(request.endpoints, len(request.endpoints), case.new_id(), 45.0, allowance, False)
        offer = LeaseOffer(lease, close=pytest.fail, release=pytest.fail)
        fast = await comparison.run(lambda: request.append(offer), fast=True)
        leased = [each.endpoint_id for each in offer.claim.deliveries]

        async def append_and_claim():
            appended = await request.append()
            claim = case.store.queue.claims.claim
            options = {"batch": len(leased), "token": lease.token, "lease_seconds": 45.0, "allowance": allowance}
            return appended, await claim(leased, **options) if leased else Claim()

        general = await comparison.run(append_and_claim, fast=False)
        appended, claim = general.result
        assert fast.result == appended
        assert comparable(offer.claim) == comparable(claim)
        assert_same_rows(fast, general, differences.APPEND + differences.CLAIM + differences.LEASE)
        for each in offer.claim.deliveries:
            stored = fast.row("deliveries", id=str(each.id))["claimed_at"]
            assert stored == fast.row("journal", receipt_id=str(each.receipt_id))["committed_at"]
            assert each.claimed_at == datetime.fromisoformat(stored)
        return request.endpoints[0] in leased

    obstacles = (*OBSTACLES, *BLOCKS, "quorum", "backlog")
    assert await check_cases(comparison, "append_and_lease", check, ordinary=60, obstacles=obstacles) >= 25


async def prepare_endpoints(case, request):
    """Vary the endpoints and their queues. An obstacle applies to the first endpoint."""
    store, first = case.store, request.endpoints[0]
    if case.obstacle == "backlog" or case.chance(0.3):
        to = [first] if case.obstacle == "backlog" else case.some(request.endpoints)
        await store.append(case.event(to, tenant=request.tenant))
        seconds = -3 if case.obstacle == "backlog" else case.choice([-30, -3, 5])
        await store.sql("update deliveries set due_at = now() + $1 * interval '1 second'", seconds)
    await case.vary([first], [*VARIATIONS, *FAILING.values()])
    await case.vary(request.endpoints[1:], [*VARIATIONS, *FAILING.values(), case.choice(list(BLOCKS.values()))])
    if case.obstacle in BLOCKS:
        await store.sql(BLOCKS[case.obstacle], first)


def comparable(claim):
    return replace(
        claim,
        # See `differences.LEASE`.
        deliveries=sorted(each._replace(claimed_at=None) for each in claim.deliveries),
        # An append reports no deliveries that are due later. The dispatcher's scans find them.
        remainders={},
        # The payload is already in memory, whatever its size.
        large={},
        # Only the quorum check reads these, and an event that needs a quorum gets no lease.
        written_by=[],
        event_ages=len(claim.event_ages),
        before_xid=0,
        numbering=None,
    )
