"""Deleting a customer takes effect at once, and then removes all of its data and nothing else."""

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.erasure.customers import DeletionSteps
from tests.gateway.api.harness import attempt_record
from tests.store.verification import run_verification
from tests.support.credentials import bearer
from tests.support.database import tables_containing


async def test_customer_vanishes_and_its_data_follows(harness, organization):
    ada = organization.customers["ada"]
    for uid in ("bob", "ada"):
        organization.act_in(uid)
        await harness.create(transformation={"code": "function handler(w) {}", "variables": {"key": uid}})
    await harness.post_event(Idempotency_Key="first", Relay_Subject="someone")
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    await harness.post_event()
    in_flight = await harness.claim()
    await harness.post_batch(3)
    await harness.send("POST", "/v1/erasures", {"subject": "nobody"})
    await harness.send("PUT", "/v1/schemas/own.type/v1", {})
    await harness.credentials.source("hmac", tenant=ada)
    await harness.credentials.vendor("github", ada)
    key = (await harness.credentials.key("admin", tenant=ada)).secret

    organization.act_in()
    assert [(await harness.send("DELETE", "/v1/tenants/ada")).status for _ in range(2)] == [204, 404]
    assert (await harness.get(f"/v1/tenants/{ada}")).status == 404
    organization.act_in("ada")
    assert (await harness.send("POST", "/v1/events", {"type": "invoice.paid"})).status == 404
    harness.default_headers[:] = [bearer(key)]
    assert (await harness.get("/v1/endpoints")).status == 401
    organization.act_in("bob")
    kept = await harness.post_event()
    assert str((await harness.claim()).id) == kept["deliveries"][0]["id"]
    organization.act_in()
    assert (await harness.send("POST", "/v1/tenants", {"name": "New", "uid": "ada"})).status == 201

    deletions = DeletionSteps(harness.database, batch=2, settle_seconds=0)
    while await deletions.take_step():
        report = await run_verification(harness)
        assert report.ok, report
    await harness.queue.record([attempt_record(in_flight, DeliveryTransition.ACK, OutcomeClass.SUCCESS)])
    # A gateway that has been idle still needs the log to learn of the revocations.
    assert await tables_containing(harness, ada) == {"tenants", "audit", "cache_changes"}
    assert await tables_containing(harness, "Ada") == {"audit"}
    counts = [await harness.count(each) for each in ("journal", "endpoint_state", "secrets", "delivery_attempts")]
    assert counts == [1, 1, 2, 0]

    await harness.sql("delete from journal")
    assert "receipt_without_event" in {each.kind for each in (await run_verification(harness)).faults}


async def test_only_its_organization_or_an_operator_deletes_a_customer(harness, organization):
    async def delete(tenant):
        return (await harness.send("DELETE", f"/v1/tenants/{tenant}")).status

    ada, credentials = organization.customers["ada"], (await harness.sql("select credentials from versions"))
    assert (await delete(organization.id), await delete("acct_default"), await delete("cyd")) == (403, 404, 204)
    assert await harness.sql("select credentials from versions") == credentials
    await harness.credentials.tenant("acct_rival", kind="organization")
    for owner, status in ((ada, 403), (organization.customers["bob"], 403), ("acct_rival", 404)):
        harness.default_headers[:] = [bearer((await harness.credentials.key("admin", tenant=owner)).secret)]
        assert await delete(ada) == status
    harness.default_headers[:] = [bearer((await harness.credentials.key("operator")).secret)]
    assert (await delete(organization.id), await delete(ada)) == (409, 204)
