"""The Pub/Sub connector, on an in-memory network."""

import json
import time
from dataclasses import replace
from urllib.parse import urlsplit

import pytest
from google.auth import jwt

from relay.domain.auth.secret import Secret
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.domain.endpoints.config import CredentialValues
from relay.transports.connector import SendFailed
from relay.transports.interface import Platforms
from relay.transports.pubsub.driver import parse_topic
from relay.transports.pubsub.publish import read_publish
from relay.transports.registry import prepare
from tests.support.deliveries import changed
from tests.support.servers.pubsub import KEY_ID, PROJECT, PubSubStub, error, key_file
from tests.transports.aws.samples import MESSAGE
from tests.transports.samples import DESTINATION

TOPIC = "a+b%41"
URL = f"pubsub://{PROJECT}/{TOPIC}"


def reply(status, body):
    return SendResult(status, snippet=json.dumps(body).encode())


class Network:
    """A connector, and a network that passes its requests to the stub."""

    def __init__(self, key=None, plain=None, **changes):
        stub, self.requests = PubSubStub(), []
        self.respond, self.read = stub.publish, stub.create_topic(TOPIC)
        gcp = CredentialValues(plain or {}, {"service_account_key": Secret(key or key_file())})
        destination = changed(DESTINATION, transport="pubsub", url=URL, credentials={"gcp": gcp}, **changes)
        platforms = Platforms(pubsub_url="http://127.0.0.1")
        self.connector = prepare(destination, user_agent="", timeout_seconds=60, platforms=platforms).connect(self)

    def clock(self):
        return 0.0

    async def request(self, request):
        self.requests.append(request)
        return reply(*self.respond(urlsplit(request.url).path, dict(request.headers), request.body))

    async def send(self, **changes):
        try:
            return await self.connector.send(
                replace(MESSAGE, **{"timestamp": int(time.time()), **changes}), deadline=60
            )
        except SendFailed as failure:
            return failure.result


SENT = reply(200, {"messageIds": ["1"]})


@pytest.mark.parametrize(
    ("response", "outcome"),
    [
        (SENT, "confirmed"),
        (SENT._replace(error_class=ErrorClass.RESET), "unconfirmed"),
        *((reply(200, {"messageIds": ids}), "unconfirmed") for ids in ([], [""], [None], "1", ["1", "2"])),
        (SendResult(200, snippet=b"[" * 30_000), "unconfirmed"),
        (reply(*error(400, "INVALID_ARGUMENT", "Message failed schema validation")), "message_rejected"),
        (reply(*error(400, "INVALID_ARGUMENT", "Invalid resource name given")), "misconfigured"),
        (reply(*error(400, "FAILED_PRECONDITION")), "misconfigured"),
        (reply(*error(400, [], 1)), "misconfigured"),
        *((SendResult(status), "misconfigured") for status in (302, 400, 401, 403, 404, 410)),
        (SendResult(413), "message_rejected"),
        (reply(*error(429, "RESOURCE_EXHAUSTED")), "throttled"),
        *((SendResult(status, snippet=b"<html>\xff"), "unavailable") for status in (499, 500, 502, 503, 504)),
        (SendResult(error_class=ErrorClass.REFUSED_ADDRESS), "refused_address"),
    ],
)
def test_responses_are_classified(response, outcome):
    result = read_publish(response)
    assert (result.status_code, result.error_class or result.platform_status) == (None, outcome)


def test_retry_after_is_kept():
    assert read_publish(SendResult(429, headers=(("a", "b"), ("retry-after", "7")))).headers == (("retry-after", "7"),)


def test_region_selects_the_host():
    assert parse_topic(URL).origin == "https://pubsub.googleapis.com"
    assert parse_topic(f"{URL}?region=us-east1").origin == "https://us-east1-pubsub.googleapis.com"


async def test_request_has_the_endpoints_server_and_egress_rule():
    network = Network(plain={"endpoint_url": "http://127.0.0.2/"}, public_only=True)
    assert (await network.send()).error_class is None
    assert [(urlsplit(each.url).netloc, each.public_only) for each in network.requests] == [("127.0.0.2", True)]


async def test_confirmation_identifies_the_key():
    assert (await Network().send()).snippet.endswith(KEY_ID[:8].encode())


async def test_googles_library_rejects_another_private_key():
    key = key_file(private_key=json.loads(key_file("new"))["private_key"])
    assert (await Network(key).send()).error_class == "misconfigured"


async def test_token_is_reused_until_the_clock_moves():
    network = Network()
    for timestamp in (1000, 1010, 4500, 2000):
        await network.send(timestamp=timestamp)
    tokens = [dict(each.headers)["Authorization"].removeprefix("Bearer ") for each in network.requests]
    assert [jwt.decode(each, verify=False)["iat"] for each in tokens] == [1000, 1000, 4500, 2000]


async def test_echoed_token_is_redacted():
    network = Network()
    network.respond = lambda _path, headers, _body: error(401, "UNAUTHENTICATED", headers["Authorization"])
    assert (await network.send()).detail == "UNAUTHENTICATED: Bearer ***"


async def test_optional_attributes_beyond_the_limits_are_omitted():
    invalid = {"google-id": "a", "long": "é" * 513, "n" * 257: "a"}
    vendor = invalid | {"n" * 256: "v" * 1024} | {f"x-{number}": "a" for number in range(100)}
    network, attributes = Network(), MESSAGE.attributes | {"Relay-Query": "q" * 1025} | vendor
    await network.send(attributes=attributes, vendor_attributes=tuple(vendor))
    (message,) = network.read()
    assert len(message["attributes"]) == 100
    assert message["attributes"].keys() >= {*MESSAGE.attributes, "Relay-Query-Omitted", "n" * 256}


async def test_oversized_messages_fail_permanently():
    network = Network()
    for changes in ({"body": bytes(7_864_300)}, {"attributes": {"Content-Type": "a" * 1025}}):
        assert (await network.send(**changes)).error_class == "message_unsupported"
    assert network.requests == []
    assert (await network.send(body=bytes(7_860_000))).error_class is None


async def test_empty_payload_is_sent_with_only_the_events_own_ordering_key():
    network = Network()
    for key in ("order 1", MESSAGE.delivery_id):
        await network.send(body=b"", group_key=key)
    assert [(each["data"], each.get("orderingKey")) for each in network.read()] == [("", "order 1"), ("", None)]
