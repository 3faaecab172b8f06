"""The rules that derive from a transport's declaration. Nothing here sends a message."""

import sys

import pytest

from tests.extras.config_files.applying import apply, export
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.endpoints.editing import OAUTH2, change, sign_in
from tests.services.endpoints.queue_endpoints import (
    BROKER,
    KEY,
    QUEUE,
    USER,
    offer,
    password,
    rejected,
    use_customer_key,
)

MSK = "kafkas://b-1.a.x1.c2.kafka.eu-west-1.amazonaws.com:9098/events"
ROLE = {"role_arn": "arn:aws:iam::123456789012:role/relay"}


async def test_secret_is_encrypted_masked_and_kept_by_its_mask(harness):
    created = await harness.create(**BROKER)
    assert (created["transport"], created["url"], created["rate_per_second"]) == ("kafka", BROKER["url"], 1000)
    assert created["login"] == {"username": "relay", "password": "***", "mechanism": None}
    assert (await change(harness, created, login=created["login"] | {"mechanism": "PLAIN"})).status == 200
    assert await password(harness, created) == "hunter"
    await change(harness, created, login=USER | {"password": "hunter2"})
    assert await password(harness, created) == "hunter2"
    for table in ("endpoints", "secrets", "audit"):
        assert "hunter" not in str(await harness.sql(f"table {table}"))


@pytest.mark.parametrize(
    ("fields", "name", "identity", "secret"),
    [(BROKER, "login", "username", "password"), (QUEUE, "aws", "access_key_id", "secret_access_key")],
)
async def test_new_identity_needs_its_secret(harness, fields, name, identity, secret):
    created, new = await harness.create(**fields), fields[name] | {identity: "new"}
    assert rejected(await change(harness, created, **{name: new | {secret: "***"}})) == f"/{name}/{secret}"
    assert (await change(harness, created, **{name: new})).json()[name][identity] == "new"


async def test_invalid_configurations_are_rejected(harness):
    for fields, expected in (
        ({"url": "kafkas://relay:hunter/2@broker.example.com/prod"}, "userinfo"),
        ({"url": URL}, "/login"),
        ({"aws": KEY, "url": MSK}, "/aws"),
        ({"aws": KEY, "login": None}, "malformed"),
        ({"aws": KEY | {"endpoint_url": "https://example.com"}, "login": None, "url": MSK}, "/aws/endpoint_url"),
        ({"aws": ROLE, "login": None, "url": BROKER["url"] + "?region=eu-west-1"}, "/aws"),
        ({"aws": ROLE, "login": None, "url": MSK.replace("/events", ",broker.example.com/events")}, "/aws"),
        ({"url": BROKER["url"] + "?region=eu-west-1"}, "malformed"),
        ({"oauth2": OAUTH2}, "/oauth2"),
        ({"headers": {"A": "b"}, "method": "PUT"}, "/headers /method"),
        ({"signature": "stripe"}, "/signature"),
        ({"login": {"username": "relay"}}, "/login/password"),
        ({"login": USER | {"password": "***"}}, "/login/password"),
        ({"login": USER | {"username": "a\0"}}, "/login/username"),
        ({"login": USER | {"realm": "a"}}, "/login/realm"),
        ({"url": QUEUE["url"], "login": None}, "/aws"),
    ):
        assert rejected(await harness.send("POST", ENDPOINTS, BROKER | fields)) == expected


@pytest.mark.parametrize(
    "fields",
    [BROKER, {"url": BROKER["url"], "oauth2": OAUTH2 | {"client_secret": "hunter"}}, {"url": MSK, "aws": KEY}],
)
async def test_kafka_logins_are_hidden(harness, fields):
    created = await harness.create(**fields)
    assert "hunter" not in str([created, await export(harness), await harness.sql("table endpoints")])


async def test_missing_extra_is_rejected(harness, monkeypatch):
    monkeypatch.setitem(sys.modules, "aiokafka", None)
    assert rejected(await harness.send("POST", ENDPOINTS, BROKER)) == "/transport"


async def test_export_round_trips_and_apply_changes_a_password(harness):
    created = await harness.create(name="broker", **BROKER)
    assert await apply(harness, {"endpoints": {"queue": QUEUE}}) == ["create endpoints queue"]
    exported = await export(harness)
    assert "hunter" not in str(exported)
    assert await apply(harness, exported) == []
    exported["endpoints"]["broker"]["login"]["password"] = "hunter2"
    assert await apply(harness, exported) == ["change endpoints broker"]
    assert await password(harness, created) == "hunter2"


async def test_plan_lists_a_new_server_apart_from_the_secret(harness):
    await harness.create(name="queue", **QUEUE)
    aws = KEY | {"secret_access_key": "hunter2", "endpoint_url": "https://queue.example.com"}
    body = {"config": {"endpoints": {"queue": {"aws": aws}}}, "dry_run": True}
    (planned,) = (await harness.send("POST", "/v1/config/apply", body)).json()["changes"]
    assert {each["field"]: each["new"] for each in planned["fields"]} == {
        "aws.endpoint_url": '"https://queue.example.com"',
        "aws.secret_access_key": '"***"',
    }


@pytest.mark.parametrize("become_customer", [sign_in, use_customer_key])
async def test_customer_cannot_create_or_redirect_a_broker_endpoint(harness, organization, become_customer):
    assert rejected(await offer(organization, "kafka")) == "/portal/transports/0"
    organization.act_in("ada")
    existing = await harness.create(**BROKER)
    await become_customer(harness, organization)
    for url in (BROKER["url"], "amqps://broker.example.com/a?exchange=b"):
        assert rejected(await harness.send("POST", ENDPOINTS, BROKER | {"url": url})) == "/transport"
    applied = await harness.send("POST", "/v1/config/apply", {"config": {"endpoints": {"own": BROKER}}})
    assert (applied.status, await harness.count("endpoints")) == (403, 1)
    assert rejected(await change(harness, existing, url=BROKER["url"] + "2", login=USER)) == "/url"
    assert rejected(await change(harness, existing, login=USER | {"username": "ada"})) == "/login"
    for guess in ("wrong", USER["password"]):
        assert rejected(await change(harness, existing, login=USER | {"password": guess})) == "/login"
    assert (await change(harness, existing, url=existing["url"], login=existing["login"], name="a")).status == 200


async def test_session_adds_only_listed_transports_within_its_caps(harness, organization):
    await offer(organization, "s3")
    await sign_in(harness, organization)
    assert rejected(await harness.send("POST", ENDPOINTS, QUEUE)) == "/transport"
    await offer(organization, "sqs")
    await sign_in(harness, organization)
    created = await harness.create(**QUEUE)
    assert (created["rate_per_second"], created["public_only"]) == (10, True)
    assert rejected(await change(harness, created, aws=KEY | {"endpoint_url": "https://127.0.0.1"})) == "loopback"
    assert (await change(harness, created, aws={"use_relay_identity": True})).status == 403


@pytest.mark.parametrize("become_customer", [sign_in, use_customer_key])
async def test_stored_credentials_do_not_follow_a_customers_change(harness, organization, become_customer):
    await offer(organization, "sqs")
    organization.act_in("ada")
    existing, url = await harness.create(**QUEUE), QUEUE["url"] + "2"
    await become_customer(harness, organization)
    for fields in (
        {"url": url},
        {"url": url, "aws": existing["aws"]},
        {"aws": existing["aws"] | {"endpoint_url": "https://queue.example.com"}},
    ):
        assert rejected(await change(harness, existing, **fields)) == "/aws"
    assert (await change(harness, existing, url=url, aws=KEY)).status == 200
