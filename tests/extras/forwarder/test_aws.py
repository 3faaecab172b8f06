"""The AWS variables that `relay forward` reads. Only a stub on loopback is called."""

import asyncio
import json
import ssl
from contextlib import AsyncExitStack

import httpx
import pytest

from relay.extras.forwarder import queues
from relay.extras.forwarder.broker import Misconfigured
from tests.net.certificate_authority import CertificateAuthority

QUEUE = "sqs://us-east-2/123456789012/orders"
KEY = {"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"}
FIPS, DUAL_STACK = {"AWS_USE_FIPS_ENDPOINT": "True"}, {"AWS_USE_DUALSTACK_ENDPOINT": "true"}


@pytest.mark.parametrize(
    ("variables", "host"),
    [
        ({"AWS_USE_FIPS_ENDPOINT": "false"}, "sqs.us-east-2.amazonaws.com"),
        (FIPS, "sqs-fips.us-east-2.amazonaws.com"),
        (DUAL_STACK, "sqs.us-east-2.api.aws"),
        (FIPS | DUAL_STACK, "sqs-fips.us-east-2.api.aws"),
        (FIPS | {"AWS_ENDPOINT_URL": "https://127.0.0.1:1"}, "127.0.0.1:1"),
    ],
)
def test_host(variables, host, monkeypatch):
    monkeypatch.setattr(queues, "SqsQueue", lambda _queue, origin, _keys: origin)
    assert queues.find_queue(QUEUE, KEY | variables, is_source=True) == f"https://{host}"


def test_only_a_compatible_server_names_its_own_regions():
    url = "sqs://elasticmq/123456789012/orders"
    assert queues.find_queue(url, KEY | {"AWS_ENDPOINT_URL": "http://127.0.0.1:1"}, is_source=True).url == url
    with pytest.raises(ValueError, match="region"):
        queues.find_queue(url, KEY, is_source=True)


@pytest.mark.parametrize(
    ("status", "response", "depth", "is_limited"),
    [(400, {"__type": "com.amazonaws.sqs#OverLimit"}, 1, True), (200, {}, 120_001, True), (200, {}, 1, False)],
)
async def test_a_quota_is_reported_without_returning_the_held_messages(status, response, depth, is_limited):
    message = {"MessageId": "1", "ReceiptHandle": "1", "Body": "1", "Attributes": {"MessageGroupId": "a"}}
    responses = [
        (200, {"Attributes": {"VisibilityTimeout": "60"}}),
        (200, {"Messages": [message]}),
        (status, response),
        (200, {"Attributes": {"ApproximateNumberOfMessages": str(depth)}}),
    ]

    async def respond(reader, writer):
        head = (await reader.readuntil(b"\r\n\r\n")).lower()
        await reader.readexactly(int(head.partition(b"content-length:")[2].split()[0]))
        code, fields = responses.pop(0) if responses else (200, {})
        writer.write(b"HTTP/1.1 %d -\r\nConnection: close\r\n\r\n%b" % (code, json.dumps(fields).encode()))
        writer.close()

    async with await asyncio.start_server(respond, "127.0.0.1", 0) as server, AsyncExitStack() as stack:
        variables = KEY | {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"}
        source = await queues.find_queue(f"{QUEUE}.fifo", variables, is_source=True).open_reader(stack, print)
        assert [len(await source.receive(wait=False)) for _ in range(2)] == [1, 0]
        assert bool(source.limit) == is_limited


async def test_an_unusable_proxy_is_a_wrong_setting(monkeypatch):
    monkeypatch.setenv("ALL_PROXY", "ftp://127.0.0.1:1")
    # Relay treats this spelling of 127.0.0.1 as a remote host.
    queue = queues.SqsQueue(queues.parse_resource("sqs", QUEUE), "http://127.1:1", keys=None)
    async with AsyncExitStack() as stack:
        with pytest.raises(Misconfigured, match="ALL_PROXY"):
            await queue.open_writer(stack)


async def test_ca_bundle_replaces_the_general_one(tmp_path, monkeypatch):
    authority, body = CertificateAuthority(), b'{"Attributes": {"VisibilityTimeout": "30"}}'
    identity, context = authority.issue("127.0.0.1"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    (tmp_path / "server").write_text(identity.certificate_pem + identity.key_pem)
    context.load_cert_chain(tmp_path / "server")
    for name, issuer in (("AWS_CA_BUNDLE", authority), ("SSL_CERT_FILE", CertificateAuthority())):
        (tmp_path / name).write_text(issuer.identity.certificate_pem)
        monkeypatch.setenv(name, str(tmp_path / name))

    async def respond(reader, writer):
        await reader.readuntil(b"]}")
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body))
        writer.close()

    async with await asyncio.start_server(respond, "127.0.0.1", 0, ssl=context) as server, AsyncExitStack() as stack:
        variables = KEY | {"AWS_ENDPOINT_URL": f"https://127.0.0.1:{server.sockets[0].getsockname()[1]}"}
        await queues.find_queue(QUEUE, variables, is_source=False).open_writer(stack)
        monkeypatch.delenv("AWS_CA_BUNDLE")
        with pytest.raises(httpx.ConnectError, match="CERTIFICATE_VERIFY_FAILED"):
            await queues.find_queue(QUEUE, variables, is_source=False).open_writer(stack)
