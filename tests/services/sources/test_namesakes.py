"""An application that has a vendor source's name reaches none of its handlers."""

import pytest

from relay.services.sources.forwarding import FORMER_HANDLER
from tests.gateway.api.harness import ENDPOINTS, JSON, URL
from tests.services.customers.access import restrict, use_own_key
from tests.services.endpoints.editing import destination
from tests.services.resending.replays import pending, replay
from tests.services.sources.links import SECRET, link, post
from tests.services.sources.management import EVENTS, SOURCES, authenticate, create_source, patch
from tests.services.sources.vendor_sources import rotate
from tests.support.asgi import call
from tests.support.credentials import bearer

VENDOR = {"provider": "github", "secret": SECRET, "forward_to": URL}


async def publish(harness, source, *headers):
    headers = [JSON, bearer(source["secret"]), *headers]
    return (await call(harness.app, "POST", EVENTS, headers=headers, body=b'{"type":"a"}')).json()["receipt_id"]


async def is_signed_for_listener(harness, receipt):
    (copy,) = (await harness.send("POST", "/v1/listen", {"receipt_id": receipt})).json()["data"]
    signed = await harness.send("POST", "/v1/listen/sign", {"receipt_id": receipt, "url": URL})
    assert signed.status == (200 if copy["vendor"] else 422)
    return signed.status == 200


async def test_organizations_events_are_neither_routed_nor_resent(harness, organization):
    application, to_ada = await create_source(harness, auth=["bearer"]), ("Relay-Tenant", "ada")
    organization.act_in("ada")
    before = await publish(harness, application, to_ada)
    vendor = await create_source(harness, **VENDOR)
    own, during = await post(harness, vendor, github_secret=SECRET), await publish(harness, application, to_ada)
    await harness.sql("update journal set source = 'billing'")  # As 0.5.0 stored it.
    assert [await is_signed_for_listener(harness, each) for each in (before, own, during)] == [False, True, False]
    for signs in (True, False):
        assert await replay(harness, await harness.create(source="billing", sign_as_vendor=signs)) == 1
    await harness.send("DELETE", f"{SOURCES}/{vendor['id']}")
    await publish(harness, application, to_ada)
    assert list(await pending(harness, vendor["endpoint"])) == [own]


async def test_vendors_unmarked_event_is_told_from_an_earlier_applications(harness):
    await authenticate(harness)
    application = await create_source(harness, auth=["bearer"])
    other = await publish(harness, application)
    await harness.send("DELETE", f"{SOURCES}/{application['id']}")
    vendor = await create_source(harness, **VENDOR)
    own = await post(harness, vendor, github_secret=SECRET)
    await harness.sql("update journal set forwarded = null")  # As 0.3.0 stored it.
    assert [await is_signed_for_listener(harness, each) for each in (own, other)] == [True, False]
    assert await replay(harness, await harness.create(source="billing")) == 1


@pytest.mark.parametrize("fields", [{}, {"sign_as_vendor": True}, {"secret": SECRET}])
async def test_application_that_takes_the_name_pauses_the_handler(harness, fields):
    await authenticate(harness)
    vendor = await create_source(harness, provider="github", secret=SECRET)
    handler = await harness.create(source="billing", signature="github", **fields)
    await harness.send("DELETE", f"{SOURCES}/{vendor['id']}")
    assert (await create_source(harness, auth=["bearer"]))["warnings"]
    _, signs, secret = await link(harness, handler)
    assert (signs, secret == SECRET) == (False, False)
    assert [each["state"] for each in await harness.pages(ENDPOINTS)] == ["paused"]


async def test_application_that_takes_the_name_leaves_a_handler_turned_off(harness):
    await authenticate(harness)
    vendor = await create_source(harness, provider="github", secret=SECRET)
    handler = await harness.create(source="billing", when_disabled="skip")
    await harness.send("POST", f"{ENDPOINTS}/{handler['id']}/disable")
    await harness.send("DELETE", f"{SOURCES}/{vendor['id']}")
    await publish(harness, await create_source(harness, auth=["bearer"]))
    assert await harness.count("deliveries") == 0


async def test_apply_and_its_dry_run_report_the_pause(harness):
    await authenticate(harness)
    vendor = await create_source(harness, **VENDOR)
    await harness.send("DELETE", f"{SOURCES}/{vendor['id']}")
    config = {"sources": {"billing": {"auth": ["bearer"]}}}
    for dry_run, state in ((True, "active"), (False, "paused")):
        applied = await harness.send("POST", "/v1/config/apply", {"config": config, "dry_run": dry_run})
        assert applied.json()["warnings"].count(f"billing: {FORMER_HANDLER}") == 1
        assert [each["state"] for each in await harness.pages(ENDPOINTS)] == [state]


@pytest.mark.parametrize("takeover", [patch, rotate, {"auth": ["bearer"]}, {"provider": "token"}])
async def test_restricted_key_that_takes_the_source_gets_no_copy_of_the_secret_to_sign(harness, organization, takeover):
    await restrict(harness, organization.id)
    organization.act_in("ada")
    secret = f"whsec_{'A' * 32}"
    vendor = await create_source(harness, provider="stripe", secret=secret)
    kinds = ({"signature": "stripe"}, {"signature": "standard"}, {"sign_as_vendor": True}, {})
    endpoints = [await harness.create(source="billing", secret=secret, **each) for each in kinds]
    rotated = (await harness.send("POST", f"{ENDPOINTS}/{endpoints[-1]['id']}/rotate-secret", {})).json()
    await use_own_key(harness, organization)
    if callable(takeover):
        await takeover(harness, vendor, secret="whsec_own")
    else:
        await harness.send("DELETE", f"{SOURCES}/{vendor['id']}")
        await create_source(harness, **takeover)
    for endpoint in endpoints:
        found = await destination(harness, endpoint)
        assert (found.secret.expose() == secret, found.previous_secret) == (False, None)
    assert rotated["secret"] in await link(harness, endpoints[-1])


async def test_restricted_key_keeps_the_copy_of_its_own_secret(harness, organization):
    await restrict(harness, organization.id)
    await use_own_key(harness, organization)
    vendor = await create_source(harness, provider="github", secret=SECRET)
    endpoint = await harness.create(source="billing", signature="github", secret=SECRET)
    await rotate(harness, vendor, secret="next")
    assert SECRET in await link(harness, endpoint)


async def predicted_loss(harness, operation, target="", **body):
    reply = await harness.send("POST", "/v1/stakes", {"operation": operation, "id": target, "body": body})
    return sum(stake["count"] for stake in reply.json()["stakes"] if stake["is_loss"])


async def actual_loss(harness):
    return len(await harness.sql("select from deliveries d where not may_receive(d.endpoint_id, d.receipt_id)"))


@pytest.mark.parametrize(("fields", "lost"), [({"secret": SECRET}, 0), ({"secret": "other"}, 1), ({}, 0)])
async def test_stakes_count_what_a_recreated_source_loses(harness, fields, lost):
    await authenticate(harness)
    vendor = await create_source(harness, **VENDOR)
    await post(harness, vendor, github_secret=SECRET)
    await harness.send("DELETE", f"{SOURCES}/{vendor['id']}")
    assert await predicted_loss(harness, "create_source", name="billing", provider="github", **fields) == lost
    await create_source(harness, provider="github", **fields)
    assert await actual_loss(harness) == lost


async def test_stakes_count_the_events_of_an_application_that_a_vendor_replaces(harness):
    await authenticate(harness)
    application = await create_source(harness, auth=["bearer"])
    await harness.create(source="billing")
    await publish(harness, application)
    await harness.send("DELETE", f"{SOURCES}/{application['id']}")
    assert await predicted_loss(harness, "create_source", name="billing", provider="github") == 1
    await create_source(harness, provider="github")
    assert await actual_loss(harness) == 1


@pytest.mark.parametrize(("operation", "change"), [("change_source", patch), ("rotate_source", rotate)])
async def test_stakes_count_what_a_takeover_loses(harness, organization, operation, change):
    await restrict(harness, organization.id)
    organization.act_in("ada")
    vendor = await create_source(harness, **VENDOR)
    await post(harness, vendor, github_secret=SECRET)
    assert await predicted_loss(harness, operation, vendor["id"], secret="ours") == 0
    as_organization = list(harness.default_headers)
    await use_own_key(harness, organization)
    await patch(harness, vendor, secret="own")
    assert await predicted_loss(harness, operation, vendor["id"], secret="also-own") == 0
    harness.default_headers[:] = as_organization
    assert await predicted_loss(harness, operation, vendor["id"], secret="ours") == 1
    await change(harness, vendor, secret="ours")
    assert await actual_loss(harness) == 1
