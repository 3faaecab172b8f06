"""Send real GitHub payloads through Relay to one endpoint per signature profile.

The vendors' own libraries verify the signatures. For GitHub, the check follows its documentation.
"""

import hashlib
import hmac
import json
from collections.abc import Callable, Mapping, Sequence
from typing import Any
from uuid import UUID

import pytest
import standardwebhooks
import stripe
import svix.webhooks

from tests.support.github_payloads import Payload
from tests.support.installation import add_endpoint, api
from tests.support.producer import Event, Producer
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

DELIVERED_SECONDS = 180.0
TOLERANCE_SECONDS = 300

Verify = Callable[[bytes, Mapping[str, str], str], None]
"""Raises if the body and headers are not signed with the secret."""

SIGNATURE_HEADERS = {"relay-signature", "webhook-signature", "stripe-signature", "x-hub-signature-256"}


def verify_relay(body: bytes, headers: Mapping[str, str], secret: str) -> None:
    signed = headers["relay-timestamp"].encode() + b"." + body
    digest = hmac.new(secret.encode(), signed, hashlib.sha256).hexdigest()
    assert headers["relay-signature"] == f"v1={digest}"


def verify_standard(body: bytes, headers: Mapping[str, str], secret: str) -> None:
    standardwebhooks.Webhook(secret).verify(body, dict(headers))
    svix.webhooks.Webhook(secret).verify(body, dict(headers))


def verify_stripe(body: bytes, headers: Mapping[str, str], secret: str) -> None:
    stripe.WebhookSignature.verify_header(body.decode(), headers["stripe-signature"], secret, TOLERANCE_SECONDS)


def verify_github(body: bytes, headers: Mapping[str, str], secret: str) -> None:
    digest = hmac.new(secret.encode(), body, hashlib.sha256).hexdigest()
    assert headers["x-hub-signature-256"] == f"sha256={digest}"
    assert headers["x-github-event"] == headers["relay-event-type"]
    assert UUID(headers["x-github-delivery"]) == UUID(headers["relay-delivery-id"])


def verify_unsigned(body: bytes, headers: Mapping[str, str], secret: str) -> None:
    assert not SIGNATURE_HEADERS & set(headers)


PROFILES: Mapping[str, Verify] = {
    "relay": verify_relay,
    "standard": verify_standard,
    "stripe": verify_stripe,
    "github": verify_github,
    "none": verify_unsigned,
}


def infer_schemas(payloads: Sequence[Payload]) -> dict[str, dict[str, Any]]:
    """Infer a strict schema for each event type from the fields and types in its payloads."""
    bodies: dict[str, list[Any]] = {}
    for payload in payloads:
        bodies.setdefault(payload.event, []).append(json.loads(payload.body))
    return {event_type: infer_schema(values) for event_type, values in bodies.items()}


def infer_schema(values: Sequence[Any]) -> dict[str, Any]:
    objects = [value for value in values if isinstance(value, dict)]
    shape: dict[str, Any] = {"type": sorted({JSON_TYPES[type(value)] for value in values})}
    if objects:
        names = sorted({name for each in objects for name in each})
        shape["required"] = [name for name in names if all(name in each for each in objects)]
        shape["properties"] = {name: infer_schema([each[name] for each in objects if name in each]) for name in names}
        shape["additionalProperties"] = False
    items = [item for value in values if isinstance(value, list) for item in value]
    if items:
        shape["items"] = infer_schema(items)
    return shape


JSON_TYPES = {dict: "object", list: "array", str: "string", int: "number", float: "number", bool: "boolean"}
JSON_TYPES[type(None)] = "null"


@pytest.mark.parametrize("with_schemas", [False, True], ids=["without_schemas", "with_schemas"])
async def test_github_payloads_arrive_unchanged_and_verify_in_every_profile(
    running: SharedRelay, receiver: Receiver, payloads: list[Payload], with_schemas: bool
) -> None:
    # Schemas and idempotency keys outlive the test, so each variant has its own event types and keys.
    prefix = f"github.{'checked' if with_schemas else 'unchecked'}{len(payloads)}"
    gateway = running.gateway
    if with_schemas:
        with api(gateway) as client:
            for event_type, schema in infer_schemas(payloads).items():
                client.put(f"/v1/schemas/{prefix}.{event_type}/v1", json=schema).raise_for_status()
    secrets = {
        profile: add_endpoint(gateway, receiver.url(f"/ok/{profile}"), name=profile, signature=profile)["secret"]
        for profile in PROFILES
    }
    sent = {
        f"{prefix}-{number}": Event(f"{prefix}-{number}", payload.body, f"{prefix}.{payload.event}")
        for number, payload in enumerate(payloads)
    }

    producer = Producer([gateway.url])
    await producer.post(sent.values(), DELIVERED_SECONDS)
    await receiver.wait_for_async(len(sent) * len(PROFILES), DELIVERED_SECONDS)
    await running.wait_until_delivered(len(sent), DELIVERED_SECONDS)

    for profile, verify in PROFILES.items():
        arrivals = receiver.received(f"/ok/{profile}")
        assert len(arrivals) == len(sent)
        by_event: dict[str, Any] = {}
        for arrival in arrivals:
            headers = {name.lower(): value for name, value in arrival.headers}
            event = sent[headers["relay-event-id"]]
            by_event[event.key] = arrival
            assert arrival.body == event.body
            assert headers["relay-event-type"] == event.type
            assert headers["content-type"] == "application/json"
            verify(arrival.body, headers, secrets[profile])
        assert by_event.keys() == sent.keys()

    with api(gateway) as client:
        for key, reply in producer.accepted.items():
            receipt = f"/v1/receipts/{reply.json()['receipt_id']}"
            assert client.get(f"{receipt}/payload").content == sent[key].body
            assert client.get(receipt).json()["schema"] == (f"{sent[key].type}/v1" if with_schemas else None)
