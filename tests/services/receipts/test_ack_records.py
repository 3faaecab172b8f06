"""Who may acknowledge a delivery, and what its receipt then says.

tests/system/test_internal_events.py tries every credential on a delivery in every state.
"""

import asyncio
import csv
import io
import json

import httpx
import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.gateway.api.harness import JSON
from tests.services.signals.doctor import doctor, local_doctor
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.organizations import create_organization
from tests.support.pull import Consumer, expire_leases


@pytest.fixture
async def admin(harness):
    """The secret of the admin key `ops`, which the harness's requests then use."""
    secret = (await harness.credentials.key("admin", name="ops")).secret
    harness.default_headers[:] = [bearer(secret)]
    return secret


async def consume_key(harness, endpoint_id, name="ledger", **fields):
    reply = await harness.send(
        "POST", "/v1/keys", {"name": name, "scopes": ["consume"], "endpoint": endpoint_id, **fields}
    )
    assert reply.status == 201, reply
    return reply.json()["secret"]


async def ack(harness, receipt, *headers, **body):
    sent = [JSON, *(headers or harness.default_headers)]
    content = json.dumps({"consumer": "ledger", **body}).encode()
    return await call(harness.app, "POST", f"/v1/receipts/{receipt}/acks", headers=sent, body=content)


async def publish(harness):
    return (await harness.post_event())["receipt_id"]


async def read(harness, receipt):
    return (await harness.get(f"/v1/receipts/{receipt}")).json()


def credit(shown):
    return shown["acked_via"], shown["acked_by"]


async def recorded_credit(harness, receipt):
    (delivery,) = (await read(harness, receipt))["deliveries"]
    return credit(delivery)


async def exported(harness, query):
    return (await harness.get(f"/v1/attempts/export?{query}")).body.decode()


async def test_response_has_no_actor(harness, admin):
    await harness.create(name="ledger")
    receipt = await publish(harness)
    assert await recorded_credit(harness, receipt) == (None, None)

    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)

    assert await recorded_credit(harness, receipt) == ("response", None)


async def test_repeated_ack_leaves_the_credit_with_the_first_caller(harness, admin):
    key = await consume_key(harness, (await harness.create(name="ledger", ack="explicit"))["id"])
    receipt = await publish(harness)
    await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)

    replies = [
        await ack(harness, receipt, bearer(key)),
        await ack(harness, receipt),
        await ack(harness, receipt, manual=True),
    ]

    assert {credit(reply.json()) for reply in replies} == {("consumer", "key:ledger")}
    assert await recorded_credit(harness, receipt) == ("consumer", "key:ledger")
    assert (await harness.get("/v1/audit?action=delivery.ack")).json()["data"] == []


async def test_refused_ack_takes_no_credit_in_a_shared_transaction(harness, admin):
    key = await consume_key(harness, (await harness.create(name="ledger"))["id"])
    receipt = await publish(harness)
    await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, delay_seconds=600.0)

    # The first call takes a transaction of its own, and the others queue for the next one.
    *_, own = await asyncio.gather(ack(harness, receipt), ack(harness, receipt), ack(harness, receipt, bearer(key)))

    assert credit(own.json()) == await recorded_credit(harness, receipt) == ("consumer", "key:ledger")


async def test_manual_ack_is_audited_and_claims_no_delivery(harness, admin):
    await harness.create(name="ledger")
    receipt = await publish(harness)

    delivery = (await ack(harness, receipt, manual=True)).json()["delivery_id"]

    (entry,) = (await harness.get("/v1/audit?action=delivery.ack")).json()["data"]
    assert (entry["actor"], entry["subject"], entry["details"]["receipt_id"]) == ("key:ops", delivery, receipt)
    assert await recorded_credit(harness, receipt) == ("manual", "key:ops")
    assert "Delivered" not in (await read(harness, receipt))["diagnosis"]["text"]


async def test_timeline_keeps_the_ack_of_each_generation(harness, admin):
    endpoint = await harness.create(name="ledger")
    receipt = await publish(harness)
    delivery = (await ack(harness, receipt, manual=True)).json()["delivery_id"]
    await harness.send("POST", f"/v1/deliveries/{delivery}/redrive")
    assert await recorded_credit(harness, receipt) == (None, None)
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    await harness.send("POST", f"/v1/deliveries/{delivery}/redrive")
    await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
    await ack(harness, receipt, bearer(await consume_key(harness, endpoint["id"])))

    acks = [credit(entry) for entry in (await read(harness, receipt))["timeline"] if entry["what"] == "acked"]

    assert acks == [("manual", "key:ops"), ("response", None), ("consumer", "key:ledger")]


@pytest.mark.parametrize("is_late", [False, True])
async def test_pull_ack_names_the_key_that_sent_it(harness, admin, is_late):
    consumer = await Consumer.create(harness, name="ledger")
    key = await consume_key(harness, consumer.id)
    receipt = await publish(harness)
    (pulled,) = await consumer.receive()
    if is_late:
        await expire_leases(harness)

    await consumer.call("ack", bearer(key), leases=[pulled["lease"]])

    assert await recorded_credit(harness, receipt) == ("consumer", "key:ledger")


async def test_removing_a_pushed_endpoint_revokes_its_key(harness, admin):
    endpoint = await harness.create(name="ledger", ack="explicit")
    key = await consume_key(harness, endpoint["id"])
    receipt = await publish(harness)
    await harness.claim()

    await harness.send("DELETE", f"/v1/endpoints/{endpoint['id']}")

    assert (await ack(harness, receipt, bearer(key))).status == 401


async def test_export_adds_the_ack_only_on_request(harness, admin):
    await harness.create(name="ledger", ack="explicit")
    acked = await publish(harness)
    await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
    await ack(harness, acked)
    await publish(harness)
    await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)

    plain, with_acks = [list(csv.reader(io.StringIO(await exported(harness, query)))) for query in ("", "acks=true")]

    assert [row[:-4] for row in with_acks] == plain
    assert [(state, bool(at), via, by) for *_, state, at, via, by in with_acks[1:]] == [
        ("delivered", True, "api", "key:ops"),
        ("pending", False, "", ""),
    ]


async def test_customer_does_not_see_the_actor(harness):
    organization = await create_organization(harness)
    organization.act_in("ada")
    endpoint = await harness.create(name="ledger", ack="explicit")
    receipt = await publish(harness)
    await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
    acked = (await ack(harness, receipt)).json()
    paths = [
        "/v1/receipts",
        f"/v1/receipts/{receipt}",
        f"/v1/deliveries/{acked['delivery_id']}",
        f"/v1/endpoints/{endpoint['id']}/deliveries",
        "/v1/attempts/export?acks=true",
    ]

    async def with_actor():
        replies = [*[await harness.get(path) for path in paths], await ack(harness, receipt)]
        assert all(reply.status == 200 and b"api" in reply.body for reply in replies)
        return [acked["acked_by"].encode() in reply.body for reply in replies]

    assert all(await with_actor())
    own_key = await harness.credentials.key("admin", tenant=organization.customers["ada"])
    harness.default_headers[:] = [bearer(own_key.secret)]
    assert not any(await with_actor())


async def test_organizations_consume_key_stays_bound_in_a_customer(harness):
    organization = await create_organization(harness)
    key = await consume_key(harness, (await harness.create(name="own", event_types=["other"]))["id"])
    organization.act_in("ada")
    await harness.create(name="ledger", ack="explicit")
    receipt = await publish(harness)
    await harness.claim()

    assert (await ack(harness, receipt, bearer(key), ("Relay-Tenant", "ada"))).status == 404


async def test_starting_explicit_acks_says_how_to_get_the_key(harness, admin):
    def has_advice(endpoint):
        return any("--scope consume" in warning for warning in endpoint["warnings"])

    plain = await harness.create(name="plain")
    path = f"/v1/endpoints/{plain['id']}"

    assert not has_advice(plain)
    assert has_advice(await harness.create(name="ledger", ack="explicit"))
    assert has_advice((await harness.send("PATCH", path, {"ack": "explicit"})).json())
    assert not has_advice((await harness.send("PATCH", path, {"description": "Books"})).json())


async def test_doctor_names_the_endpoints_that_need_a_key(harness):
    async def named(findings):
        return {subject.name for each in await findings if each.check == "ack keys" for subject in each.subjects}

    endpoints = {name: await harness.create(name=name, ack="explicit") for name in ("keyed", "expired", "paused")}
    await harness.create(name="plain")
    await harness.send("POST", f"/v1/endpoints/{endpoints['paused']['id']}/pause")
    assert await named(local_doctor(harness.database)) == set()  # Without credentials, an ack needs no key.

    admin = (await harness.credentials.key("admin")).secret
    harness.default_headers[:] = [bearer(admin)]
    for name in ("keyed", "expired"):
        await consume_key(harness, endpoints[name]["id"], name)
    await harness.sql("update keys set expires_at = now() - interval '1 hour' where name = 'expired'")

    assert await named(local_doctor(harness.database)) == {"expired", "paused"}
    assert await named(doctor(httpx.ASGITransport(harness.app), admin)) == {"expired", "paused"}
