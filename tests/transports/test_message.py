"""The mapping from a delivery to a message."""

import json
from base64 import b64encode
from dataclasses import replace
from hashlib import sha256
from types import SimpleNamespace
from urllib.parse import parse_qsl

import pytest

from relay.domain.delivery import results
from relay.domain.delivery.headers import NO_CONTENT_TYPE_MARK
from relay.domain.delivery.trace_context import TRACE_ENTROPY_BYTES
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.events import ordering_key
from relay.domain.events.source_test import TEST_MARK
from relay.transports.aws import calls
from relay.transports.http import request as http
from relay.transports.message import prepare_messages
from relay.transports.pubsub.publish import publish_body
from relay.transports.rabbitmq.connector import _properties
from tests.support.deliveries import claimed, destination

TARGET = destination(url="amqps://mq.example.com/?exchange=all-orders")
PREPARED = prepare_messages(TARGET, None, credentials=["the-password"], timeout_seconds=1, traces=False)


def build(delivery, prepared=PREPARED):
    return prepared.request(delivery, timestamp=1, entropy=b"1" * TRACE_ENTROPY_BYTES)


def test_ten_attributes_have_the_values_of_the_http_headers():
    delivery = claimed(forwarded=((ordering_key.HEADER, "order 1"),), payload=b"\xff\0")
    message, request = build(delivery), build(delivery, http.prepare(TARGET, user_agent="", timeout_seconds=1))
    assert (message.body, message.group_key, len(message.attributes)) == (b"\xff\0", "order 1", 10)
    assert message.attributes.items() <= set(request.headers)
    assert "Relay-Signature" in message.attributes


def test_only_a_redrive_changes_the_deduplication_id():
    delivery = claimed()
    first, retry, redrive = map(build, [delivery, delivery._replace(attempt=9), delivery._replace(generation=9)])
    assert first.deduplication_id == retry.deduplication_id != redrive.deduplication_id
    assert first.group_key == str(delivery.id)


def test_credentials_are_redacted_and_names_are_not():
    assert PREPARED.read(results.misconfigured("the-password all-orders")).detail == "*** all-orders"


def test_vendor_headers_follow_as_far_as_the_service_allows():
    headers = tuple((f"x-account-{n}", "a" * 500) for n in range(4))
    message = build(claimed(forwarded=headers))
    assert tuple(message.attributes.items())[-4:] == headers
    queue = SimpleNamespace(account="1", name="orders", is_fifo=False)
    attributes = list(json.loads(calls.send_message(queue, message, origin="").body)["MessageAttributes"])
    assert attributes[9:] == ["x-account-0"]
    stored = [name for name, _ in calls.put_object("/key", message).headers if "x-account" in name]
    assert stored == ["x-amz-meta-x-account-0", "x-amz-meta-x-account-1"]


@pytest.mark.parametrize(
    ("extra", "dropped"),
    [
        ({"relay-query": "a=b"}, {"traceparent"}),
        ({ordering_key.HEADER: "1"}, {"traceparent"}),
        ({"relay-query": "a=b", ordering_key.HEADER: "1"}, {"traceparent", "Relay-Journal-Position"}),
    ],
)
def test_a_queue_keeps_the_query_the_ordering_key_and_the_vendors_first_header(extra, dropped):
    message = build(claimed(forwarded=(("x-shop", "a"), ("x-other", "b"), *extra.items())))
    queue = SimpleNamespace(account="1", name="orders", is_fifo=False)
    attributes = json.loads(calls.send_message(queue, message, origin="").body)["MessageAttributes"]
    assert (len(attributes), message.attributes.keys() - attributes.keys()) == (10, {"x-other", *dropped})


@pytest.mark.parametrize(
    ("length", "over_http", "in_s3"), [(100, True, True), (4_096, True, False), (4_097, False, False)]
)
def test_a_query_is_sent_whole_or_marked_as_omitted(length, over_http, in_s3):
    delivery = claimed(forwarded=(("x-shop", "a"), ("relay-query", "q" * length)))
    request = build(delivery, http.prepare(TARGET, user_agent="", timeout_seconds=1))
    assert request.url == TARGET.url
    for headers, is_sent in ((request.headers, over_http), (calls.put_object("/key", build(delivery)).headers, in_s3)):
        sent = {name.lower().removeprefix("x-amz-meta-"): value for name, value in headers}
        expected = ("q" * length, None) if is_sent else (None, "true")
        assert (sent.get("relay-query"), sent.get("relay-query-omitted")) == expected
        assert sent.keys() >= {"x-shop", "traceparent"}


def test_a_message_names_the_encoding_of_its_body():
    assert build(claimed(forwarded=(("relay-content-encoding", "br"),))).attributes["Relay-Content-Encoding"] == "br"


def test_custom_header_replaces_a_vendors():
    prepared = http.prepare(destination(headers=(("X-Shop", "mine"),)), user_agent="", timeout_seconds=1)
    request = build(claimed(forwarded=(("x-shop", "theirs"),)), prepared)
    assert [value for name, value in request.headers if name.lower() == "x-shop"] == ["mine"]


@pytest.mark.parametrize("profile", ["relay", "github"])
def test_githubs_event_name_is_sent_once_and_unchanged(profile):
    prepared = http.prepare(destination(signature=SignatureProfile(profile)), user_agent="", timeout_seconds=1)
    delivery = claimed(type="github.push", forwarded=(("x-github-event", "push"),))
    message = build(delivery, replace(PREPARED, as_http=prepared))
    for headers in (build(delivery, prepared).headers, message.attributes.items()):
        assert [value for name, value in headers if name.lower() == "x-github-event"] == ["push"]


WITH_ENVELOPE = prepare_messages(
    replace(TARGET, options=replace(TARGET.options, send_envelope=True)),
    None,
    credentials=[],
    timeout_seconds=1,
    traces=False,
)


def enveloped(*forwarded):
    """Return a message with the envelope, and the envelope's expected attributes."""
    delivery = claimed(forwarded=forwarded)._replace(source="billing-api", schema="invoice.paid/v3")
    return build(delivery, WITH_ENVELOPE), {
        "Relay-Event-Source": "billing-api",
        "Relay-Event-Tenant": TARGET.tenant,
        "Relay-Event-Schema": "invoice.paid/v3",
        "Content-Digest": f"sha-256=:{b64encode(sha256(delivery.payload).digest()).decode()}:",
    }


def test_only_the_option_adds_the_envelope():
    message, envelope = enveloped()
    plain = build(claimed()._replace(source="billing-api", schema="invoice.paid/v3"))
    assert envelope.items() <= message.attributes.items()
    assert message.attributes.keys() - plain.attributes.keys() == envelope.keys()


CROWDING = [(ordering_key.HEADER, "1"), ("relay-query", "a=b"), ("x-shop", "a" * 1000), ("x-other", "b" * 1000)]


@pytest.mark.parametrize("count", range(len(CROWDING) + 1))
def test_sqs_and_sns_keep_the_whole_envelope_in_one_attribute(count):
    message, envelope = enveloped(*CROWDING[:count])
    resource = SimpleNamespace(account="1", name="orders", arn="arn", is_fifo=False)

    attributes = json.loads(calls.send_message(resource, message, origin="").body)["MessageAttributes"]
    published = dict(parse_qsl(calls.publish(resource, message).body.decode()))

    packed = attributes["Relay-Event-Envelope"]["StringValue"]
    assert json.loads(packed) == envelope
    assert len(attributes) == calls.MAX_ATTRIBUTES
    assert {"Relay-Signature", "Relay-Timestamp", "Relay-Receipt-Id", "Relay-Event-Id"} <= attributes.keys()
    assert packed in published.values()


def sqs_attributes(message):
    queue = SimpleNamespace(account="1", name="orders", is_fifo=False)
    attributes = json.loads(calls.send_message(queue, message, origin="").body)["MessageAttributes"]
    return {name: attribute["StringValue"] for name, attribute in attributes.items()}


@pytest.mark.parametrize("count", range(len(CROWDING) + 1))
def test_a_test_event_stays_marked_within_the_limit_of_sqs(count):
    attributes = sqs_attributes(enveloped(TEST_MARK, *CROWDING[:count])[0])
    assert len(attributes) == calls.MAX_ATTRIBUTES
    assert json.loads(attributes["Relay-Event-Envelope"])["Relay-Test"] == "true"
    assert ("Relay-Test" in attributes) is (count < 2)


CLOUDEVENT = {"ce-specversion": "1.0", "ce-id": "1", "ce-type": "a", "ce-subject": "Malmö", "ce-source": "/stock"}


def test_a_cloudevent_keeps_its_attributes_and_gets_no_content_type():
    message = build(claimed(forwarded=(*CLOUDEVENT.items(), NO_CONTENT_TYPE_MARK)))
    (published,) = json.loads(publish_body(message))["messages"]
    stored = {name.removeprefix("x-amz-meta-"): value for name, value in calls.put_object("/key", message).headers}
    properties = _properties(message)
    for attributes in (message.attributes, published["attributes"], stored, properties.headers):
        assert (CLOUDEVENT | {"ce-subject": "Malm%C3%B6"}).items() <= attributes.items()
        assert not [name for name in attributes if "content-type" in name.lower()]
    assert properties.content_type is None


@pytest.mark.parametrize(
    ("others", "added"),
    [((), {"ce-source"}), ((NO_CONTENT_TYPE_MARK,), {"ce-source", "ce-subject"}), ((("x-shop", "a"),), set())],
)
def test_a_cloudevents_attributes_take_only_the_free_places_in_sqs(others, added):
    plain = sqs_attributes(build(claimed(forwarded=others)))
    assert sqs_attributes(build(claimed(forwarded=(*CLOUDEVENT.items(), *others)))).keys() == plain.keys() | added


def test_a_cloudevents_attributes_never_make_a_service_reject_a_message():
    long_name = "ce-" + "n" * 300
    forwarded = (("ce-source", "é" * 30_000), (long_name, "1"), ("ce-id", "1"))
    message = build(claimed(forwarded=forwarded, payload=b"a" * (calls.MAX_MESSAGE_BYTES - 2_000)))
    for attributes in (sqs_attributes(message), _properties(message).headers):
        assert [name for name in attributes if name.startswith("ce-")] == ["ce-id"]


def test_a_bucket_and_a_topic_keep_the_envelope_when_other_attributes_do_not_fit():
    message, envelope = enveloped(*CROWDING, ("x-long", "c" * 2000))
    stored = dict(calls.put_object("/key", message).headers)
    (published,) = json.loads(publish_body(message))["messages"]
    assert {name: stored[f"x-amz-meta-{name.lower()}"] for name in envelope} == envelope
    assert envelope.items() <= published["attributes"].items()
    assert "x-long" not in published["attributes"]
