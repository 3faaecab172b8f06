"""Each vendor's signature, type, ID and handshake. The signing here shares no code with Relay's verification."""

import hmac
import json
from base64 import b64encode
from dataclasses import replace

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from relay.domain.events.routing import InvalidPattern, check_pattern
from relay.domain.vendors.options import check_key, check_secret, parse_options
from relay.domain.vendors.outcomes import Rejection, Reply
from relay.domain.vendors.providers import PROVIDERS
from relay.domain.vendors.receive import read_event, receive
from relay.domain.vendors.rejections import awaits_challenge, is_verification_test
from relay.domain.vendors.request import VendorRequest
from tests.domain.auth.samples import SOURCE
from tests.domain.vendors.sending import NOW, URL
from tests.support.vendor_requests import FORM, SAMPLE_TYPES

PRIVATE_KEY = Ed25519PrivateKey.from_private_bytes(bytes(32))
PUBLIC_KEY = PRIVATE_KEY.public_key().public_bytes_raw()
MILLISECONDS, TWITCH_TIME = f"{NOW}123", "2027-01-15T06:34:01.634234626Z"


def base64(data):
    return b64encode(data).decode()


def mac(text, key=b"a:b", algorithm="sha256"):
    return hmac.digest(key, text.encode(), algorithm)


def standard(brand):
    return lambda body: {
        f"{brand}-id": "1",
        f"{brand}-timestamp": NOW,
        f"{brand}-signature": "v1," + base64(mac(f"1.{NOW}.{body}")),
    }


def timestamped(header, time=NOW, before=",v1="):
    return lambda body: {header: f"t={time}{before}{mac(f'{time}.{body}').hex()}"}


def basic(_body):
    return {"authorization": "Basic YTpi"}


def discord(body):
    return {"x-signature-ed25519": PRIVATE_KEY.sign(f"{NOW}{body}".encode()).hex(), "x-signature-timestamp": NOW}


def twitch(body, kind="notification"):
    signature = "sha256=" + mac(f"1{TWITCH_TIME}{body}").hex()
    message = {"id": "1", "timestamp": TWITCH_TIME, "type": kind, "signature": signature}
    headers = {f"twitch-eventsub-message-{name}": value for name, value in message.items()}
    return headers | {"twitch-eventsub-subscription-type": "t"}


def hubspot(body, url=URL):
    signature = base64(mac(f"POST{url}{body}{MILLISECONDS}"))
    return {"x-hubspot-signature-v3": signature, "x-hubspot-request-timestamp": MILLISECONDS}


def telnyx(body):
    return {"telnyx-signature-ed25519": base64(PRIVATE_KEY.sign(f"{NOW}|{body}".encode())), "telnyx-timestamp": NOW}


def hexadecimal(header, prefix="", others=()):
    return lambda body: {header: prefix + mac(body).hex(), **dict(others)}


def encoded(header, prefix="", others=()):
    return lambda body: {header: prefix + base64(mac(body)), **dict(others)}


# The function that signs a body, the body, and the event's type and ID.
SAMPLES = {
    "api_key": (lambda _: {"x-api-key": "a:b"}, {"type": "t"}, "t", None),
    "basic": (basic, {"type": "t"}, "t", None),
    "chargebee": (basic, {"event_type": "t", "id": "1"}, "t", "1"),
    "clerk": (standard("svix"), {"type": "t"}, "t", "1"),
    "discord": (discord, {"type": 1, "event": {"type": "t"}}, "t", None),
    "docusign": (encoded("x-docusign-signature-2", "", {"x-docusign-signature-1": "QQ=="}), {"event": "t"}, "t", None),
    "easypost": (hexadecimal("x-hmac-signature", "hmac-sha256-hex="), {"description": "t", "id": "1"}, "t", "1"),
    "elevenlabs": (timestamped("elevenlabs-signature", NOW - 1_700, ",v0="), {"type": "t"}, "t", None),
    "gocardless": (hexadecimal("webhook-signature"), {"events": [{"id": "1"}]}, "unknown", None),
    "hubspot": (hubspot, [{"eventId": 1}], "unknown", None),
    "line": (encoded("x-line-signature"), {"events": []}, "unknown", None),
    "lithic": (standard("webhook"), {"event_type": "t"}, "t", "1"),
    "mux": (timestamped("mux-signature"), {"type": "t", "id": "1"}, "t", "1"),
    "okta": (lambda _: {"authorization": "a:b"}, {"eventId": "1"}, "unknown", "1"),
    "openai": (standard("webhook"), {"type": "t"}, "t", "1"),
    "pagerduty": (
        hexadecimal("x-pagerduty-signature", "v1=00,v1="),
        {"event": {"event_type": "t", "id": "1"}},
        "t",
        "1",
    ),
    "postmark": (basic, {"RecordType": "t"}, "t", None),
    "razorpay": (hexadecimal("x-razorpay-signature", "", {"x-razorpay-event-id": "1"}), {"event": "t"}, "t", "1"),
    "replicate": (standard("webhook"), {"status": "t", "id": "2"}, "t", "1"),
    "resend": (standard("svix"), {"type": "t"}, "t", "1"),
    "segment": (lambda body: {"x-signature": mac(body, algorithm="sha1").hex()}, {"type": "t"}, "t", None),
    "sentry": (
        hexadecimal("sentry-hook-signature", "", {"sentry-hook-resource": "r", "request-id": "1"}),
        {"action": "t"},
        "r.t",
        "1",
    ),
    "square": (
        lambda body: {"x-square-hmacsha256-signature": base64(mac(URL + body))},
        {"type": "t", "event_id": "1"},
        "t",
        "1",
    ),
    "tailscale": (timestamped("tailscale-webhook-signature"), [{"type": "t"}], "unknown", None),
    "telnyx": (telnyx, {"data": {"event_type": "t", "id": "1"}}, "t", "1"),
    "twitch": (twitch, {}, "notification.t", "1"),
    "woocommerce": (
        encoded("x-wc-webhook-signature", "", {"x-wc-webhook-topic": "t", "x-wc-webhook-delivery-id": "1"}),
        {"id": 1},
        "t",
        None,
    ),
    "workos": (timestamped("workos-signature", MILLISECONDS, ", v1="), {"event": "t", "id": "1"}, "t", "1"),
    "x": (encoded("x-twitter-webhooks-signature", "sha256="), {"for_user_id": "1"}, "unknown", None),
}


def secret_of(provider, other=False):
    public_key = Ed25519PrivateKey.generate().public_key().public_bytes_raw() if other else PUBLIC_KEY
    text = "a:c" if other else "a:b"
    if provider in ("clerk", "lithic", "openai", "replicate", "resend"):
        return "whsec_" + base64(text.encode())
    return {"discord": public_key.hex(), "telnyx": base64(public_key)}.get(provider, text)


def send(provider, headers, body="", *, secret=None, url=URL, method="POST", now=NOW, **overrides):
    options = parse_options(provider, overrides)
    secret = secret_of(provider) if secret is None else secret
    secrets = [check_secret(options.provider, secret)] if secret else []
    check_key(options, next(iter(secrets), None))
    pairs = [(name.encode(), str(value).encode()) for name, value in headers.items()]
    return receive(options, secrets, None, VendorRequest(method, url, pairs, body.encode()), now)


@pytest.mark.parametrize("provider", sorted(PROVIDERS.keys() - SAMPLE_TYPES.keys()))
def test_only_an_authentic_request_is_an_event(provider):
    sign, fields, event_type, event_id = SAMPLES[provider]
    body = json.dumps(fields)
    event = send(provider, sign(body), body)
    assert (event.type, event.id) == (f"{provider}.{event_type}", event_id)
    assert send(provider, sign(body), body, secret=secret_of(provider, other=True)).status == 401
    assert send(provider, {}, body) is Rejection.SIGNATURE_MISSING
    if sign(body) != sign(body + " "):
        assert send(provider, sign(body), body + " ").status == 401


def test_postmarks_inbound_email_has_a_type_and_an_id():
    event = send("postmark", basic("") | {"x-pm-webhook-trace-id": "1"}, '{"MessageID": "2"}')
    assert (event.type, event.id) == ("postmark.inbound", "1")


@pytest.mark.parametrize("others", [{}, {"x-twitter-webhooks-signature": "sha256=QQ=="}])
def test_x_can_sign_with_the_client_secret(others):
    sign = encoded("x-twitter-webhooks-signature-oauth2", "sha256=", others)
    body = '{"data": {"event_type": "post.create", "event_uuid": "1"}}'
    event = send("x", sign(body), body)
    assert (event.type, event.id) == ("x.post.create", None)
    assert send("x", sign("12345678"), "12345678") is Rejection.SIGNATURE_MISMATCH


def test_rejections_that_a_vendor_expects():
    ping = VendorRequest("POST", URL, [], b'{"type": 0}')
    assert is_verification_test(PROVIDERS["discord"], ping, Rejection.SIGNATURE_MISMATCH)
    assert not is_verification_test(PROVIDERS["discord"], ping, Rejection.SECRET_MISSING)
    challenged = {name for name, each in PROVIDERS.items() if awaits_challenge(each, Rejection.SIGNATURE_MISSING)}
    assert challenged == {"basic", "chargebee", "postmark"}


def test_a_digit_cannot_move_from_discords_timestamp_to_its_body():
    headers = discord("{}") | {"x-signature-timestamp": NOW // 10}
    assert send("discord", headers, f"{NOW % 10}{{}}") is Rejection.TIMESTAMP_STALE


def test_openais_published_signature():
    body = (
        '{"id": "evt_685c059ae3a481909bdc86819b066fb6", "object": "event", "created_at": 1750861210, '
        '"type": "response.completed", "data": {"id": "resp_123"}}'
    )
    headers = {
        "webhook-id": "wh_685c059ae39c8190af8c71ed1022a24d",
        "webhook-timestamp": 1750861210,
        "webhook-signature": "v1,gUAg4R2hWouRZqRQG4uJypNS8YK885G838+EHb4nKBY=",
    }
    secret = "whsec_RdvaYFYUXuIFuEbvZHwMfYFhUf7aMYjYcmM24+Aj40c="
    for padded in (secret, secret.rstrip("="), f"{secret}=", f"{secret}===="):
        assert send("openai", headers, body, secret=padded, now=1750861210).type == "openai.response.completed"


def test_squares_published_signature():
    body = (
        '{"merchant_id":"MLEFBHHSJGVHD","type":"webhooks.test_notification",'
        '"event_id":"ac3ac95b-f97d-458c-a6e6-18981597e05f","created_at":"2022-07-13T20:30:59.037339943Z",'
        '"data":{"type":"webhooks","id":"bc368e64-01aa-407e-b46e-3231809b1129"}}'
    )
    headers = {"x-square-hmacsha256-signature": "GF4YkrJgGBDZ9NIYbNXBnMzqb2HoL4RW/S6vkZ9/2N4="}
    url = "https://webhook.site/679a4f3a-dcfa-49ee-bac5-9d0edad886b9"
    event = send("square", headers, body, secret="Ibxx_5AKakO-3qeNVR61Dw", url=url)
    assert event.type == "square.webhooks.test_notification"


def test_hubspots_published_signature():
    headers = {
        "x-hubspot-signature-v3": "K36dawei4A+QBNolUOqo7s91KQDWQ5MXZ/QufNYuk/Y=",
        "x-hubspot-request-timestamp": "1693657560000",
    }
    sent = {"secret": "yyyyyyyy-yyyy-yyyy-yyyy-yyyyyyyyyyyy", "url": "https://www.example.com/webhook_uri"}
    assert (
        send("hubspot", headers, "{'example_field':'example_value'}", now=1693657560, **sent).type == "hubspot.unknown"
    )


def test_hubspot_may_decode_escapes_but_not_separators():
    def outcome(signed):
        return send("hubspot", hubspot("[]", URL + signed), "[]", url=f"{URL}?a=%3a%40%26")

    assert outcome("?a=%3a%40%26").type == outcome("?a=:@%26").type == "hubspot.unknown"
    assert outcome("?a=:@&") is Rejection.URL_SIGNATURE_MISMATCH


def test_a_source_can_declare_ed25519():
    scheme = {"header": "a", "algorithm": "ed25519", "key_encoding": "base64"}
    headers, secret = {"a": PRIVATE_KEY.sign(b"{}").hex()}, base64(PUBLIC_KEY)
    assert send("hmac", headers, "{}", secret=secret, hmac=scheme).type == "hmac.unknown"
    assert send("hmac", headers, "[]", secret=secret, hmac=scheme) is Rejection.SIGNATURE_MISMATCH


@pytest.mark.parametrize(
    ("provider", "header", "value", "is_event"),
    [
        ("basic", "authorization", "basic  YTpi", True),
        ("basic", "authorization", "Bearer YTpi", False),
        ("basic", "authorization", "Basic", False),
        ("api_key", "authorization", "Bearer a:b", True),
        ("api_key", "x-api-key", "a:bé", False),
    ],
)
def test_password_headers(provider, header, value, is_event):
    assert isinstance(send(provider, {header: value}, "{}"), Rejection) != is_event


def test_secret_header_replaces_the_default_headers():
    assert send("api_key", {"x-proof": "a:b"}, secret_header="X-Proof").type == "api_key.unknown"
    assert send("api_key", {"x-api-key": "a:b"}, secret_header="X-Proof") is Rejection.SIGNATURE_MISSING


def test_handshakes():
    okta = send("okta", {"x-okta-verification-challenge": 'a"'}, method="GET", secret="")
    assert (json.loads(okta.body), okta.content_type) == ({"verification": 'a"'}, "application/json")
    body = '{"challenge": "abc", "subscription": {}}'
    assert send("twitch", twitch(body, "webhook_callback_verification"), body).body == b"abc"
    ping = send("discord", discord('{"type": 0}'), '{"type": 0}')
    assert (type(ping), ping.status, "content-type" in dict(ping.headers)) == (Reply, 204, True)
    assert type(send("woocommerce", {"content-type": FORM}, "webhook_id=7")) is Reply


def test_the_response_to_xs_challenge_signs_no_event():
    def challenge(token, **arguments):
        return send("x", {}, method="GET", url=f"{URL}?crc_token={token}", **arguments)

    signature = json.loads(challenge("12345678").body)["response_token"]
    assert signature == "sha256=" + base64(mac("12345678"))
    assert send("x", {"x-twitter-webhooks-signature": signature}, "12345678") is Rejection.SIGNATURE_MISMATCH
    assert challenge('{"forged":1}') is Rejection.HANDSHAKE_INVALID
    assert challenge("12345678", secret="") is Rejection.SECRET_MISSING


def test_a_challenge_in_a_header_is_bounded_and_cannot_add_headers():
    def echo(value):
        options = {"challenge": "body:a", "challenge_response": "header:X-Hook-Secret"}
        return send("token", {}, json.dumps({"a": value}), secret="", **options)

    assert echo("a b") == Reply(headers=(("x-hook-secret", "a b"),))
    assert {echo(value) for value in ("a\r\nb: c", "é", " a", "a" * 1_025)} == {Rejection.HANDSHAKE_INVALID}


def test_a_pattern_with_brackets_is_rejected_with_the_events_spelling():
    name = "v2.core.account[configuration.merchant].updated"
    event = send("token", {}, json.dumps({"type": name}), secret="")
    with pytest.raises(InvalidPattern, match=f"{event.type}$"):
        check_pattern(f"token.{name}")


@pytest.mark.parametrize("provider", ["postmark", "x"])
@pytest.mark.parametrize("is_new", [False, True])
def test_a_source_from_an_earlier_release_keeps_its_types(provider, is_new):
    source = replace(SOURCE, provider=provider, created_since_0_5=is_new)
    event = read_event(source.options, VendorRequest("POST", URL, [], b'{"data": {"event_type": "post.create"}}'))
    assert event.type.endswith(".unknown") != is_new


def test_postmark_still_prefers_an_idempotency_key():
    assert send("postmark", basic("") | {"x-pm-webhook-trace-id": "1", "idempotency-key": "2"}, "{}").id == "2"


def test_request_without_xs_token_is_no_challenge():
    assert send("x", {}, method="GET").body == b""
