"""Describe what a receiver's developer must know: how requests are signed, and how long failures are retried."""

from collections.abc import Iterator

from relay.domain.delivery.backoff import RetryPolicy, planned_retries
from relay.domain.endpoints.config import TRANSIENT_FAILURES, RetryOn, SignatureProfile
from relay.extras.ui.own_format import format_facts, signed_text_facts
from relay.extras.ui.wording import duration
from relay.services.endpoints.responses import EndpointShown
from relay.transports.registry import DRIVERS

_TIMED = {"signed_text": "{timestamp}.{body}", "prefix": "v1=", "separator": ","}
_STANDARD = {
    "header": "webhook-signature",
    "signed_text": "{header:webhook-id}.{timestamp}.{body}",
    "timestamp_header": "webhook-timestamp",
    "prefix": "v1,",
    "separator": " ",
    "encoding": "base64",
    "key_encoding": "base64",
}
PROFILE_FORMATS = {
    SignatureProfile.RELAY: {"header": "Relay-Signature", "timestamp_header": "Relay-Timestamp", **_TIMED},
    SignatureProfile.STANDARD: _STANDARD,
    SignatureProfile.SVIX: _STANDARD,
    SignatureProfile.STRIPE: {"header": "Stripe-Signature", "timestamp_prefix": "t=", **_TIMED},
    SignatureProfile.GITHUB: {"header": "X-Hub-Signature-256", "prefix": "sha256="},
}
"""Each HMAC profile, written as a custom `hmac` format. A test checks that both give the same headers."""

_RETRIED = {RetryOn.TRANSIENT: TRANSIENT_FAILURES, RetryOn.ANY: "any failure except 410", RetryOn.ALL: "any failure"}


def signature_facts(endpoint: EndpointShown) -> Iterator[tuple[str, str, str]]:
    """Yield the facts of the format that an endpoint's receiver verifies, in the form of `format_facts`."""
    if endpoint.public_key:
        advice = "Spaces separate the items. Accept the request if any v1a item is valid, and ignore the others."
        yield "Header", "webhook-signature: v1a,{signature} …", advice
        yield "Signature", "", "The Ed25519 signature of the signed text, in standard base64 with padding."
        yield "Key", "", "The public key without its whpk_ prefix, decoded from base64 to 32 raw bytes."
        yield from signed_text_facts(_STANDARD)
    elif endpoint.hmac or endpoint.signature != SignatureProfile.NONE:
        yield from format_facts(endpoint.hmac or PROFILE_FORMATS[endpoint.signature])


def retries_text(endpoint: EndpointShown, default: RetryPolicy) -> str:
    """Say how long failed deliveries are retried, and for a webhook, after which failures."""

    def describe(seconds: float, retry_on: RetryOn) -> str:
        if not seconds:
            return "none."
        failures = f", after {_RETRIED[retry_on]}" if DRIVERS[endpoint.transport].is_webhook else ""
        return f"for about {duration(min(seconds, endpoint.max_age_seconds or seconds))}{failures}."

    text = describe(endpoint.retry_duration_seconds, endpoint.retry_on).capitalize()
    if rules := endpoint.vendor_rules:
        _, vendor_seconds = planned_retries(default.with_overrides(rules.retry))
        text += f" Events from other services: {describe(vendor_seconds, rules.retry_on)}"
    return text
