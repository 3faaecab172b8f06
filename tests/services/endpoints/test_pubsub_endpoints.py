"""The URLs, keys and access rules of Pub/Sub endpoints. Nothing here sends a message."""

import json

import pytest
from cryptography.hazmat.primitives.asymmetric import ed25519, rsa

from relay.extras.ui.credential_fields import edited_body, form_values
from tests.extras.config_files.applying import apply, export
from tests.gateway.api.harness import ENDPOINTS
from tests.services.endpoints.editing import change, sign_in
from tests.services.endpoints.queue_endpoints import offer, rejected, use_customer_key
from tests.support.credentials import bearer
from tests.support.servers.pubsub import key_file, key_fragment, pem

URL = "pubsub://shop-123456/orders"
SERVER = {"endpoint_url": "https://pubsub.example.com"}


def topic(key=None, **gcp):
    return {"url": URL, "gcp": {"service_account_key": key or key_file(), **gcp}}


async def test_invalid_urls_are_rejected(harness):
    paths = ("shop", "shop/ab", "shop/google", "shop/1st", "localhost:8085/orders", "../orders", "shop/topics/orders")
    suffixes = ("#a", ":pull", "?key=hunter", "?region=", "?region=example.com/us-east1", "?region=us-east1-b")
    for url in (*(f"pubsub://{each}" for each in paths), *(URL + each for each in suffixes)):
        assert rejected(await harness.send("POST", ENDPOINTS, {"url": url, "gcp": SERVER})) == "malformed"


async def test_any_valid_topic_gets_a_usable_name(harness):
    created = await harness.create(url=f"{URL}_A.~+%{'a' * 240}", gcp=SERVER)
    assert (await change(harness, created, name=created["name"], url=created["url"])).json()["url"] == created["url"]


async def test_invalid_credentials_are_rejected(harness):
    unusable = (ed25519.Ed25519PrivateKey.generate(), rsa.generate_private_key(65537, 1024))  # noqa: S505 - too short on purpose
    for key in (
        *("hunter.json", "***", "[]", "[" * 10_000),
        *(key_file(type="external_account"), key_file(universe_domain="example.com")),
        *(key_file(client_email=None), key_file(private_key_id="\ud800")),
        *(key_file(private_key=each) for each in ("hunter", *map(pem, unusable))),
    ):
        assert rejected(await harness.send("POST", ENDPOINTS, topic(key))) == "/gcp/service_account_key"
    for gcp in (None, {}, {"endpoint_url": "https://pubsub.example.com/v1"}):
        assert rejected(await harness.send("POST", ENDPOINTS, {"url": URL, "gcp": gcp})) == "/gcp"


@pytest.mark.parametrize("key", ["", "\r\n", "\ufeff"])
async def test_empty_key_is_called_empty(harness, key):
    response = await harness.send("POST", ENDPOINTS, {"url": URL, "gcp": {"service_account_key": key}})
    assert rejected(response) == "/gcp/service_account_key"
    assert "empty" in response.json()["detail"]


async def test_order_needs_a_region(harness):
    created = await harness.create(**topic(), ordering="key")
    assert len(created["warnings"]) == 1
    assert (await change(harness, created, url=f"{URL}?region=us-east1")).json()["warnings"] == []


async def test_apply_changes_the_key_only_if_it_is_another(harness):
    await harness.create(name="orders", **topic())
    exported = await export(harness)
    assert key_fragment() not in str(exported)
    assert await apply(harness, exported) == []
    assert await apply(harness, {"endpoints": {"orders": topic(json.dumps(json.loads(key_file())))}}) == []
    assert await apply(harness, {"endpoints": {"orders": topic(key_file("new"))}}) == ["change endpoints orders"]


async def test_only_an_operator_who_has_the_key_chooses_its_server(harness):
    created = await harness.create(name="orders", **topic())
    assert rejected(await change(harness, created, **topic("***", **SERVER))) == "/gcp/service_account_key"
    await harness.create(**topic(**SERVER))
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin")).secret)]
    assert (await change(harness, created, **topic(**SERVER))).status == 403
    assert (await harness.send("POST", ENDPOINTS, topic(**SERVER))).status == 403
    for name in ("orders", "new"):
        body = {"config": {"endpoints": {name: topic(**SERVER)}}}
        assert rejected(await harness.send("POST", "/v1/config/apply", body)) == f"/config/endpoints/{name}"
    assert (await change(harness, created, **topic(key_file("new")))).status == 200


async def test_form_without_the_operators_field_keeps_the_server(harness):
    before = form_values(await harness.create(**topic(**SERVER)))
    form = {"gcp_service_account_key": "new"}
    assert edited_body(form, before) == {"gcp": {"service_account_key": "new", **SERVER}}
    assert edited_body(form | {"gcp_endpoint_url": ""}, before) == {"gcp": {"service_account_key": "new"}}


@pytest.mark.parametrize("become_customer", [sign_in, use_customer_key])
async def test_customer_needs_its_own_key_and_cannot_choose_a_server(harness, organization, become_customer):
    await offer(organization, "pubsub")
    organization.act_in("ada")
    existing = await harness.create(**topic())
    await become_customer(harness, organization)
    assert rejected(await change(harness, existing, url=URL + "2", gcp=existing["gcp"])) == "/gcp"
    assert (await change(harness, existing, **topic(**SERVER))).status == 403
    assert (await change(harness, existing, **topic(key_file("new")) | {"url": URL + "2"})).status == 200


async def test_portal_must_list_the_transport(harness, organization):
    for offered, status in (("sqs", 422), ("pubsub", 201)):
        await offer(organization, offered)
        await sign_in(harness, organization)
        assert (await harness.send("POST", ENDPOINTS, topic())).status == status
