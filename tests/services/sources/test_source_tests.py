"""A source's test event reaches only its own endpoints, and leaves its real events alone."""

import json

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.services.customers.access import restrict, use_own_key
from tests.services.sources.trial_events import HANDLER, create, send_real, send_test
from tests.support.pull import Consumer


async def test_only_the_sources_endpoints_that_accept_the_event_get_it(harness, organization):
    source = await create(harness, forward_to=HANDLER)
    await create(harness, name="other", forward_to=HANDLER)
    await harness.create(name="partner")
    await harness.create(name="live", source="shop", filter={"data": {"livemode": True}})
    await harness.create(name="refunds", source="shop", event_types=["stripe.refund.*"])
    tested = await send_test(harness, source, type="invoice.paid")
    assert (tested["type"], tested["is_signed"]) == ("stripe.invoice.paid", True)
    assert [each["consumer"] for each in tested["deliveries"]] == ["shop"]


@pytest.mark.parametrize("ordering", ["key", "endpoint"])
@pytest.mark.parametrize("is_ordered_later", [False, True])
async def test_only_real_events_take_turns(harness, organization, ordering, is_ordered_later):
    source = await create(harness, ordering_key_from="body:type")
    endpoint = await harness.create(source="shop", ordering="none" if is_ordered_later else ordering)
    await send_test(harness, source)
    await send_real(harness, source)
    await harness.send("PATCH", f"/v1/endpoints/{endpoint['id']}", {"ordering": ordering})
    rows = await harness.sql("select is_test_receipt(receipt_id), order_key is not null from deliveries")
    assert sorted(map(tuple, rows)) == [(False, True), (True, False)]


async def test_mark_survives_erasure_and_the_id_stays_free(harness, organization):
    source, payload = await create(harness), json.dumps({"id": "evt_1", "type": "a"})
    first = await send_test(harness, source, payload=payload)
    await send_real(harness, source, event_id="evt_1", headers={"relay-test": "true"})
    await send_test(harness, source, payload=payload)
    await harness.post_event()
    assert (await harness.send("DELETE", f"/v1/receipts/{first['receipt_id']}/payload")).status < 300
    listed = (await harness.get("/v1/receipts?source=shop")).json()["data"]
    assert [each["test"] for each in listed] == [True, False, True]
    assert (await harness.get(f"/v1/receipts/{first['receipt_id']}")).json()["test"] is True


async def test_only_a_real_events_failure_affects_the_handlers_health(harness, organization):
    source, health = await create(harness, forward_to=HANDLER), []
    for send in (send_test, send_real):
        await send(harness, source)
        await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, delay_seconds=3_600)
        health.append(len(await harness.sql("select from endpoint_state where failing_since is not null")))
    assert health == [0, 1]


async def test_a_pull_consumer_gets_only_a_sources_test_once(harness, organization):
    source = await create(harness)
    consumer = await Consumer.create(harness, source="shop")
    await send_test(harness, source)
    await send_real(harness, source)
    await harness.send("POST", f"{consumer.path}/test")
    await consumer.settle("nack", *await consumer.receive())
    rows = await harness.sql("select is_test_receipt(receipt_id), status::text from deliveries")
    assert sorted(map(tuple, rows)) == [(False, "pending"), (True, "dead"), (True, "pending")]


async def test_redrive_adds_no_delivery(harness, organization):
    tested = await send_test(harness, await create(harness))
    await harness.create(name="partner")
    reply = await harness.send("POST", f"/v1/receipts/{tested['receipt_id']}/redrive")
    assert reply.json()["code"] == "not_redrivable"


async def test_public_key_vendor_is_reported_as_unsigned(harness, organization):
    tested = await send_test(harness, await create(harness, "sendgrid", forward_to=HANDLER))
    assert (len(tested["deliveries"]), tested["is_signed"]) == (1, False)


async def test_audit_entry_is_stored_under_its_own_action(harness, organization):
    await send_test(harness, await create(harness))
    (entry,) = (await harness.get("/v1/audit?action=source.test")).json()["data"]
    assert (entry["name"], entry["details"]) == ("shop", {"type": "stripe.customer.created"})
    assert await harness.count("audit where action = 'source.test'") == 1


@pytest.mark.parametrize("key", ["action", "operation"])
async def test_audit_entry_that_an_earlier_release_disguised_shows_its_own_action(harness, key):
    await harness.sql(
        "insert into audit (id, tenant, actor, actor_tenant, action, details) values (gen_random_uuid(),"
        " 'acct_default', 'local', 'acct_default', 'source.change', jsonb_build_object($1::text, 'source.test'))",
        key,
    )
    (entry,) = (await harness.get("/v1/audit?action=source.test")).json()["data"]
    assert (entry["action"], entry["details"]) == ("source.test", {})


async def test_customer_tests_its_organizations_source_only_while_unrestricted(harness, organization):
    source = await create(harness, tenant="ada")
    await use_own_key(harness, organization)
    own_key = list(harness.default_headers)
    await send_test(harness, source)
    organization.act_in()
    await restrict(harness, organization.id)
    harness.default_headers[:] = own_key
    assert (await harness.send("POST", f"/v1/sources/{source['id']}/test")).json()["code"] == "scope_missing"


async def test_invalid_tests_store_nothing(harness, organization):
    source = await create(harness, max_payload_bytes=10)
    application = (await harness.send("POST", "/v1/sources", {"name": "app", "auth": ["bearer"]})).json()
    for target, body, code in (
        (source, {}, "payload_too_large"),
        (source, {"payload": "{"}, "invalid"),
        (source, {"headers": {"a": "b\n"}}, "invalid"),
        (application, {}, "invalid"),
    ):
        assert (await harness.send("POST", f"/v1/sources/{target['id']}/test", body)).json()["code"] == code
    assert (await harness.get("/v1/receipts")).json()["data"] == []
