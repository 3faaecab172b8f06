"""Fuzz targets for the parsers that Relay implements itself.

A target takes arbitrary bytes. It may raise nothing: each parser must return a value or its documented error, and the
value must satisfy the target's assertions. `SEEDS` has valid inputs from which the fuzzer and the property tests start.
"""

import json
from contextlib import suppress
from datetime import UTC, datetime
from urllib.parse import urlsplit

import msgspec

from relay.broker.address import InvalidBrokerUrl, parse_broker_url
from relay.domain.auth.secret import Secret
from relay.domain.delivery import retry_after
from relay.domain.delivery.headers import InvalidHeaders, check_custom_headers
from relay.domain.delivery.oauth2 import TokenError, parse_token_response
from relay.domain.delivery.request import SendResult
from relay.domain.egress.masking import mask_url
from relay.domain.egress.url import ParsedUrl, parse_url
from relay.domain.events import lazy_json
from relay.domain.events.idempotency import check_key
from relay.domain.events.routing import check_event_type
from relay.domain.events.type_from import InvalidTypeFrom, parse_type_from
from relay.domain.files.http_request import decode_request
from relay.domain.files.json_text import decode_batch, decode_json, looks_like_json
from relay.domain.files.text import InvalidFile, decode_lines, decode_pem, decode_secret
from relay.domain.url_authority import parse_authority
from relay.domain.vendors.forms import FORM_HEADER, readable_payload
from relay.domain.vendors.options import parse_options
from relay.domain.vendors.outcomes import VendorEvent
from relay.domain.vendors.providers import PROVIDERS
from relay.domain.vendors.receive import receive
from relay.domain.vendors.request import VendorRequest
from relay.extras.config_files.parsing import openapi, yaml_text
from relay.gateway.ingest.parsing import cloudevents, digest, headers, payload
from relay.gateway.ingest.parsing.batch import BatchEvent, parse_batch, parse_cloudevents_batch
from relay.net.request import header_lines
from relay.settings import parsers
from relay.settings.conninfo import parse_conninfo
from relay.transports.aws.resources import InvalidResource, parse_resource
from relay.transports.aws.responses import read_response
from relay.transports.http.request import mask_location
from relay.transports.kafka.url import KafkaUrl, parse_kafka_url
from relay.transports.pubsub.driver import parse_topic
from relay.transports.pubsub.publish import read_publish
from relay.web.errors import ProblemError
from relay.web.source_types import read_source_type

NOW = datetime(2026, 11, 30, tzinfo=UTC)
MAX_PAYLOAD_BYTES = 1_000


def _text(data):
    return data.decode(errors="surrogateescape")


def _request(data):
    """Split bytes into header pairs and a body, as in an HTTP request without its first line."""
    head, _, body = data.partition(b"\n\n")
    lines = (line.partition(b":") for line in head.split(b"\n"))
    return [(name.lower(), value.strip()) for name, _, value in lines], body


def url(data):
    masked = mask_url(_text(data))
    assert mask_url(masked) == masked
    assert mask_location(data.decode("latin-1")).isascii()
    target = parse_url(_text(data))
    if isinstance(target, ParsedUrl):
        assert parse_url(target.url) == target
        assert target.url.isascii()
        assert urlsplit(target.url).hostname == target.host


def wide_json(data):
    try:
        whole = lazy_json.open_container(data[: lazy_json.SMALL_BYTES])
        wide = lazy_json.WideContainer(msgspec.json.decode(data, type=msgspec.Raw), batch_bytes=16)
    except ValueError, msgspec.DecodeError, RecursionError:
        return
    if wide.is_object:
        assert {name: value for batch in wide.batches() for name, value in batch.items()} == whole
    else:
        assert [value for batch in wide.batches() for value in batch] == whole


def vendor_request(data):
    request = VendorRequest("POST", "https://example.com/in/a", *_request(data))
    for provider in PROVIDERS.keys() - {"hmac"}:
        outcome = receive(parse_options(provider, {"id_from": "body:a.0"}), [Secret("whsec_QUJD")], None, request, 0)
        assert isinstance(outcome, VendorEvent) or provider != "token"
        if isinstance(outcome, VendorEvent):
            check_event_type(outcome.type)
            assert outcome.key is None or check_key(outcome.key)
    for content_type in ("application/x-www-form-urlencoded", "multipart/form-data; boundary=b"):
        payload, kind = readable_payload(request.body, content_type, [FORM_HEADER])
        assert kind == "application/json" or payload == request.body


def kafka_url(data):
    parsed = parse_kafka_url(_text(data))
    if isinstance(parsed, KafkaUrl):
        assert parse_kafka_url(str(parsed)) == parsed
        assert str(parsed).isascii()


def batch(data):
    with suppress(ProblemError):
        for event in parse_batch(data, MAX_PAYLOAD_BYTES, NOW):
            if isinstance(event, BatchEvent):
                assert event.payload in data
                json.loads(event.payload.decode(errors="replace"), parse_int=str)


def cloudevents_batch(data):
    with suppress(ProblemError):
        list(parse_cloudevents_batch(data, MAX_PAYLOAD_BYTES))


def source_type(data):
    setting, _, rest = data.partition(b"\n")
    with suppress(InvalidTypeFrom, ProblemError):
        read_source_type(parse_type_from(_text(setting)), *_request(rest))


def input_file(data):
    looks_like_json(data)
    for decode in (decode_lines, decode_pem, decode_request, decode_secret):
        with suppress(InvalidFile):
            decode(data)
    with suppress(InvalidFile):
        json.loads(decode_json(data).decode(), parse_int=str)
    with suppress(InvalidFile):
        for _, event in decode_batch([data]):
            json.loads(event.decode(), parse_int=str)


def config_file(data):
    with suppress(InvalidFile):
        openapi.read_webhooks(yaml_text.load(data))


def ingest_headers(data):
    pairs, body = _request(data)
    with suppress(ProblemError):
        found = headers.read_headers(pairs)
        for read in (
            headers.read_content_type,
            headers.read_hops,
            headers.read_idempotency_key,
            headers.read_schema,
            headers.read_trace_context,
            lambda given: digest.check_digest(given, body),
        ):
            with suppress(ProblemError):
                read(found)
        payload.read_event_type(found, body)


def custom_headers(data):
    given = {_text(name): _text(value) for name, value in _request(data)[0]}
    with suppress(InvalidHeaders):
        header_lines(check_custom_headers(given))  # Whatever is accepted can be sent.


def cloudevent(data):
    pairs, body = _request(data)
    with suppress(ProblemError):
        found = headers.read_headers(pairs)
        if (mode := cloudevents.read_mode(found)) is not None:
            cloudevents.read_cloudevent(mode, found, body)


def retry_after_header(data):
    seconds = retry_after.parse(data.decode("latin-1"), datetime(2026, 1, 1, tzinfo=UTC))
    assert seconds is None or seconds >= 0


def token_response(data):
    with suppress(TokenError):
        parse_token_response(200, data)


def connection_string(data):
    text = _text(data)
    if (authority := parse_authority(text)) is not None:
        assert authority.with_hosts(authority.hosts) == text
    _is_valid(parsers.PROXY_URL, text)
    if _is_valid(parsers.DATABASE_URL, text):
        assert parse_conninfo(text).addresses
    if _is_valid(parsers.BROKER_URL, text):
        with suppress(InvalidBrokerUrl):
            parse_broker_url(text)


def aws_url(data):
    for scheme in ("sqs", "s3"):
        try:
            resource = parse_resource(scheme, _text(data))
        except InvalidResource:
            continue
        assert parse_resource(scheme, resource.url) == resource


def pubsub_url(data):
    try:
        topic = parse_topic(_text(data))
    except ValueError:
        return
    assert parse_topic(topic.url) == topic
    assert parse_url(topic.origin).url.split("/")[2].endswith("pubsub.googleapis.com")


def pubsub_response(data):
    assert read_publish(SendResult(400, snippet=data)).error_class is not None


def aws_response(data):
    assert read_response(SendResult(400, snippet=data)).confirm("MessageId").error_class is not None


def _is_valid(setting_type, text):
    try:
        setting_type.parse(text)
    except ValueError:
        return False
    return True


SEEDS = {
    url: [b"https://example.com:8443/a%2fb/k4n8x2q9wz7rb5tm?x=1&y", "http://[::1]/é #".encode(), b"<a.b/../c>"],
    wide_json: [b'{"a": [1, {"b": "],"}], "\\"": 1e9, "a": {}}', b'[1, [[]], "a,\\\\", {"a": null}, 2]'],
    vendor_request: [
        b'stripe-signature: t=1,v1=ab\n\n{"type": "a/.b", "a": ["\\ud83d"]}',
        b"content-type: application/x-www-form-urlencoded\nx-twilio-signature: QQ==\n\ntype=a+b&payload=%7B%7D",
    ],
    kafka_url: [b"kafkas://example.com:9093,[::1],10.0.0.1/orders.v1"],
    batch: [b'[{"type": "a.b", "event_id": "1", "payload": {"a": [1.5, "\\u00e9"]}}, {"payload": null, "type": 1}]'],
    cloudevents_batch: [b'[{"specversion": "1.0", "id": "1", "source": "/", "type": "a", "data": {}}]'],
    source_type: [b'body:/a/0/b\n\n\n{"a": [{"b": "x.y"}]}', b"header:X-Event\nx-event: push\n\n{}"],
    input_file: [
        b'\xef\xbb\xbf{"type": "a", "payload": [1, "b"]}\r\n\r\n{"type": "c", "payload": NaN,}\x1a',
        '[{"type": "é", "payload": {}}]'.encode("utf-16"),
        b"note\r\n-----BEGIN CERTIFICATE-----\r\nQUJD\r\n-----END CERTIFICATE-----\r\n",
    ],
    config_file: [b"a: &a {post: {summary: 1.10}}\nwebhooks:\n  b: {<<: *a}\n  c: {$ref: '#/a'}\n"],
    ingest_headers: [
        (
            b"content-type: application/json; charset=utf-8\nrelay-hops: 1\nidempotency-key: a\nrelay-schema: a.b/v1\n"
            b'traceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01\ntracestate: a=b\n\n{"type": "a.b"}'
        )
    ],
    custom_headers: [b"Authorization: Bearer a\nX-Empty:\nUser-Agent: a/1"],
    cloudevent: [
        b'ce-specversion: 1.0\nce-id: "%41"\nce-source: /a\nce-type: a.b\nce-time: 2026-01-01T00:00:00Z\n\n{}',
        b'content-type: application/cloudevents+json\n\n{"specversion": "1.0", "id": "1", "source": "/", "type": "a"}',
    ],
    retry_after_header: [b"120", b"Sun, 06 Nov 1994 08:49:37 GMT", b"Sunday, 06-Nov-94 08:49:37 GMT"],
    token_response: [b'{"access_token": "abc", "token_type": "Bearer", "expires_in": 3600}'],
    connection_string: [
        b"http://user:p%40ss@proxy:3128",
        b"postgresql:///db?host=a,b&user=\xff",
        b"postgresql://a:b%40@one:5432,[::1]:5433/db?sslmode=require&host=a,b&port=1,2",
        b"rediss+sentinel://a:b@one:26379,two:26379/primary/0?socket_timeout=30",
    ],
    pubsub_url: [b"pubsub://shop-123456/orders?region=europe-west1"],
    pubsub_response: [b'{"messageIds": ["1"]}', b'{"error": {"status": "INVALID_ARGUMENT", "message": "a"}}'],
    aws_url: [b"arn:aws:sqs:eu-west-1:123456789012:a.fifo", b"s3://abc/a%20b/c?region=eu-west-1"],
    aws_response: [b'{"Entries": [{"ErrorCode": "a"}]}', b"<Error><Code>a</Code><Message>&#39;</Message></Error>"],
}
