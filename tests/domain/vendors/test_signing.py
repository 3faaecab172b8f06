"""A handler gets the request that the vendor would have sent to it."""

import gzip
import hmac
import json
from base64 import b64encode
from dataclasses import replace

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.vendors.capture import MAX_BYTES, original_of_test
from relay.domain.vendors.options import InvalidOption, parse_options
from relay.domain.vendors.original import original_as_headers, without_signatures
from relay.domain.vendors.outcomes import Rejection, VendorEvent
from relay.domain.vendors.providers import PROVIDERS
from relay.domain.vendors.request import VendorRequest
from relay.domain.vendors.signatures.schemes import Hmac
from relay.domain.vendors.signatures.timestamps import format_timestamp
from relay.domain.vendors.signing import CannotSign, SigningSource
from relay.domain.vendors.spelling import known_spellings, usual_spelling
from tests.domain.vendors.sending import NOW, send, sign, with_headers
from tests.domain.vendors.stored import HANDLER, INGEST, LATER, TOKEN, Stored
from tests.support.every_vendor import PUBLIC_KEYS, secret_of, vendor_request
from tests.support.vendor_requests import JSON, SignedRequest

SHARED_SECRETS = sorted(PROVIDERS.keys() - PUBLIC_KEYS)


def mac(secret, text, algorithm="sha256"):
    return hmac.digest(secret.encode(), text, algorithm)


@pytest.mark.parametrize("provider", SHARED_SECRETS)
def test_a_late_retry_after_a_rotation_equals_the_vendors_request(provider):
    stored = Stored(provider, vendor_request(provider, INGEST + "?a=1", NOW))
    expected = vendor_request(provider, HANDLER + "?a=1", LATER, "next")
    assert stored.sign(secret_of(provider, "next"), now=LATER) == expected


@pytest.mark.parametrize("provider", SHARED_SECRETS)
def test_neither_the_secret_nor_the_signature_is_stored(provider):
    stored = Stored(provider)
    private = [stored.secret, TOKEN, *(stored.request.headers.get(each.header) for each in stored.options.schemes)]
    assert not [each for each in private if each and each[-16:] in str(stored.forwarded)]


@pytest.mark.parametrize("provider", SHARED_SECRETS)
def test_an_event_of_an_earlier_version_gets_the_usual_format(provider):
    stored = Stored(provider)
    stored.forwarded = stored.event.forwarded
    signed, expected = stored.sign(), vendor_request(provider, HANDLER, NOW).headers
    assert isinstance(send(provider, signed, secrets=[stored.secret]), VendorEvent)
    for name in expected.keys() & {each.header for each in stored.options.schemes}:
        assert signed.headers[name] == expected[name].removeprefix("Bearer ")


@pytest.mark.parametrize("provider", SHARED_SECRETS)
def test_a_changed_body_is_signed(provider):
    signed = Stored(provider).sign(body=b'{"a":1}', content_type=JSON)
    assert signed == vendor_request(provider, HANDLER, NOW, body=b'{"a":1}', headers={"content-type": JSON})


@pytest.mark.parametrize("provider", PUBLIC_KEYS)
def test_a_public_key_signature_is_passed_on_only_with_its_body(provider):
    stored = Stored(provider)
    assert stored.sign(now=LATER) == replace(stored.request, url=HANDLER)
    with pytest.raises(CannotSign):
        stored.sign(body=b"{}")
    stored.forwarded = without_signatures(stored.forwarded)
    with pytest.raises(CannotSign):
        stored.sign()
    stored.forwarded = original_as_headers(original_of_test(stored.options, VendorRequest("POST", "", (), b"")))
    assert list(stored.sign().headers) == ["content-type"]


def test_a_public_key_cannot_sign_another_url():
    stored = Stored("discord")
    stored.options = replace(stored.options, schemes=(replace(stored.options.schemes[0], signed_text="{url}{body}"),))
    with pytest.raises(CannotSign):
        stored.sign()
    with pytest.raises(ValueError, match="public key"):
        PROVIDERS["sendgrid"].schemes[0].sign(VendorRequest("POST", "", (), b""), ["key"], NOW)


def test_signing_needs_a_secret_and_the_same_provider():
    stored = Stored("github")
    with pytest.raises(CannotSign) as error:
        stored.sign("")
    assert error.value.is_temporary
    stored.options = parse_options("meta", {})
    with pytest.raises(CannotSign):
        stored.sign()


@pytest.mark.parametrize("provider", sorted(set(SHARED_SECRETS) - {"token"}))
def test_the_old_secret_signs_too_only_where_receivers_expect_a_list(provider):
    new, old = secret_of(provider, "next"), secret_of(provider)
    signed = Stored(provider).sign(new, old)
    lists = getattr(Stored(provider).options.schemes[0], "lists_signatures", False)
    assert [isinstance(send(provider, signed, secrets=[each]), VendorEvent) for each in (new, old)] == [True, lists]


@pytest.mark.parametrize(
    ("current", "valid"), [("ab", "b"), ("ba", "b"), ("abc", "b"), ("ac", "c"), ("ca", "c"), ("cd", "d"), ("a", "")]
)
def test_only_the_stripe_account_that_signed_signs_again(current, valid):
    stored = Stored("stripe", sign("stripe", secret="whsec_b"), "whsec_a,whsec_b")
    secret = ",".join(f"whsec_{each}" for each in current)
    if valid:
        assert stored.sign(secret) == sign("stripe", stored.request.body, HANDLER, secret=f"whsec_{valid}")
    else:
        with pytest.raises(CannotSign):
            stored.sign(secret)


def test_further_signatures_of_the_body_follow_a_rotation():
    def gitea(url, seed):
        secret = secret_of("github", seed)
        headers = {
            "x-gitea-signature": mac(secret, b"{}").hex(),
            "x-other-hmac": "v1=" + b64encode(mac(secret, b"{}", "sha512")).decode(),
            "x-unknown-signature": "0" * 64,
        }
        return vendor_request("github", url, NOW, seed, b"{}", headers)

    stored = Stored("github", gitea(INGEST, "first"))
    assert stored.sign(secret_of("github", "next")) == gitea(HANDLER, "next")
    assert "x-unknown-signature" not in stored.sign(body=b"[]").headers


def test_gitlab_gets_the_scheme_that_fits_its_secret():
    stored = Stored("gitlab", sign("gitlab", secret="a token"), "a token")
    assert stored.sign("next").headers["x-gitlab-token"] == "next"
    assert stored.sign(secret_of("gitlab")).headers.keys() & {"x-gitlab-token", "webhook-signature"} == {
        "webhook-signature"
    }


@pytest.mark.parametrize(
    ("template", "extra", "scheme"),
    [
        ("s={hex}; t={time}", "", {"prefix": "s=", "timestamp_prefix": "t="}),
        ("t={time},s={hex}", ",v0=" + "0" * 64, {"prefix": "s=", "timestamp_prefix": "t="}),
        ("t={time}|alg=x|s={HEX}", "|s=" + "0" * 64, {"prefix": "s=", "timestamp_prefix": "t=", "separator": "|"}),
        ("{hex}", " {signature}", {"timestamp_header": "time"}),
        ("HMAC {hex}", "", {"timestamp_header": "time"}),
        ("{hex}", " a" * 200, {"timestamp_header": "time"}),
    ],
)
def test_a_custom_signature_keeps_its_spelling(template, extra, scheme):
    def headers(now, end=""):
        digest = mac("key", b"app.%d000.{}" % now).hex()
        value = template.format(time=f"{now}000", hex=digest, HEX=digest.upper())
        return {"authorization": value + end, "time": f"{now}000", "x-request-id": "app"}

    scheme = {"header": "authorization", "signed_text": "{header:x-request-id}.{timestamp}.{body}", **scheme}
    stored = Stored("hmac", SignedRequest(INGEST, headers(NOW, extra), b"{}"), "key", hmac=scheme)
    assert stored.sign(now=LATER).headers["authorization"] == headers(LATER)["authorization"]
    changed = scheme | {"prefix": "new=", "separator": "!"}
    stored.options = parse_options("hmac", {"hmac": changed})
    assert isinstance(send("hmac", stored.sign(), secrets=["key"], hmac=changed), VendorEvent)


@pytest.mark.parametrize(
    ("scheme", "expected"),
    [
        ({"timestamp_prefix": "ts=", "prefix": "sig=", "separator": ";"}, "ts=1700000000;sig={new}"),
        ({"timestamp_prefix": "t=", "prefix": "v1="}, "t=1700000000,v1={new},v1={old}"),
        ({"timestamp_header": "time", "separator": " "}, "{new} {old}"),
    ],
)
def test_a_custom_signature_lists_both_secrets_only_if_its_format_is_a_list(scheme, expected):
    (signer,) = parse_options(
        "hmac", {"hmac": {"header": "sig", "signed_text": "{timestamp}.{body}", **scheme}}
    ).schemes
    headers = dict(signer.sign(VendorRequest("POST", INGEST, [], b"{}"), ["new", "old"], 1_700_000_000))
    assert headers["sig"] == expected.format(**{key: mac(key, b"1700000000.{}").hex() for key in ("new", "old")})


@pytest.mark.parametrize(
    ("example", "expected"),
    [
        ("2020-01-01 00:00:00.123+02:00", "2027-01-15 10:00:00.000+02:00"),
        ("20200101T000000Z", "20270115T080000Z"),
        ("2020-01-01T00:00Z", "2027-01-15T08:00:00+00:00"),
    ],
)
def test_a_time_keeps_its_format(example, expected):
    assert format_timestamp(NOW, example) == expected


def test_only_an_old_top_level_time_in_the_body_changes():
    body = b'{"data": {"webhookTimestamp": %d123}, "webhookTimestamp" : %d}'
    stored = Stored("linear", sign("linear", body % (NOW, NOW * 1000 + 123)))
    assert stored.sign(now=NOW + 20).body == stored.request.body
    assert stored.sign(now=LATER).body == body % (NOW, LATER * 1000)
    escaped = rb'{"webhookTimestam\u0070": 1}'
    assert stored.sign(body=escaped).body == escaped


def test_twilios_json_and_algorithm():
    headers = {"content-type": JSON, "x-twilio-webhooks-signature-settings": "algorithm=HMAC_SHA256"}
    stored = Stored("twilio", vendor_request("twilio", INGEST + "?a=1", NOW, body=b"{}", headers=headers))
    assert stored.sign(body=b"[]") == vendor_request("twilio", HANDLER + "?a=1", NOW, body=b"[]", headers=headers)


def test_a_compressed_body_is_signed_as_it_is_delivered():
    request = vendor_request("github", INGEST, NOW, body=gzip.compress(b"{}"), headers={"content-encoding": "gzip"})
    assert Stored("github", request).sign() == vendor_request("github", HANDLER, NOW, body=b"{}")


@pytest.mark.parametrize(("query", "added"), [("%61=2&A[]=3&b={#%", "&b=%7B%23%25"), ("b=" + "x" * 9_000, "")])
def test_the_query_cannot_replace_or_break_the_handlers_url(query, added):
    stored = Stored("github", sign("github", url=f"{INGEST}?{query}"))
    assert stored.sign(url=HANDLER + "?a=1").url == f"{HANDLER}?a=1{added}"


def test_only_the_vendors_own_headers_are_kept():
    kept = {"x-event-key": "push", "accept": "*/*", "x-shop": "café", "paypal-auth-algo": "RSA"}
    names = (
        "cookie host x-forwarded-for x_forwarded_user cf-access-jwt-assertion x-vercel-proxy-signature remote-user via "
        "authorization x-api-key x-signature-secret relay-signature x-http-method-override x-amzn-oidc-data"
    )
    values = (f"/in/{TOKEN}", f"k={secret_of('github')}", "Bearer abc", "a\x01b")
    dropped = dict.fromkeys(names.split(), "1") | {f"x-{index}": each for index, each in enumerate(values)}
    stored = Stored("github", vendor_request("github", INGEST, NOW, headers=kept | dropped))
    assert stored.sign() == vendor_request("github", HANDLER, NOW, headers=kept)


@pytest.mark.parametrize("size", [1, 1_000])
def test_kept_headers_are_bounded(size):
    stored = Stored("github", with_headers(sign("github"), {f"x-{n}": "a" * size for n in range(100)}))
    assert len(json.dumps(stored.forwarded)) < MAX_BYTES + 1_000
    assert {"relay-headers-omitted", "x-github-delivery"} <= stored.sign().headers.keys()


def test_signed_tokens_are_as_private_as_signatures():
    private = {"x-token": "nonce", "plaid-verification": "eyJhbGc.e30.abc"}
    request = SignedRequest(INGEST, private | {"x-proof": mac("key", b"nonce{}").hex()}, b"{}")
    stored = Stored("hmac", request, "key", hmac={"header": "x-proof", "signed_text": "{header:x-token}{body}"})
    assert stored.sign().headers.items() >= request.headers.items()
    assert not [each for each in private.values() if each in str(without_signatures(stored.forwarded))]


def test_a_forwarded_signature_is_only_for_handlers():
    names = ["x-hub-signature-256", "x-hub-signature", "x-own-signature"]
    request = vendor_request("github", INGEST, NOW, headers={"x-own-signature": "abc"})
    stored = Stored("github", request, forward_headers=names)
    assert (stored.event.forwarded, stored.sign().headers) == ((), request.headers)
    with pytest.raises(InvalidOption):
        parse_options("api_key", {"secret_header": "x-signature", "forward_headers": ["x-signature"]})


@pytest.mark.parametrize("name", ["X-GitHub-Delivery", "Stripe-Signature", "svix-id", "shopify-topic"])
def test_names_get_their_usual_case(name):
    assert usual_spelling(name.lower()) == name


def test_shopifys_newer_headers_stay_lowercase():
    spellings = known_spellings(PROVIDERS["shopify"], {})
    newer = {name: spelled for name, spelled in spellings.items() if name.startswith("shopify-")}
    assert "shopify-hmac-sha256" in newer
    assert list(newer.values()) == list(newer)
    assert spellings["x-shopify-hmac-sha256"] == "X-Shopify-Hmac-Sha256"


def test_a_previous_secret_never_signs_alone():
    source = SigningSource("shop", None, Secret("new"), Secret("old"))
    assert (source.secrets, replace(source, secret=None).secrets) == ([Secret("new"), Secret("old")], [])


def test_event_without_a_vendor_has_no_signatures_to_remove():
    assert without_signatures([("ce-id", "1")]) == (("ce-id", "1"),)


def test_malformed_public_key_verifies_nothing():
    request = VendorRequest("POST", "", [(b"sig", b"00" * 64)], b"{}")
    assert Hmac("sig", algorithm="ed25519").verify(request, "short", 0) is Rejection.SIGNATURE_MISMATCH
