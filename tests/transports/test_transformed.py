"""A script's output becomes the endpoint's request."""

from dataclasses import replace

import pytest

from relay.domain.transformations.script import Script, Transformed
from relay.transports.http.request import prepare
from relay.transports.transformed import TransformedDestination
from tests.transports.samples import CLAIMED, DESTINATION, ENTROPY, TIMESTAMP


@pytest.mark.parametrize(("of_endpoint", "of_output"), [(False, False), (False, True), (True, False)])
def test_request_is_public_only_if_the_endpoint_or_the_output_is(of_endpoint, of_output):
    destination = replace(DESTINATION, public_only=of_endpoint)
    prepared = prepare(destination, user_agent="", timeout_seconds=10.0)
    output = Transformed("POST", "https://example.com/admin", {}, b"{}", public_only=of_output)
    scripted = TransformedDestination(destination, prepared, Script(""), output)
    assert scripted.request(CLAIMED, timestamp=TIMESTAMP, entropy=ENTROPY).public_only is (of_endpoint or of_output)
