"""The spelling of a handler's headers, the withheld ones, and forwarded tokens."""

import pytest
from msgspec.structs import replace

from relay.domain.auth.secret import Secret
from relay.domain.vendors.capture import MAX_WITHHELD, original_of_test
from relay.domain.vendors.options import find_provider, parse_options
from relay.domain.vendors.original import original_as_headers, withheld_headers, without_signatures
from relay.domain.vendors.receive import read_event
from relay.domain.vendors.request import VendorRequest
from relay.domain.vendors.signing import CannotSign, sign_as_vendor
from relay.domain.vendors.tokens import MAX_BYTES, NONCE_BYTES, encrypt_tokens

KEY, OTHER_KEY = Secret("A" * 43 + "="), Secret("E" * 43 + "=")


def store(options, headers):
    pairs = [(name.lower().encode(), value.encode()) for name, value in headers.items()]
    request = VendorRequest("POST", "/in/abc", pairs, b"{}", [name.encode() for name in headers])
    event, original = read_event(options, request), original_of_test(options, request)
    if event.tokens:
        original = replace(original, encrypted_tokens=encrypt_tokens(event.tokens, KEY, bytes(NONCE_BYTES)))
    return event.forwarded + original_as_headers(original)


def sign(options, stored, key=KEY):
    return sign_as_vendor(
        options, [Secret("s")], stored, event_id="e", url="https://a.test/", body=b"{}", now=0, token_key=key
    )


@pytest.mark.parametrize(
    ("provider", "overrides", "arrived", "sent"),
    [
        ("line", {}, "X-Line-Signature", "x-line-signature"),
        ("woocommerce", {}, "x-wc-webhook-signature", "X-WC-Webhook-Signature"),
        ("docusign", {}, "x-docusign-signature-1", "X-DocuSign-Signature-1"),
        ("gocardless", {}, "webhook-signature", "Webhook-Signature"),
        ("github", {"forward_headers": ["x-github-event"]}, "X-Github-Event", "X-GitHub-Event"),
        ("hmac", {"hmac": {"header": "X-ACME-mac"}}, "x-acme-mac", "X-ACME-mac"),
        ("api_key", {"secret_header": "apiKey"}, "Apikey", "apiKey"),
        ("token", {"id_from": "header:X-UUID"}, "x-uuid", "X-UUID"),
        ("token", {"forward_headers": ["X-Request-ID"]}, "x-request-id", "X-Request-ID"),
        ("stripe", {}, "X-oDD", "X-oDD"),
        ("token", {}, "x-plain", "x-plain"),
    ],
)
def test_spelling(provider, overrides, arrived, sent):
    options = parse_options(provider, overrides)
    assert sign(options, store(options, {arrived: "1"})).spellings[sent.lower()] == sent


def test_only_dropped_headers_are_withheld():
    options = parse_options("token", {"forward_headers": ["Referer", "A-Token", "B-Token"]})
    names = ("Host", "Content-Type", "Referer", "X-Shop", "Cookie", "X-Request-Id", "A-Token", "C-Token")
    stored = store(options, dict.fromkeys(names, "1") | {"B-Token": "b" * MAX_BYTES, "X-Control": "\x01"})
    assert withheld_headers(stored) == ["b-token", "c-token", "cookie", "x-control", "x-request-id"]
    assert len(withheld_headers(store(options, {f"token-{n}": "1" for n in range(200)}))) == MAX_WITHHELD
    assert withheld_headers(()) == []


def test_a_token_needs_its_key():
    options = parse_options("token", {"forward_headers": ["Authorization"]})
    stored = store(options, {"Authorization": "Bearer per-channel"})
    assert "per-channel" not in str(stored)
    signed = sign(options, stored)
    assert (dict(signed.headers)["authorization"], signed.private) == ("Bearer per-channel", {"authorization"})
    assert "authorization" not in dict(sign(options, without_signatures(stored)).headers)
    for key in (None, OTHER_KEY):
        with pytest.raises(CannotSign) as caught:
            sign(options, stored, key)
        assert caught.value.is_temporary == (key is None)


def test_setup_names_the_way_to_reply():
    slack, stripe = find_provider("slack"), find_provider("stripe")
    assert "response_url" in slack.setup_help
    assert stripe.setup_help == stripe.url_help
