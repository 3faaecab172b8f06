"""Tests for `Relay-Content-Digest` on every ingest path."""

import hashlib
import logging
from base64 import b64encode

import pytest

from tests.gateway.ingest.harness import BATCH_PATH, JSON, element, event

HEADER = "Relay-Content-Digest"
CLOUDEVENT = event(specversion="1.0", id="1", source="/shop")
BINARY_MODE = [("ce-specversion", "1.0"), ("ce-id", "1"), ("ce-source", "/shop"), ("ce-type", "a")]
REQUESTS = {
    "json": ("/v1/events", [JSON], event()),
    "bytes": ("/v1/events", [("Relay-Event-Type", "a")], b"\xff"),
    "empty": ("/v1/events", [("Relay-Event-Type", "a")], b""),
    "binary cloudevent": ("/v1/events", [JSON, *BINARY_MODE], b"{}"),
    "cloudevent": ("/v1/events", [("Content-Type", "application/cloudevents+json")], CLOUDEVENT),
    "cloudevents": ("/v1/events", [("Content-Type", "application/cloudevents-batch+json")], b"[%b]" % CLOUDEVENT),
    "batch": (BATCH_PATH, [JSON], b"[%b]" % element()),
}


def digest(body, bits=256):
    return f"sha-{bits}=:{b64encode(hashlib.new(f'sha{bits}', body).digest()).decode()}:"


@pytest.mark.parametrize(("path", "headers", "body"), REQUESTS.values(), ids=REQUESTS)
async def test_only_the_matching_body_is_stored(harness, caplog, path, headers, body):
    caplog.set_level(logging.DEBUG)
    headers = [*headers, (HEADER, digest(body))]
    for other in (body + b" ", b"Authorization: Bearer leaked", b'[{"leaked": 1}]'):
        reply = await harness.request(path=path, headers=headers, body=other)
        assert (reply.status, reply.json()["code"]) == (400, "digest_mismatch")
        assert "leaked" not in f"{reply.json()}{[vars(each) for each in caplog.records]}"
    assert await harness.stored_nothing()
    assert (await harness.request(path=path, headers=headers, body=body)).status == 202
    (stored,) = await harness.sql("select forwarded::text from journal")
    assert "digest" not in str(stored[0]).lower()


async def test_malformed_header_is_rejected(harness):
    right = digest(event())
    in_hex = f"sha-256=:{hashlib.sha256(event()).hexdigest()}:"
    conflicting = f"{right}, {digest(b'')}"
    for value in ("", "sha-256=::", right.replace(":", ""), f"{right}x", in_hex, digest(event(), 512), conflicting):
        reply = await harness.post(event(), (HEADER, value))
        assert (reply.status, reply.json()["code"]) == (400, "malformed"), value
    assert await harness.stored_nothing()


async def test_other_algorithms_and_the_standard_header_are_ignored(harness):
    assert (await harness.post(event(), (HEADER, f"{digest(b'', 512)}, {digest(event())};a=1"))).status == 202
    assert (await harness.post(event(), ("Content-Digest", digest(b"")))).status == 202
