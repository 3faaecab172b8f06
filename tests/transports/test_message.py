"""The mapping from a delivery to a message."""

from relay.domain.delivery import results
from relay.domain.delivery.trace_context import TRACE_ENTROPY_BYTES
from relay.domain.events import ordering_key
from relay.transports.http import request as http
from relay.transports.message import prepare_messages
from tests.support.deliveries import claimed, destination

TARGET = destination(url="amqps://mq.example.com/?exchange=all-orders")
PREPARED = prepare_messages(TARGET, None, credentials=["the-password"], timeout_seconds=1, traces=False)


def build(delivery, prepared=PREPARED):
    return prepared.request(delivery, timestamp=1, entropy=b"1" * TRACE_ENTROPY_BYTES)


def test_ten_attributes_have_the_values_of_the_http_headers():
    delivery = claimed(forwarded=((ordering_key.HEADER, "order 1"), ("ce-id", "1")), payload=b"\xff\0")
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
