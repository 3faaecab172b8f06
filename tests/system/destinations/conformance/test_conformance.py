"""The promises that every transport keeps, tested through the public API and a real dispatcher."""

import json
from base64 import b64encode
from urllib.parse import quote

import pytest

from relay.transports.registry import DRIVERS
from relay_client import verify
from tests.support.installation import api, metrics
from tests.system.destinations.conformance.adapters import (
    ADAPTERS,
    MIB,
    SIGNING_SECRET,
    WRONG_SECRET,
    Http,
    Sqs,
    Telegram,
)
from tests.system.destinations.conformance.endpoint import Endpoint, attempts

# Parsing and formatting it, or a mistake in JSON, XML or form encoding, would change these bytes.
AWKWARD_JSON = ' {"b" :1.10,\t"a":"é\\u00e9 😀 + %41 \\\\ \\"",\r\n "n":1E2}\n'.encode()
FIRST, SECOND = b'{"n":1}', b'{"n":2}'
TIMEOUTS = {"connect_timeout", "silence_timeout", "total_timeout"}

ONE_OF_EACH_KIND = (Http, Telegram, Sqs)


def on_every_destination(where=lambda _: True, quick=ADAPTERS):
    """Run a test for each adapter that has the capability `where`. Those that are not in `quick` are slow tests."""
    cases = [
        pytest.param(each, id=each.__name__, marks=[pytest.mark.slow] if each.is_slow or each not in quick else [])
        for each in ADAPTERS
        if where(each)
    ]
    return pytest.mark.parametrize("destination", cases, indirect=True)


def is_pushed(adapter):
    return not DRIVERS[adapter.transport].is_pulled


def test_every_transport_has_an_adapter():
    assert {each.transport for each in ADAPTERS} == set(DRIVERS)


def test_every_pushed_transport_has_a_server_that_checks_credentials():
    checked = {each.transport for each in ADAPTERS if each.login_error}
    assert checked == {name for name, driver in DRIVERS.items() if not driver.is_pulled}


@on_every_destination()
def test_payload_arrives_unchanged(destination, create):
    endpoint = create()
    assert endpoint.created["transport"] == destination.transport
    delivery = endpoint.delivered(endpoint.post(AWKWARD_JSON))
    assert destination.values() == [json.loads(AWKWARD_JSON)]
    assert (delivery["attempt_count"], endpoint.receipt(delivery)["outcome"]) == (1, "delivered")
    if destination.driver.credentials:
        assert attempts(delivery)[0]["snippet"], "the attempt must show the broker's confirmation"
    if destination.keeps_bytes:
        (message,) = destination.read()
        assert message.body == AWKWARD_JSON
        expected = {"relay-delivery-id": delivery["id"], "relay-event-type": endpoint.event_type}
        assert message.attributes.items() >= (expected | {"content-type": "application/json"}).items()
        if destination.driver.signs:
            verify(message.body, message.attributes, SIGNING_SECRET)


@on_every_destination(where=lambda adapter: is_pushed(adapter) and not DRIVERS[adapter.transport].has_token)
def test_envelope_arrives(destination, create):
    endpoint = create(send_envelope=True)
    receipt = endpoint.receipt(endpoint.delivered(endpoint.post(FIRST, ordering_key="a")))
    (message,) = destination.read()
    envelope = message.attributes
    if destination.transport in ("sqs", "sns"):
        envelope = {name.lower(): value for name, value in json.loads(envelope["relay-event-envelope"]).items()}
    digest = b64encode(bytes.fromhex(receipt["payload_sha256"])).decode()
    assert (envelope["relay-event-source"], envelope["relay-event-tenant"]) == (receipt["source"], receipt["tenant"])
    assert envelope["content-digest"] == f"sha-256=:{digest}:"


@on_every_destination()
def test_binary_payload_is_carried_or_becomes_a_dead_letter(destination, create):
    check = assert_carried if destination.carries_binary else assert_dead_letter
    check(destination, create(), bytes(range(256)), "application/octet-stream")


@on_every_destination(where=lambda adapter: adapter.login_error)
def test_wrong_credentials_are_reported_and_can_be_fixed(destination, create):
    endpoint = create(**destination.wrong_credentials())
    delivery = endpoint.attempted(endpoint.post(FIRST))
    assert destination.login_error in delivery["last_error"]
    assert destination.read() == []

    destination.fix_credentials(endpoint)
    if destination.driver.credentials:
        # A mistake in a broker's permissions must not send its backlog to the dead-letter queue.
        assert attempts(delivery)[0]["error_class"] == "misconfigured"
    else:
        endpoint.redrive(endpoint.dead(delivery["id"])["id"])
    endpoint.delivered(delivery["id"])
    assert destination.values() == [{"n": 1}]


@on_every_destination(where=is_pushed)
async def test_no_credential_appears_in_any_table_response_or_log(destination, create, client, relay):
    responses, endpoints = [], []
    client.event_hooks["response"] = [responses.append]
    for credentials in (dict, destination.wrong_credentials):
        endpoints.append(endpoint := create(retry={"max_attempts": 1}, **credentials()))
        endpoint.receipt(endpoint.attempted(endpoint.post(FIRST)))
    with destination.down():
        endpoints[0].dead(endpoints[0].post(SECOND))
    assert client.post("/v1/endpoints", json=destination.fields | {"burst": "many"}).status_code == 422
    paths = [each.path + suffix for each in endpoints for suffix in ("", "/deliveries", "/health")]
    for path in (*paths, "/v1/endpoints", "/v1/dead-letters", "/v1/audit", "/v1/config"):
        client.get(path).raise_for_status()

    outputs = {each.name: f"{each.log.read_text()} {metrics(each)}" for each in relay.services}
    outputs["responses"] = "".join(map(without_new_secret, responses))
    outputs |= await dump_tables(relay)

    def places(*texts):
        return {name for name, output in outputs.items() if any(each in output for each in texts)}

    assert places(endpoint.created["name"]) >= {"endpoints", "responses", "dispatcher-0"}
    assert places(*encodings(destination.secret, WRONG_SECRET, SIGNING_SECRET)) == set()


@on_every_destination(quick=ONE_OF_EACH_KIND)
def test_delivery_resumes_after_an_outage(destination, create):
    endpoint = create()
    endpoint.delivered(endpoint.post(FIRST))
    with destination.down():
        delivery = endpoint.attempted(endpoint.post(SECOND))
        assert endpoint.receipt(delivery)["state"] == "open"
    endpoint.delivered(delivery["id"])
    assert sorted(each["n"] for each in destination.values()) == [1, 2]


@on_every_destination(where=is_pushed, quick=ONE_OF_EACH_KIND)
def test_hanging_connection_times_out_and_is_replaced(destination, create):
    endpoint = create(timeout_seconds=1)
    endpoint.delivered(endpoint.post(FIRST))
    with destination.proxy.hanging():
        delivery = endpoint.attempted(endpoint.post(SECOND))
        assert attempts(delivery)[0]["error_class"] in TIMEOUTS
        assert endpoint.receipt(delivery)["state"] == "open"
    endpoint.delivered(delivery["id"])
    # On a busy machine, an attempt can time out after the server has stored its message.
    assert {each["n"] for each in destination.values()} == {1, 2}


@on_every_destination(quick=ONE_OF_EACH_KIND)
def test_events_with_one_key_stay_in_order_across_a_retry(destination, create):
    endpoint, values = create(ordering="key"), [{"n": number} for number in range(4)]
    key = "a key that SQS does not accept " + "k" * 128
    with destination.down():
        first, *later = [endpoint.post(json.dumps(each), ordering_key=key) for each in values]
        endpoint.attempted(first)
    assert [endpoint.delivered(each)["attempt_count"] for each in later] == [1] * len(later)
    assert destination.values() == values


@on_every_destination(quick=ONE_OF_EACH_KIND)
def test_redrive_sends_a_dead_letter_and_is_not_dropped_as_a_duplicate(destination, create):
    endpoint = create(retry={"max_attempts": 1})
    with destination.down():
        delivery = endpoint.dead(endpoint.post(FIRST))
    assert (delivery["reason"], destination.read()) == ("exhausted", [])
    for generation in (1, 2):
        endpoint.redrive(delivery["id"])
        assert endpoint.delivered(delivery["id"])["generation"] == generation
    # Read only now, because moto deduplicates only against the messages that are still in the queue.
    assert destination.values() == [{"n": 1}] * (1 if destination.overwrites else 2)
    assert endpoint.receipt(delivery)["outcome"] == "delivered_after_redrive"


@on_every_destination(quick=ONE_OF_EACH_KIND)
def test_replay_sends_an_event_again(destination, create):
    endpoint = create()
    original = endpoint.delivered(endpoint.post(FIRST))
    endpoint.act("replays", since=endpoint.created["created_at"], mode="all")
    endpoint.wait_for(f"/v1/deliveries/{original['id']}", lambda found: found["generation"] == 1)
    assert endpoint.delivered(original["id"])["attempt_count"] == 2
    assert destination.values() == [{"n": 1}] * (1 if destination.overwrites else 2)


@on_every_destination()
def test_test_event_arrives(destination, create):
    endpoint = create()
    receipt = endpoint.receipt(endpoint.act("test"))
    endpoint.delivered(receipt["deliveries"][0]["id"])
    assert destination.values() == [endpoint.call("GET", f"/v1/receipts/{receipt['receipt_id']}/payload")]


@on_every_destination(quick=ONE_OF_EACH_KIND)
def test_large_payload_is_carried_or_becomes_a_dead_letter(destination, create):
    check = assert_dead_letter if destination.max_bytes else assert_carried
    check(destination, create(), b'{"text":"%b"}' % (b"x" * (destination.max_bytes or MIB)), "application/json")


@on_every_destination(where=is_pushed)
def test_refused_address_is_rejected_and_never_contacted(destination, strict_relay):
    lenient, strict, _ = strict_relay.services
    connections = destination.proxy.connections
    with api(strict) as client:
        response = client.post("/v1/endpoints", json=destination.fields)
    assert (response.status_code, response.json().get("code")) == (422, "url_refused")
    assert destination.proxy.connections == connections

    with api(lenient) as client:
        endpoint = Endpoint(client, destination)
        connections = destination.proxy.connections
        delivery = endpoint.dead(endpoint.post(FIRST))
    assert (delivery["reason"], delivery["attempt_count"]) == ("refused", 1)
    assert destination.proxy.connections == connections


def assert_carried(destination, endpoint, payload, content_type):
    endpoint.delivered(endpoint.post(payload, content_type))
    (message,) = destination.read()
    if destination.keeps_bytes:
        assert (message.body, message.attributes["content-type"]) == (payload, content_type)


def assert_dead_letter(destination, endpoint, payload, content_type):
    """Assert that the payload fails at once, with its cause, and does not harm the next event."""
    delivery = endpoint.attempted(endpoint.post(payload, content_type))
    assert attempts(delivery)[0]["error_class"] in {"message_unsupported", "message_rejected"}, delivery["last_error"]
    assert endpoint.dead(delivery["id"])["attempt_count"] == 1
    assert endpoint.delivered(endpoint.post(SECOND))["attempt_count"] == 1
    assert destination.values() == [{"n": 2}]


async def dump_tables(relay):
    """Return the text of all rows, by table."""
    tables = await relay.fetch("select tablename from pg_tables where schemaname = current_schema()")
    queries = (f"select '{name}', concat(string_agg(t::text, '')) from only {name} t" for (name,) in tables)  # noqa: S608 - the names come from the catalog
    return dict(await relay.fetch(" union all ".join(queries)))


def without_new_secret(response):
    """Return a response's text. Only the response that creates an endpoint may show its `secret`."""
    if response.status_code == 201:
        return json.dumps(response.json() | {"secret": None})
    return response.text


def encodings(*secrets):
    """Yield each secret as it would appear in text, a URL, a bytea column and Base64."""
    for each in secrets:
        yield from (each, quote(each, safe=""), each.encode().hex())
        # Base64 depends on the position modulo 3, and its last group also depends on the bytes that follow.
        yield from (b64encode(each[start:].encode())[:-4].decode() for start in range(3))
