"""The storage of `transformationsParams`, and which scripts receive them."""

from functools import reduce

from relay.domain.transformations.params import MAX_BYTES, find_params, params_as_headers, params_for
from relay.domain.transformations.script import FailureKind, Script

READER = Script("webhook.transformationsParams")


def received(script, params):
    return params_for(script, find_params((("ce-id", "1"), *params_as_headers(params))))


def test_only_the_organizations_script_receives_params():
    assert received(READER, {"a": 1}) == b'{"a":1}'
    assert received(READER, {}) == received(Script(READER.code, by_customer=True), {"a": 1}) == b"{}"


def test_oversized_params_fail_only_the_scripts_that_use_them():
    assert len(received(READER, {"a": "x" * (MAX_BYTES - 8)})) == MAX_BYTES
    for value in ("x" * (MAX_BYTES - 7), reduce(lambda inner, _: [inner], range(200_000), [])):
        assert received(READER, {"a": value}).kind is FailureKind.INVALID_PAYLOAD
        assert received(Script("webhook.payload"), {"a": value}) == b"null"
