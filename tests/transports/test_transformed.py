"""A script's output becomes the endpoint's request."""

from hashlib import sha256

import pytest

from relay.domain.delivery.headers import ENCODING_HEADER
from relay.domain.transformations.script import Script, Transformed
from relay.transports.http.request import prepare
from relay.transports.transformed import TransformedDestination
from tests.support.deliveries import changed
from tests.transports.samples import CLAIMED, DESTINATION, ENTROPY, TIMESTAMP


@pytest.mark.parametrize(
    ("label", "body", "expected"),
    [("br", b"\0", ("br", "br")), ("binary", b"\0", (None, "binary")), ("br", b"{}", (None, None))],
)
def test_only_the_vendors_own_body_has_its_encoding(label, body, expected):
    event = {"payload": b"\0", "payload_sha256": sha256(b"\0").digest(), "forwarded": ((ENCODING_HEADER, label),)}
    prepared = prepare(DESTINATION, user_agent="", timeout_seconds=10.0)
    scripted = TransformedDestination(DESTINATION, prepared, Script(""), Transformed("POST", DESTINATION.url, {}, body))
    headers = dict(scripted.request(CLAIMED._replace(**event), timestamp=TIMESTAMP, entropy=ENTROPY).headers)
    assert (headers.get("Content-Encoding"), headers.get("Relay-Content-Encoding")) == expected


@pytest.mark.parametrize(("of_endpoint", "of_output"), [(False, False), (False, True), (True, False)])
def test_request_is_public_only_if_the_endpoint_or_the_output_is(of_endpoint, of_output):
    destination = changed(DESTINATION, public_only=of_endpoint)
    prepared = prepare(destination, user_agent="", timeout_seconds=10.0)
    output = Transformed("POST", "https://example.com/admin", {}, b"{}", public_only=of_output)
    scripted = TransformedDestination(destination, prepared, Script(""), output)
    assert scripted.request(CLAIMED, timestamp=TIMESTAMP, entropy=ENTROPY).public_only is (of_endpoint or of_output)
