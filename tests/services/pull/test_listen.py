"""Test the route behind `relay listen`."""

import asyncio
import json

import pytest

from relay.store.backup.restores import record_restore
from tests.gateway.api.harness import DEADLINE, JSON
from tests.services.customers.access import restrict, use_own_key
from tests.services.sources.trial_events import HANDLER, create, send_real, send_test
from tests.support.asgi import call
from tests.support.pull import connected


async def listen(harness, **options):
    headers, body = [JSON, *harness.default_headers], json.dumps(options).encode()
    reply = await call(connected(harness.app), "POST", "/v1/listen", headers=headers, body=body)
    assert reply.status == 200, reply
    return [each["receipt_id"] for each in reply.json()["data"]], reply.json()["next_after"]


async def test_new_matching_events_are_returned_once_and_stay_unrouted(harness):
    await harness.post_event()
    earlier, after = await listen(harness)
    waiting = asyncio.create_task(listen(harness, after=after, event_types=["invoice.*"], wait_seconds=DEADLINE))
    await harness.post_event("refund.paid")
    wanted = (await harness.post_event())["receipt_id"]
    received, after = await waiting
    assert (earlier, received) == ([], [wanted])
    assert await listen(harness, after=after) == ([], after)
    assert (await harness.get(f"/v1/receipts/{wanted}")).json()["reason"] == "no_route"


async def test_other_tenants_and_erased_events_are_omitted(harness, organization):
    receipts = []
    for uid in ("bob", "ada", "ada"):
        organization.act_in(uid)
        receipts.append((await harness.post_event())["receipt_id"])
    assert (await harness.send("DELETE", f"/v1/receipts/{receipts[1]}/payload")).status < 300
    assert (await listen(harness, after=0))[0] == receipts[2:]


async def test_listener_continues_after_a_restore(harness):
    _, after = await listen(harness)
    await record_restore(harness.database, None)
    assert (await listen(harness, after=after))[1] == (await listen(harness))[1]
    wanted = (await harness.post_event())["receipt_id"]
    assert (await listen(harness, after=after))[0] == [wanted]


async def stored(harness, receipt_id, **options):
    headers, body = [JSON, *harness.default_headers], json.dumps({"receipt_id": receipt_id, **options}).encode()
    return await call(connected(harness.app), "POST", "/v1/listen", headers=headers, body=body)


async def test_stored_event_is_returned_to_its_tenant_until_it_is_erased(harness, organization):
    organization.act_in("ada")
    receipt = (await harness.post_event())["receipt_id"]
    await harness.post_event()
    assert [each["receipt_id"] for each in (await stored(harness, receipt)).json()["data"]] == [receipt]
    assert (await stored(harness, receipt, after=0)).json()["code"] == "invalid"
    organization.act_in("bob")
    assert (await stored(harness, receipt)).json()["code"] == "not_found"
    organization.act_in("ada")
    assert (await harness.send("DELETE", f"/v1/receipts/{receipt}/payload")).status < 300
    assert (await stored(harness, receipt)).json()["code"] == "payload_erased"


async def test_event_has_the_profile_of_its_newest_http_endpoint_or_the_default(harness):
    for fields in (
        {"url": "https://example.com/old", "signature": "svix", "event_types": ["stripe.*"]},
        {"url": "https://example.com/stripe", "signature": "stripe", "event_types": ["stripe.*"]},
        {"url": "https://example.com/github", "signature": "github", "event_types": ["github.*"]},
        {"transport": "pull"},
    ):
        assert (await harness.send("POST", "/v1/endpoints", fields)).status == 201
    for number in range(100):
        await harness.create(name=f"newer-{number}", event_types=["unused"])
    for event_type, profile in {"stripe.paid": "stripe", "github.push": "github", "other": "relay"}.items():
        page = (await stored(harness, (await harness.post_event(event_type))["receipt_id"])).json()
        assert page["data"][0]["signature"] == profile
    assert page["signatures"] == ["github", "relay", "stripe", "svix"]


async def test_customer_without_endpoints_has_its_organizations_profile(harness, organization):
    change = {"endpoint_defaults": {"signature": "standard"}}
    assert (await harness.send("PATCH", "/v1/tenants/acct_org", change)).status == 200
    organization.act_in("ada")
    page = (await stored(harness, (await harness.post_event())["receipt_id"])).json()
    assert (page["data"][0]["signature"], page["signatures"]) == ("standard", ["standard"])


async def test_sources_event_is_signed_as_for_its_own_handler(harness, organization):
    source = await create(harness, forward_to=HANDLER)
    await harness.create(name="archive", signature="standard")
    await create(harness, "github", "code", forward_to=HANDLER)
    own, posted = (await send_test(harness, source))["receipt_id"], (await harness.post_event())["receipt_id"]
    (event,), (other,) = [(await stored(harness, each)).json()["data"] for each in (own, posted)]
    assert (event["signature"], event["vendor"]["provider"]) == ("stripe", "stripe")
    assert (other["signature"], other["vendor"]) == ("standard", None)
    assert (await listen(harness, after=0, sources=["shop"]))[0] == [own]
    assert (await stored(harness, own, sources=["code"])).json()["code"] == "invalid"
    assert (await sign(harness, posted)).json()["code"] == "invalid"


async def test_event_that_the_handlers_filter_rejects_is_marked(harness, organization):
    source = await create(harness)
    await harness.create(source="shop", filter={"data": {"type": "a"}})
    for event_type in "ab":
        receipt = (await send_test(harness, source, type=event_type))["receipt_id"]
        (event,) = (await stored(harness, receipt, sources=["shop"])).json()["data"]
        assert (event["is_skipped"], event["vendor"]) == (event_type == "b", None)


async def sign(harness, receipt_id):
    return await harness.send("POST", "/v1/listen/sign", {"receipt_id": receipt_id, "url": "http://localhost:3000/"})


@pytest.mark.parametrize(
    ("provider", "secret", "header"),
    [
        ("github", {}, "x-hub-signature-256"),
        ("sendgrid", {}, "x-twilio-email-event-webhook-signature"),
        ("gitlab", {"secret": "a plain token"}, "x-gitlab-token"),
    ],
)
async def test_only_a_key_that_may_set_the_secret_gets_the_authentication(
    harness, organization, provider, secret, header
):
    await restrict(harness, organization.id)
    organization.act_in("ada")
    request = await send_real(harness, await create(harness, provider, forward_to=HANDLER, **secret), **secret)
    (receipt,), _ = await listen(harness, after=0)
    assert (await sign(harness, receipt)).json()["headers"][header] == request.headers[header]
    assert len((await harness.get("/v1/audit?action=source.read_secret")).json()["data"]) == len(secret)

    organization.act_in()
    await use_own_key(harness, organization)
    page = (await stored(harness, receipt, sources=["shop"])).json()
    assert (page["signed_sources"], page["data"][0]["vendor"]["can_sign"]) == ([], False)
    assert request.headers[header] not in json.dumps(page)
    assert (await sign(harness, receipt)).json()["code"] == "scope_missing"
