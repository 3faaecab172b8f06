"""An HTTP endpoint receives the exact payload, and each documented header exactly once."""

import base64
import hashlib
from datetime import timedelta, timezone

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.auth.secret import Secret
from relay.domain.delivery.headers import is_reserved, signature_collisions
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import OutboundRequest
from relay.domain.egress.masking import mask_url
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.signing import InvalidSecret
from relay.transports.http.request import build, prepare
from tests.support.deliveries import changed
from tests.transports.samples import BODY, CLAIMED, DESTINATION, ENTROPY, TIMESTAMP

TRACEPARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"


def _request(claimed: ClaimedDelivery = CLAIMED, destination: Destination = DESTINATION) -> OutboundRequest:
    prepared = prepare(destination, user_agent="Relay/1.2.3", timeout_seconds=10.0)
    return build(claimed, prepared, timestamp=TIMESTAMP, entropy=ENTROPY)


def _headers(claimed: ClaimedDelivery = CLAIMED, destination: Destination = DESTINATION) -> dict[str, str]:
    headers = _request(claimed, destination).headers
    assert len({name.lower() for name, _ in headers}) == len(headers)
    return dict(headers)


def test_every_documented_header_is_sent_once() -> None:
    headers = _headers()
    signature = headers.pop("Relay-Signature")
    assert headers == {
        "Content-Type": "application/json",
        "Relay-Timestamp": "1764480000",
        "Relay-Delivery-Id": "0197c0de-0000-7000-8000-000000000001",
        "Relay-Receipt-Id": "rcp_0197c0de000070008000000000000000",
        "Relay-Event-Id": "order-4711",
        "Relay-Event-Type": "invoice.paid",
        "Relay-Received-At": "2026-11-30T12:00:00.042Z",
        "Relay-Journal-Position": "p07:18442913",
        "Relay-Attempt": "3",
        "Relay-Generation": "1",
        "Relay-Hops": "3",
        "Content-Digest": f"sha-256=:{base64.b64encode(hashlib.sha256(BODY).digest()).decode()}:",
        "traceparent": "00-000102030405060708090a0b0c0d0e0f-1011121314151617-01",
        "User-Agent": "Relay/1.2.3",
        "Authorization": "Bearer a.b-c",
        "X-Api-Key": "k",
    }
    assert len(signature) == len("v1=") + 64


def test_body_is_the_unchanged_payload() -> None:
    assert _request().body is BODY


def test_only_relay_profile_has_relay_signature_headers() -> None:
    others = [profile for profile in SignatureProfile if profile is not SignatureProfile.RELAY]
    for profile in others:
        headers = _headers(destination=changed(DESTINATION, signature=profile))
        assert not {"Relay-Signature", "Relay-Timestamp"} & set(headers)
        assert headers["Relay-Delivery-Id"] == str(CLAIMED.id)


def test_generated_headers_are_reserved_or_replaceable() -> None:
    forwarded = (("traceparent", TRACEPARENT), ("tracestate", "a=b"), ("ce-id", "1"))
    custom = dict(DESTINATION.headers)
    for profile in SignatureProfile:
        headers = _headers(CLAIMED._replace(forwarded=forwarded), changed(DESTINATION, signature=profile))
        taken = {*custom, *signature_collisions(headers, profile)}
        assert [name for name in headers if name not in taken and not is_reserved(name)] == [
            "Content-Type",
            "User-Agent",
        ]


def test_previous_secret_signs_only_when_claim_requests_it() -> None:
    single = _headers()["Relay-Signature"]
    both = _headers(CLAIMED._replace(sign_with_previous=True))["Relay-Signature"]
    assert both.split(",")[0] == single
    assert both.count("v1=") == 2


def test_claim_from_before_rotation_is_signed_with_both_secrets() -> None:
    """The claim predates the rotation, and the receiver may have only the previous secret."""
    rotated = changed(DESTINATION, revision=CLAIMED.endpoint_revision + 1)
    both = _headers(CLAIMED._replace(sign_with_previous=True))["Relay-Signature"]
    assert _headers(CLAIMED, rotated)["Relay-Signature"] == both


def test_missing_previous_secret_falls_back_to_current() -> None:
    no_previous = changed(DESTINATION, previous_secret=None)
    rotating = _headers(CLAIMED._replace(sign_with_previous=True), no_previous)
    assert rotating["Relay-Signature"] == _headers()["Relay-Signature"]


def test_secret_must_suit_signature_profile() -> None:
    invalid = changed(DESTINATION, secret=Secret("sixteen letters!"), signature=SignatureProfile.STANDARD)
    with pytest.raises(InvalidSecret):
        prepare(invalid, user_agent="Relay", timeout_seconds=10.0)


def test_endpoint_timeout_overrides_default() -> None:
    assert _request().timeout_seconds == 10.0
    assert _request(destination=changed(DESTINATION, timeout_seconds=2.5)).timeout_seconds == 2.5


def test_endpoint_timeout_extends_read_timeout() -> None:
    assert _request().silence_seconds == 0.0
    assert _request(destination=changed(DESTINATION, timeout_seconds=20.0)).silence_seconds == 20.0


def test_received_at_is_in_utc() -> None:
    local_time = CLAIMED.received_at.astimezone(timezone(timedelta(hours=5, minutes=30)))
    assert _headers(CLAIMED._replace(received_at=local_time))["Relay-Received-At"] == "2026-11-30T12:00:00.042Z"


def test_trace_passes_unchanged_without_a_collector() -> None:
    forwarded = (("tracestate", "congo=t61rcWkgMzE"), ("traceparent", TRACEPARENT))
    headers = _headers(CLAIMED._replace(forwarded=forwarded))
    assert headers["traceparent"] == TRACEPARENT
    assert headers["tracestate"] == "congo=t61rcWkgMzE"


def test_invalid_trace_starts_new_one_and_drops_tracestate() -> None:
    for forwarded in ((("tracestate", "a=b"),), (("traceparent", "00-nonsense"), ("tracestate", "a=b"))):
        headers = _headers(CLAIMED._replace(forwarded=forwarded))
        assert headers["traceparent"].startswith("00-000102030405060708090a0b0c0d0e0f-")
        assert "tracestate" not in headers


def test_custom_header_replaces_a_cloudevents_attribute() -> None:
    claimed = CLAIMED._replace(forwarded=(("ce-id", "1"), ("ce-type", "a")))
    headers = _request(claimed, changed(DESTINATION, headers=(("Ce-Type", "b"),))).headers
    assert [each for each in headers if each[0].lower().startswith("ce-")] == [("ce-id", "1"), ("Ce-Type", "b")]


def test_cloudevents_headers_are_forwarded_and_others_dropped() -> None:
    forwarded = (("ce-id", "1"), ("ce-source", "/a b%20c"), ("host", "internal"), ("content-length", "0"))
    headers = _headers(CLAIMED._replace(forwarded=forwarded))
    assert (headers["ce-id"], headers["ce-source"]) == ("1", "/a b%20c")
    assert not {"host", "content-length"} & set(headers)


@settings(max_examples=60)
@given(st.text(), st.text(), st.text())
def test_producer_input_cannot_break_headers(event_id: str, content_type: str, attribute: str) -> None:
    claimed = CLAIMED._replace(event_id=event_id, content_type=content_type, forwarded=(("ce-subject", attribute),))
    values = "".join(value for _, value in _request(claimed).headers)
    assert all(" " <= character <= "~" or character == "\t" for character in values)


def test_event_id_outside_visible_ascii_is_percent_encoded() -> None:
    assert _headers(CLAIMED._replace(event_id="a b€\r\nHost: x"))["Relay-Event-Id"] == "a%20b%E2%82%AC%0D%0AHost:%20x"


def test_display_url_masks_query_values() -> None:
    displayed = {
        "https://example.com/hook": "https://example.com/hook",
        "https://example.com/hook?": "https://example.com/hook?",
        "https://example.com/hook?token=s3cret&n=1": "https://example.com/hook?token=***&n=***",
        "https://example.com/hook?s3cret": "https://example.com/hook?***",
        "https://example.com/?a=s3cret=s3cret&=s3cret&&b=": "https://example.com/?a=***&=***&***&b=***",
        "https://example.com/?a=s3?cret": "https://example.com/?a=***",
    }
    assert {url: mask_url(url) for url in displayed} == displayed


def test_reprs_contain_no_credentials() -> None:
    destination = changed(DESTINATION, url="https://example.com/hook?token=s3cret")
    prepared = prepare(destination, user_agent="Relay", timeout_seconds=10.0)
    displayed = f"{prepared!r} {build(CLAIMED, prepared, timestamp=TIMESTAMP, entropy=ENTROPY)!r}"
    assert not [word for word in ("s3cret", "a.b-c", DESTINATION.secret.expose()) if word in displayed]
    assert "https://example.com/hook?token=***" in displayed
