import json
from dataclasses import replace
from ipaddress import ip_network

import pytest

from relay.domain.egress.policy import EgressPolicy
from relay.domain.transformations.output import check_output, chooses_url, hide_from_customer, restrict_to_public
from relay.domain.transformations.script import OUT_OF_TIME, Canceled, FailureKind, Script, ScriptFailure, Transformed
from tests.support.scripts import URL, handler, script_input


def check(properties, body=None, **changes):
    given = script_input(signature_headers=frozenset({"webhook-id"}), **changes)
    return check_output(given, json.dumps(properties).encode(), body, max_body_bytes=4)


def test_missing_properties_keep_the_original_request():
    assert check({}, method="PUT") == Transformed("PUT", URL, {}, b"{}")


def test_method_path_query_headers_and_body_can_change():
    properties = {"method": "patch", "url": f"{URL}/é?a=1", "headers": {"A": "B", "N": 1, "T": True}}
    assert check(properties, b"1234") == Transformed(
        "PATCH", f"{URL}/%C3%A9?a=1", {"A": "B", "N": "1", "T": "true"}, b"1234"
    )


def test_cancel_needs_no_payload():
    assert check({"cancel": True}, b"") == Canceled()


@pytest.mark.parametrize(
    "properties",
    [
        [],
        {"method": "GET"},
        {"method": 1},
        *(
            {"url": url}
            for url in (
                "https://127.0.0.1:9/",
                "http://127.0.0.2:9/",
                "http://127.0.0.1/",
                "/hook",
                f"{URL}/../a",
                "http://u:p@127.0.0.1:9/",
            )
        ),
        *({"headers": {name: "a"}} for name in ("Host", "Relay-Attempt", "Webhook-Id", "a b")),
        *({"headers": {"A": value}} for value in ("a\r\nB: c", {}, "\ud800", "a" * 40_000)),
    ],
)
def test_invalid_properties_fail(properties):
    assert check(properties).kind is FailureKind.INVALID_OUTPUT


@pytest.mark.parametrize("body", [b"", b"12345"])
def test_missing_or_oversized_body_fails(body):
    assert check({}, body).kind is FailureKind.INVALID_OUTPUT


@pytest.mark.parametrize("properties", [{"method": "PUT"}, {"url": f"{URL}/a"}, {"headers": {"A": "b"}}])
def test_other_transports_accept_only_a_new_body(properties):
    assert check({"url": URL, "headers": {}}, b"1", is_http=False).body == b"1"
    assert check(properties, is_http=False).kind is FailureKind.INVALID_OUTPUT


def test_failure_is_described_with_its_line_and_hides_its_message_from_logs():
    failure = ScriptFailure(FailureKind.EXCEPTION, "private", 3)
    assert failure.description == "private (line 3)"
    assert "private" not in repr(failure)
    assert (failure.is_limit, OUT_OF_TIME.is_limit) == (False, True)


def test_message_is_hidden_only_if_it_may_quote_the_organizations_variables():
    failure, variables = ScriptFailure(FailureKind.EXCEPTION, "unexpected token: 'sk_1'", 2), {"key": "sk_1-2"}
    hidden = hide_from_customer(Script("", variables), script_input(), failure)
    assert ("sk_1" in hidden.message, hidden.line) == (False, 2)
    for script in (Script(""), Script("", variables, by_customer=True)):
        assert hide_from_customer(script, script_input(), failure) == failure


@pytest.mark.parametrize("url", [f"{URL}?token=sk_1-2", f"{URL}/webhooks/1/sk_1-2"])
def test_message_that_may_quote_part_of_a_url_token_is_hidden(url):
    failure = ScriptFailure(FailureKind.EXCEPTION, "unexpected token: 'sk_1'")
    assert "sk_1" not in hide_from_customer(Script(""), script_input(url=url), failure).message


def test_message_of_a_shared_script_is_always_hidden():
    failure = ScriptFailure(FailureKind.EXCEPTION, "private")
    assert "private" not in hide_from_customer(Script("", is_shared=True), script_input(), failure).message


def test_only_a_different_url_counts_as_a_choice():
    for properties in ({"url": f"{URL}/a"}, {"url": f"{URL}?a"}):
        assert chooses_url(check(properties), script_input())
    for properties in ({"url": URL}, {"method": "PUT", "headers": {"A": "b"}}, {"url": f"{URL}/a", "cancel": True}):
        assert not chooses_url(check(properties), script_input())


def test_restricted_choice_loses_the_allowance_for_private_networks():
    policy = EgressPolicy(allow_cidrs=(ip_network("127.0.0.2/32"),))
    private, named = (Transformed("POST", f"https://{host}/a", {}, b"1") for host in ("127.0.0.2", "a.test"))
    assert restrict_to_public(private, policy).kind is FailureKind.INVALID_OUTPUT
    assert restrict_to_public(named, policy) == replace(named, public_only=True)


@pytest.mark.parametrize("secret", ["const token = 'sesame'", "w.headers.a = 'sesame'", "f('4f9a1c77e2')"])
def test_message_that_may_quote_a_credential_in_hidden_code_is_hidden(secret):
    failure = ScriptFailure(FailureKind.EXCEPTION, "private")
    assert "private" not in hide_from_customer(Script(secret), script_input(), failure).message
    assert hide_from_customer(Script(secret), script_input(), OUT_OF_TIME) == OUT_OF_TIME
    assert hide_from_customer(Script(handler("webhook.payload.a.b")), script_input(), failure) == failure


def test_script_must_set_the_headers_that_hmac_signs():
    required = frozenset({"x-nonce"})
    assert check({"headers": {"X-Nonce": "a"}}, required_headers=required).headers == {"X-Nonce": "a"}
    assert check({}, required_headers=required).kind is FailureKind.INVALID_OUTPUT
