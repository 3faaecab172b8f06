"""Only a team's own services get the envelope."""

import json

import pytest

from tests.gateway.api.harness import ENDPOINTS, JSON, URL
from tests.services.customers.access import use_own_key
from tests.services.endpoints.editing import change, destination, sign_in
from tests.services.sources.management import authenticate
from tests.services.sources.trial_events import create
from tests.support.asgi import call
from tests.support.pull import Consumer, connected

ON = {"send_envelope": True}


def pointers(reply):
    assert reply.status == 422, reply
    return [each["pointer"] for each in reply.json()["errors"]]


async def act_as_organization(harness, organization):
    organization.act_in("ada")


@pytest.mark.parametrize("become", [act_as_organization, use_own_key, sign_in])
async def test_a_customers_endpoint_rejects_it(harness, organization, become):
    await become(harness, organization)
    endpoint = await harness.create()
    assert pointers(await harness.send("POST", ENDPOINTS, {"url": URL, **ON})) == ["/send_envelope"]
    assert pointers(await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", ON)) == ["/send_envelope"]


async def test_an_organization_can_set_it_only_on_its_own_endpoints(harness, organization):
    organization.act_in()
    assert (await harness.create(**ON))["send_envelope"]
    for tenant in (organization.id, "ada"):
        reply = await harness.send("PATCH", f"/v1/tenants/{tenant}", {"endpoint_defaults": ON})
        assert pointers(reply) == ["/endpoint_defaults/send_envelope"]


async def test_a_tenant_cannot_take_it_along_by_becoming_a_customer(harness):
    await harness.create(**ON)
    assert (await harness.send("PATCH", "/v1/tenants/acct_default", {"kind": "customer"})).status == 422


async def test_a_customer_gets_no_envelope_whatever_is_stored(harness, organization):
    organization.act_in("ada")
    endpoint, consumer = await harness.create(), await Consumer.create(harness)
    await harness.sql("update endpoints set send_envelope = true, revision = revision + 1")
    body = json.dumps({"receipt_id": (await harness.post_event())["receipt_id"]}).encode()

    (pulled,) = await consumer.receive()
    headers = [JSON, *harness.default_headers]
    (copy,) = (await call(connected(harness.app), "POST", "/v1/listen", headers=headers, body=body)).json()["data"]

    assert not (await destination(harness, endpoint)).gets_envelope
    assert (pulled["source"], pulled["tenant"], copy["source"]) == (None, None, None)


async def test_it_excludes_signing_as_a_vendor(harness):
    await authenticate(harness)
    await create(harness)
    handler = {"url": URL, "source": "shop", "sign_as_vendor": True}
    signing, enveloped = await harness.create(**handler), await harness.create(source="shop", **ON)

    replies = [
        await harness.send("POST", ENDPOINTS, handler | ON),
        await harness.send("PATCH", f"{ENDPOINTS}/{signing['id']}", ON),
        await harness.send("PATCH", f"{ENDPOINTS}/{enveloped['id']}", {"sign_as_vendor": True}),
    ]
    applied = await harness.send("POST", "/v1/config/apply", {"config": {"endpoints": {"new": handler | ON}}})

    assert [pointers(each) for each in replies] == [["/send_envelope"]] * 3
    assert pointers(applied) == ["/config/endpoints/new/send_envelope"]
    assert (await change(harness, signing, sign_as_vendor=False, **ON)).status == 200


async def test_a_chat_rejects_it(harness):
    chat = {"url": "telegram://42", "secret": "123456:" + "A" * 35}
    assert pointers(await harness.send("POST", ENDPOINTS, chat | ON)) == ["/send_envelope"]


@pytest.mark.parametrize("name", ["Relay-Event-Source", "Relay-Event-Tenant", "Relay-Event-Schema", "Content-Digest"])
async def test_no_setting_can_replace_its_headers(harness, name):
    for fields in ({"headers": {name: "forged"}}, {"event_id_header": name}):
        assert (await harness.send("POST", ENDPOINTS, {"url": URL, **ON, **fields})).status == 422


async def test_a_plain_pulled_delivery_has_only_the_hash(harness):
    consumer = await Consumer.create(harness)
    posted = await harness.post_event()
    receipt = (await harness.get(f"/v1/receipts/{posted['receipt_id']}")).json()
    (pulled,) = await consumer.receive()
    assert (pulled["source"], pulled["tenant"], pulled["schema"]) == (None, None, None)
    assert pulled["payload_sha256"] == receipt["payload_sha256"]
