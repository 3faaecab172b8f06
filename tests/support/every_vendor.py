"""Sign a request as each provider does, at any time and with any secret. This shares no code with Relay's signing."""

import hashlib
import hmac
from base64 import b64encode
from datetime import UTC, datetime

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from tests.support.vendor_requests import JSON, SAMPLE_TYPES, SignedRequest, signed_request, vendor_secret

PUBLIC_KEYS = ("discord", "sendgrid", "telnyx")
STANDARD_BRANDS = {"clerk": "svix", "lithic": "webhook", "openai": "webhook", "replicate": "webhook", "resend": "svix"}
BASIC = ("basic", "chargebee", "postmark")
EVENT_ID = "72d3162e-cc78-11e3-81ab-4c9367dc0958"
BODY = '{"id":"1","type":"sample","events":[],"note":"café"}'.encode()


def secret_of(provider, seed="first"):
    if provider in ("discord", "telnyx"):
        key = _private_key(seed).public_key().public_bytes_raw()
        return key.hex() if provider == "discord" else _base64(key)
    secret = vendor_secret("standard" if provider in STANDARD_BRANDS else provider, seed)
    return f"user:{secret}" if provider in BASIC else secret


def vendor_request(provider, url, now, seed="first", body=None, headers=None):
    """Return one event as the vendor sends it to `url` at the time `now`."""
    secret, extra = secret_of(provider, seed), {"user-agent": f"{provider}/1.0", **(headers or {})}
    if provider not in SAMPLE_TYPES and provider not in STANDARD_BRANDS:
        signed = _headers(provider, seed, url.encode(), body or BODY, now)
        return SignedRequest(url, {"content-type": JSON, **signed, **extra}, body or BODY)
    like = "standard" if provider in STANDARD_BRANDS else provider
    request = signed_request(like, url, body, secret=secret, event_id=EVENT_ID, timestamp=now, headers=extra)
    brand = STANDARD_BRANDS.get(provider, "webhook")
    signed = {name.replace("webhook", brand): value for name, value in request.headers.items()}
    if provider in ("github", "meta"):
        signed["x-hub-signature"] = "sha1=" + hmac.digest(secret.encode(), request.body, "sha1").hex()
    if provider == "linear":
        signed["linear-timestamp"] = f"{now}000"
    return SignedRequest(request.url, signed, request.body)


def _headers(provider, seed, url, body, now):
    secret = secret_of(provider, seed)
    if provider in BASIC:
        return {"authorization": f"Basic {_base64(secret.encode())}"}

    def mac(text=body, algorithm="sha256"):
        return hmac.digest(secret.encode(), text, algorithm)

    dotted, sign = mac(b"%d.%b" % (now, body)).hex(), _private_key(seed).sign
    iso_time = f"{datetime.fromtimestamp(now, UTC):%Y-%m-%dT%H:%M:%S}.000000000Z"
    return {
        "api_key": {"authorization": f"Bearer {secret}"},
        "discord": {"x-signature-ed25519": sign(b"%d%b" % (now, body)).hex(), "x-signature-timestamp": str(now)},
        "docusign": {"x-docusign-signature-2": _base64(mac()), "x-authorization-digest": "HMACSHA256"},
        "easypost": {"x-hmac-signature": f"hmac-sha256-hex={mac().hex()}"},
        "elevenlabs": {"elevenlabs-signature": f"t={now},v0={dotted}"},
        "gocardless": {"webhook-signature": mac().hex()},
        "hubspot": {
            "x-hubspot-signature-v3": _base64(mac(b"POST%b%b%d000" % (url, body, now))),
            "x-hubspot-request-timestamp": f"{now}000",
            "x-hubspot-signature": hashlib.sha256(secret.encode() + b"POST" + url + body).hexdigest(),
            "x-hubspot-signature-version": "v2",
        },
        "line": {"x-line-signature": _base64(mac())},
        "mux": {"mux-signature": f"t={now},v1={dotted}"},
        "okta": {"authorization": secret},
        "pagerduty": {"x-pagerduty-signature": f"v1={mac().hex()}"},
        "razorpay": {"x-razorpay-signature": mac().hex(), "x-razorpay-event-id": EVENT_ID},
        "segment": {"x-signature": mac(algorithm="sha1").hex()},
        "sentry": {"sentry-hook-signature": mac().hex(), "sentry-hook-resource": "issue", "request-id": EVENT_ID},
        "square": {
            "x-square-hmacsha256-signature": _base64(mac(url + body)),
            "x-square-signature": _base64(mac(url + body, algorithm="sha1")),
        },
        "tailscale": {"tailscale-webhook-signature": f"t={now},v1={dotted}"},
        "telnyx": {"telnyx-signature-ed25519": _base64(sign(b"%d|%b" % (now, body))), "telnyx-timestamp": str(now)},
        "twitch": {
            "twitch-eventsub-message-signature": "sha256=" + mac((EVENT_ID + iso_time).encode() + body).hex(),
            "twitch-eventsub-message-id": EVENT_ID,
            "twitch-eventsub-message-timestamp": iso_time,
            "twitch-eventsub-message-type": "notification",
        },
        "woocommerce": {"x-wc-webhook-signature": _base64(mac()), "x-wc-webhook-delivery-id": EVENT_ID},
        "workos": {"workos-signature": f"t={now}000, v1={mac(b'%d000.%b' % (now, body)).hex()}"},
        "x": {"x-twitter-webhooks-signature": f"sha256={_base64(mac())}"},
    }[provider]


def _private_key(seed):
    return Ed25519PrivateKey.from_private_bytes(hashlib.sha256(seed.encode()).digest())


def _base64(data):
    return b64encode(data).decode()
