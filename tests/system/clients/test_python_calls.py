"""The Python client's typed calls, schemas and fake, against a real gateway."""

import inspect
from collections.abc import AsyncIterator, Iterator
from datetime import UTC, datetime
from uuid import uuid4

import pytest

from relay_client import (
    APIError,
    AsyncRelay,
    BatchError,
    Event,
    InvalidRequestError,
    NotFoundError,
    RateLimitError,
    Relay,
)
from relay_client.testing import AsyncFakeRelay, FakeRelay
from tests.support.doc_blocks import block
from tests.system.conftest import shared_installation


@pytest.fixture(scope="module")
def operator(request):
    """The URL and an operator's key."""
    for installation in shared_installation(request, {}):
        url = installation.gateway().url
        with Relay(url) as anonymous:
            key = anonymous.request("POST", "/v1/keys", json={"name": "ops", "scopes": ["operator"]})["secret"]
        yield url, key


@pytest.fixture(scope="module")
def organization(operator):
    """The URL and an organization's admin key."""
    with Relay(*operator) as client:
        client.request("POST", "/v1/tenants", json={"id": "acct_acme", "name": "Acme", "kind": "organization"})
        admin = client.request("POST", "/v1/keys", json={"name": "app", "scopes": ["admin"]}, tenant="acct_acme")
    return operator[0], admin["secret"]


@pytest.fixture
def relay(organization):
    with Relay(*organization) as client:
        yield client


@pytest.fixture(params=[Relay, AsyncRelay])
async def client(request, organization):
    client = request.param(*organization)
    yield client
    await done(client.close() if request.param is Relay else client.aclose())


async def done(result):
    if isinstance(result, AsyncIterator):
        return [each async for each in result]
    if isinstance(result, Iterator):
        return list(result)
    return await result if inspect.isawaitable(result) else result


async def test_a_vendor_source_from_creation_to_deletion(client):
    sources = client.sources
    created = await done(sources.create(name=uuid4().hex, provider="github"))
    assert (await done(sources.rotate(created["id"], secret="sesame")))["ingest_url"] == created["ingest_url"]
    await done(sources.update(created["id"], type_prefix="code"))
    shown = await done(sources.get(created["id"]))
    assert (shown["has_secret"], shown["type_prefix"], await done(sources.list())) == (True, "code", [shown])
    await done(sources.delete(created["id"]))
    assert await done(sources.list()) == []


async def test_an_unsent_delivery_needs_a_manual_ack(client, receiver):
    event_type = f"ack.{uuid4().hex}"
    endpoint = await done(client.endpoints.create(url=receiver.url(), ack="explicit", event_types=[event_type]))
    receipt_id = (await done(client.send(event_type, {}))).receipt_id

    with pytest.raises(APIError) as raised:
        await done(client.receipts.ack(receipt_id, consumer=endpoint["name"]))
    assert (raised.value.code, raised.value.retryable) == ("ack_refused", False)
    acked = await done(client.receipts.ack(receipt_id, consumer=endpoint["name"], manual=True))
    assert acked["endpoint_id"] == endpoint["id"]
    await done(client.endpoints.delete(endpoint["id"]))


async def test_a_customer_from_sign_up_to_deletion(client, receiver):
    uid, endpoints = f"cus?#%41+{uuid4()}", client.endpoints
    await done(client.customers.put(uid, name="Ada"))
    customer = await done(client.customers.put(uid, metadata={"plan": "pro"}))
    assert (customer["uid"], customer["name"]) == (uid, "Ada")
    assert await done(client.customers.get(uid)) in await done(client.customers.list(limit=1))

    created = await done(endpoints.create(url=receiver.url(), tenant=uid))
    endpoint = created["id"]
    await done(endpoints.update(endpoint, description="Shop", tenant=uid))
    assert (await done(endpoints.get(endpoint, tenant=uid)))["description"] == "Shop"
    for tenant in (uid, "*"):
        assert endpoint in [each["id"] for each in await done(endpoints.list(tenant=tenant))]
    for action, state in [(endpoints.pause, "paused"), (endpoints.disable, "disabled"), (endpoints.resume, "active")]:
        assert (await done(action(endpoint, tenant=uid)))["state"] == state
    rotated = await done(endpoints.rotate_secret(endpoint, tenant=uid))
    assert (await done(endpoints.secret(endpoint, tenant=uid)))["secret"] == rotated["secret"] != created["secret"]

    trial = {"transformation": {"code": "function handler(w) { return w }"}, "type": "a", "payload": 1}
    assert (await done(endpoints.preview(endpoint, tenant=uid, burst=7)))["impact"]["removed"] == 0
    assert (await done(endpoints.test_transformation(endpoint, tenant=uid, **trial)))["body"] == "1"
    receipt = (await done(endpoints.test(endpoint, tenant=uid)))["receipt_id"]
    assert (await done(client.receipts.get(receipt, tenant="*")))["tenant"] == customer["id"]
    assert receipt in [each["receipt_id"] for each in await done(client.receipts.list(tenant="*"))]
    listed = await done(client.receipts.list(since=datetime(2020, 1, 1, tzinfo=UTC), tenant=uid))
    listed += [await done(client.receipts.get(receipt, tenant=uid))]
    assert [each["receipt_id"] for each in listed] == [receipt] * 2
    assert [each["receipt_id"] for each in await done(endpoints.deliveries(endpoint, tenant=uid))] == [receipt]
    assert await done(endpoints.deliveries(endpoint, state="canceled", tenant=uid)) == []
    for change in (client.receipts.cancel, client.receipts.uncancel):
        assert (await done(change(receipt_ids=[receipt], tenant=uid)))["count"] == 1

    session = await done(client.portal_sessions.create(uid))
    assert "/portal/acct_acme#" in session["url"]
    await done(endpoints.delete(endpoint, tenant=uid))
    await done(client.customers.delete(uid))
    with pytest.raises(NotFoundError):
        await done(client.customers.get(uid))


def test_a_client_with_a_default_customer_manages_every_customer(organization):
    with Relay(*organization, tenant="cus_default") as relay:
        for uid in ("cus_default", "cus_other"):
            assert relay.customers.put(uid)["uid"] == uid
            assert relay.customers.get(uid) in relay.customers.list()
            assert relay.portal_sessions.create(uid)["url"]
        assert [each["uid"] for each in relay.paginate("/v1/tenants")] == ["cus_default"]
        relay.customers.delete("cus_other")


def test_an_operator_manages_the_customers_of_its_default_organization(operator, relay):
    with Relay(*operator, tenant="acct_acme") as client:
        assert client.customers.put("cus_ops") == client.customers.get("cus_ops") == relay.customers.get("cus_ops")


@pytest.mark.parametrize("fields", [{"events": []}, {"events": [], "address": ""}])
def test_an_error_names_each_field_once(relay, fields):
    with pytest.raises(InvalidRequestError) as caught:
        relay.endpoints.create(transport="pull", **fields)
    assert [str(caught.value).count(f"/{name}") for name in fields] == [1] * len(fields)


def test_a_batch_needs_event_objects(relay):
    with pytest.raises(TypeError, match="Event"):
        relay.send_batch([{"type": "a", "payload": 1}])


async def test_an_event_type_may_contain_a_slash(client):
    created = await done(client.event_types.put("orders/create", description="New"))
    assert await done(client.event_types.get("orders/create")) == created
    await done(client.event_types.delete("orders/create"))
    assert created not in await done(client.event_types.list())


def test_a_producer_pins_its_schema(relay):
    for version, field in [("v1", "amount"), ("v2", "total")]:
        relay.request("PUT", f"/v1/schemas/bill.paid/{version}", json={"required": [field]})

    relay.send("bill.paid", {"amount": 1}, schema="bill.paid/v1")
    events = (Event("bill.paid", {"amount": 1}, schema=each) for each in ("bill.paid/v1", None))
    pinned, latest = relay.send_batch(events, return_errors=True)
    assert pinned.receipt_id
    assert isinstance(latest, InvalidRequestError)
    assert str(latest).count(latest.problem["errors"][0]["detail"]) == 1


@pytest.mark.parametrize("is_fake", [False, True])
async def test_batch_raises_with_every_result_unless_errors_are_returned(client, is_fake):
    if is_fake:
        client = FakeRelay() if isinstance(client, Relay) else AsyncFakeRelay()
    key, invalid = uuid4().hex, Event("not a type", 2)
    with pytest.raises(BatchError, match="2 of 2") as raised:
        await done(client.send_batch([Event("a", 1, idempotency_key=key), invalid]))
    assert (raised.value.code, raised.value.retryable, raised.value.problem["index"]) == ("malformed", False, 1)
    assert [each.code for each in raised.value.results] == ["overloaded", "malformed"]
    # Another payload with that key would be a conflict, if Relay had stored the event.
    accepted, rejected = await done(
        client.send_batch([Event("a", 2, idempotency_key=key), invalid], return_errors=True)
    )
    assert (accepted.event_id, type(rejected)) == (key, InvalidRequestError)
    with pytest.raises(BatchError, match="2 of 3") as raised:
        await done(client.send_batch([Event("a", 1), Event("a", 3, idempotency_key=key), Event("a", 4)]))
    assert [getattr(each, "code", None) for each in raised.value.results] == [
        None,
        "idempotency_key_reused",
        "overloaded",
    ]
    with pytest.raises(InvalidRequestError) as raised:
        await done(client.request("POST", "/v1/events/batch", json=[{"type": "not a type", "payload": 2}]))
    assert len(raised.value.problem["data"]) == 1


def test_partly_limited_batch_without_ids_is_not_repeated(relay, organization):
    uid = uuid4().hex
    relay.customers.put(uid, limits={"events_per_second": 0.05})
    with pytest.raises(RateLimitError) as limited:
        relay.request("POST", "/v1/events/batch", json=[{"type": "a", "payload": 1}] * 2, tenant=uid)
    assert ["error" in each for each in limited.value.problem["data"]] == [False, True]
    over_limit = Event("a", 1, tenant=uid)
    with Relay(*organization, max_retries=0) as impatient:
        with pytest.raises(BatchError) as raised:
            impatient.send_batch([Event("a", 0), over_limit])
        assert (raised.value.status, raised.value.retryable, raised.value.retry_after > 0) == (429, True, True)
        with pytest.raises(RateLimitError):
            impatient.send_batch([over_limit])
        results = impatient.send_batch([Event("not a type", 0), over_limit], return_errors=True)
        assert [each.code for each in results] == ["malformed", "rate_limited"]


def test_the_guides_example(relay, receiver):
    example = block("docs/guides/python-client.md", "relay.customers.put").text
    exec(example, {"relay": relay, "hook_url": receiver.url()})  # noqa: S102 - the project's own docs
    assert [each["type"] for each in relay.receipts.list(tenant="cus_42")] == ["invoice.paid"]


async def test_the_fakes_sign_up_has_the_gateways_responses(client, receiver):
    uid, url = uuid4().hex, receiver.url()
    generated = {"id", "tenant", "parent", "secret", "token", "url", "created_at", "updated_at", "expires_at"}

    async def sign_up(relay):
        with pytest.raises(NotFoundError):
            await done(relay.customers.get(uid))
        with pytest.raises(InvalidRequestError):
            await done(relay.customers.put(uid, title="Ada"))
        responses = [
            customer := await done(relay.customers.put(uid, metadata={"a": "b"}, limits={"max_endpoints": 3})),
            await done(relay.customers.put(uid, name="Ada", metadata={"c": "d"}, limits={"events_per_second": 5})),
            await done(relay.customers.get(customer["id"])),
            endpoint := await done(relay.endpoints.create(url=url, name="shop", event_types=["bill.*"], tenant=uid)),
            await done(relay.endpoints.get(endpoint["id"], tenant=uid)),
            *await done(relay.endpoints.list(tenant=uid)),
            await done(relay.portal_sessions.create(uid, actor="user_17")),
        ]
        assert (endpoint["tenant"], endpoint["url"]) == (customer["id"], url)
        return [each | {name: each[name][:3] for name in generated & each.keys()} for each in responses]

    assert await sign_up(FakeRelay() if isinstance(client, Relay) else AsyncFakeRelay()) == await sign_up(client)


def test_the_fake_agrees_with_the_gateway(relay):
    def outcome(call, *arguments, **options):
        try:
            result = call(*arguments, **options)
        except APIError as error:
            result = error
        result = result[0] if isinstance(result, list) else result
        return (result.status, result.code) if isinstance(result, APIError) else "accepted"

    def outcomes(client):
        for event_type, payload, options in [
            *(("a", payload, {"idempotency_key": "k"}) for payload in (1, 1, 2)),
            ("not a type", 1, {}),
            ("a", b"{}\n", {}),
            ("a", 1, {"idempotency_key": "k" * 256}),
            ("a", 1, {"ordering_key": "é"}),
            ("a", 1, {"schema": "1"}),
        ]:
            yield outcome(client.send, event_type, payload, **options)
            yield outcome(client.send_batch, [Event(event_type, payload, **options)])
        yield outcome(client.send_batch, [Event("a", 1)] * 1001)

    assert list(outcomes(FakeRelay())) == list(outcomes(relay))
