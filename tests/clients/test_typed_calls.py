"""The Python client's typed calls match the API."""

from decimal import Decimal

import pytest

from relay_client.testing import FakeRelay
from scripts.generate_python import generate
from scripts.generate_typescript import client_document


def test_types_are_current_and_drift_is_detected():
    document = client_document()
    generated = generate(document)
    assert generated == {path: path.read_text(encoding="utf-8") for path in generated}, "run `make reference`"

    document["components"]["schemas"]["TenantShown"]["properties"]["name"]["type"] = "integer"
    assert generate(document) != generated


def test_only_given_fields_are_sent_and_unknown_ones_are_returned():
    relay = FakeRelay()
    relay.respond("PUT", "/v1/tenants/a?b#", {"kind": "new", "added_later": 1})
    assert relay.customers.put("a?b#", limits=None, metadata={"a": Decimal("1.0")}) == {"kind": "new", "added_later": 1}
    assert relay.requests[0].content == b'{"limits":null,"metadata":{"a":1.0}}'


@pytest.mark.parametrize("uid", ["", ".", "..", None])
def test_an_id_cannot_address_another_route(uid):
    with pytest.raises((TypeError, ValueError)):
        FakeRelay().customers.delete(uid)
