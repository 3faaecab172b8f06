"""A source's options and secret are validated when it is saved."""

import json

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from relay.domain.auth.secret import Secret
from relay.domain.vendors.options import (
    InvalidOption,
    changed_overrides,
    check_key,
    check_secret,
    keep_equivalent,
    parse_options,
)
from relay.domain.vendors.providers import PROVIDERS
from tests.support.vendor_requests import HMAC_OPTIONS

PRIVATE_HEADERS = (
    *(
        "Proxy-Authorization",
        "Cookie",
        "Cf-Access-Token",
        "X-Event-Key",
        "X-Original-URI",
        "Connection",
        "Host",
        "ce-id",
    ),
    *("Relay-Tenant", "Relay_Tenant", "Relay-Script-Params", "Svix-Id", "Content-Type", "traceparent", "a b", 1),
    *("X-Gitlab-Token", "X-Vercel-Proxy-Signature", "Relay-Signature"),
)


def pem(curve):
    return (
        ec.derive_private_key(7, curve)
        .public_key()
        .public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
        .decode()
    )


def invalid_field(function, *arguments):
    with pytest.raises(InvalidOption) as caught:
        function(*arguments)
    return caught.value.field


def test_a_change_keeps_other_overrides_and_resets_null_ones():
    old = {"type_prefix": "a", "max_payload_bytes": 9, "keep_rejected": False}
    change = {"type_prefix": None, "keep_rejected": None}
    assert changed_overrides("github", old, change) == {"max_payload_bytes": 9, "keep_rejected": True}


def test_overrides_survive_json():
    given = {"type_from": "header:A", "id_from": "body:/a/0", "forward_headers": ["B"], "type_prefix": "relayed.eu"}
    options = parse_options("hmac", given | {"hmac": HMAC_OPTIONS})
    assert parse_options("hmac", json.loads(json.dumps(options.to_json()))) == options
    assert parse_options("stripe", {"id_from": None}).to_json() == {}


@pytest.mark.parametrize(
    ("option", "values"),
    [
        ("type_prefix", ["relay", "Relay", "relay.svix", "", "a.", "a/..", "a" * 65, 1]),
        ("type_from", ["type", "header:X-Gitlab-Token", "body:" + "a" * 255, 1]),
        ("id_from", ["header:Cookie", "header:X-Gitlab-Token"]),
        ("forward_headers", ["a", [f"a{n}" for n in range(17)], *([name] for name in PRIVATE_HEADERS)]),
        ("hmac", [HMAC_OPTIONS]),
        ("challenge", ["a", "query:", "query:a b", "body:", "header:X-Gitlab-Token", 1]),
        (
            "challenge_response",
            ["json", "json:a b", "header:Set-Cookie", "header:X-Accel-Redirect", "header:a\nhook", 1],
        ),
        ("secret_header", ["X-Key"]),
        ("subject_from", ["a", "header:Authorization", "header:X-Gitlab-Token"]),
        ("ordering_key_from", ["query:", 1]),
        ("max_payload_bytes", [0, 26_214_401, "1", 1.0, True]),
        ("keep_rejected", ["true", 1]),
        ("typo", ["a"]),
    ],
)
def test_invalid_options(option, values):
    for value in values:
        assert invalid_field(parse_options, "gitlab", {option: value}) == option


@pytest.mark.parametrize(
    ("option", "values"),
    [
        ("header", [None, "a b"]),
        ("algorithm", ["md5", []]),
        ("encoding", ["base32"]),
        ("prefix", ["\0", 1]),
        ("signed_text", ["{timestamp}", "{body}{body}", "{id}{timestamp}{body}"]),
        ("signed_text", ["{url}{url}{timestamp}{body}", "{header:}{timestamp}{body}", "{header:X-Signature}{body}"]),
        ("separator", ["=", "a", 1]),
        ("timestamp_prefix", ["t=", 1]),
        ("key_encoding", ["base32", []]),
        ("timestamp_header", [None, "x-signature"]),
        ("typo", ["a"]),
    ],
)
def test_invalid_hmac_options(option, values):
    for value in values:
        assert invalid_field(parse_options, "hmac", {"hmac": HMAC_OPTIONS | {option: value}}) == f"hmac.{option}"


@pytest.mark.parametrize(
    ("provider", "options", "field"),
    [
        ("strype", {}, "provider"),
        ("token", {"forward_headers": ["X-Pass"], "subject_from": "header:x-pass"}, "subject_from"),
        ("hmac", {}, "hmac"),
        ("hmac", {"hmac": {"header": "A", "algorithm": "ed25519"}}, "hmac.key_encoding"),
        ("api_key", {"secret_header": "a b"}, "secret_header"),
        ("api_key", {"secret_header": "X-Proof", "forward_headers": ["x-proof"]}, "forward_headers"),
        ("hmac", {"hmac": {"header": "A", "prefix": "v1,", "separator": ","}}, "hmac.separator"),
        ("hmac", {"hmac": {"header": "A", "timestamp_prefix": "t="}}, "hmac.timestamp_prefix"),
        (
            "hmac",
            {"hmac": {"header": "A", "prefix": "t=", "timestamp_prefix": "t=", "signed_text": "{timestamp}{body}"}},
            "hmac.timestamp_prefix",
        ),
    ],
)
def test_invalid_combinations(provider, options, field):
    assert invalid_field(parse_options, provider, options) == field


@pytest.mark.parametrize(
    ("provider", "secrets"),
    [
        ("token", ["a"]),
        ("basic", ["password"]),
        ("github", [" ", "a\nb", "\ud800", "a" * 1_025]),
        ("stripe", ["sk_test_1", ",".join(["whsec_a"] * 5)]),
        ("standard", ["whsec_", "whsec_é", "whpk_QUJD", f"whpk_{'Q' * 43}.", f"whpk_{'Q' * 43}.a.b"]),
        ("sendgrid", ["SG.key", "QUJD", pem(ec.SECP384R1())]),
    ],
)
def test_invalid_secrets(provider, secrets):
    for secret in secrets:
        assert invalid_field(check_secret, PROVIDERS[provider], secret) == "secret"


@pytest.mark.parametrize(
    ("provider", "hmac", "valid", "invalid"),
    [
        ("hmac", {"key_encoding": "hex"}, "00ff", "0g"),
        ("hmac", {"key_encoding": "base64"}, "QUJD", "a-b"),
        ("hmac", {"key_encoding": "hex", "algorithm": "ed25519"}, "11" * 32, "11" * 31),
        ("discord", None, "11" * 32, "QUJD"),
    ],
)
def test_a_secret_must_decode_to_a_key(provider, hmac, valid, invalid):
    options = parse_options(provider, {"hmac": hmac and hmac | {"header": "A"}})
    check_key(options, Secret(valid))
    check_key(options, None)
    assert invalid_field(check_key, options, Secret(invalid)) == "secret"


def test_schemes_without_an_encoded_key_accept_their_providers_secrets():
    for provider, secret in (("gitlab", "a token"), ("standard", "whpk_" + "Q" * 43), ("basic", "a:b")):
        assert check_key(parse_options(provider, {}), Secret(secret)) is None


def test_secrets_are_accepted_as_pasted():
    for provider, secret in {"github": " é\n", "standard": "QUI", "sendgrid": pem(ec.SECP256R1())}.items():
        assert check_secret(PROVIDERS[provider], secret).expose() == secret.strip()


def test_only_schemes_that_sign_the_url_ask_for_it():
    assert [name for name in PROVIDERS if name != "hmac" and parse_options(name, {}).signs_url] == [
        "twilio",
        "hubspot",
        "square",
    ]
    assert parse_options("hmac", {"hmac": {"header": "A", "signed_text": "{url}{body}"}}).signs_url


def test_githubs_event_name_can_be_forwarded():
    assert parse_options("github", {"forward_headers": ["X-GitHub-Event"]}).forward_headers == ("x-github-event",)


def test_an_equivalent_value_keeps_its_old_spelling():
    old = {"hmac": {"header": "X-Mac"}, "type_prefix": "hmac"}
    new = {"hmac": {"header": "x-mac", "encoding": "hex"}, "id_from": "body:id"}
    assert keep_equivalent("hmac", old, new, has_former_types=False) == old | {"id_from": "body:id"}
    assert keep_equivalent("hmac", {}, new, has_former_types=False) == new
    assert keep_equivalent("hmac", old, {}, has_former_types=False) == {}
