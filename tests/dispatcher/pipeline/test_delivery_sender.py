"""OAuth2 deliveries, sent through a real sender to a token server and a receiver on loopback."""

import asyncio
import json
import ssl
import time
from base64 import b64encode
from contextlib import asynccontextmanager
from dataclasses import replace
from types import SimpleNamespace
from urllib.parse import parse_qsl

import pytest

from relay.dispatcher.pipeline.delivery_sender import DeliverySender
from relay.dispatcher.pipeline.in_flight import InFlightDelivery
from relay.dispatcher.pipeline.token_cache import TokenCache
from relay.domain.auth.secret import Secret
from relay.domain.delivery.request import ErrorClass
from relay.domain.endpoints.config import OAuth2Options, TlsOptions
from relay.net import HttpSender
from tests.net.certificate_authority import CertificateAuthority
from tests.net.conftest import DEADLINE_SECONDS, LONG_TIMEOUTS, ONE_ADDRESS, request
from tests.support.scripted_server import OK, Peer, ScriptedServer, responding

SECRET = "client+secret/1"
BASIC = "Basic " + b64encode(b"relay:client%2Bsecret%2F1").decode()


def issuing(*, in_body=False, padding="", **fields):
    """Return a token server's script. It numbers its tokens, and accepts credentials in only one place."""
    issued = []

    def script(peer):
        while (received := peer.read_request()) is not None:
            form = dict(parse_qsl(received.body.decode()))
            if form.get("client_secret") == SECRET if in_body else received.values("authorization") == [BASIC]:
                issued.append(f"access-token-{len(issued) + 1}{padding}")
                peer.respond(200, json.dumps({"access_token": issued[-1], **fields}).encode())
            else:
                peer.respond(401, json.dumps({"error": "invalid_client", "request": repr(received)}).encode())

    return script


def rejecting(*tokens):
    """Return a receiver's script that echoes the bearer token, with a 401 for the given tokens."""

    def script(peer):
        while (received := peer.read_request()) is not None:
            (header,) = received.values("authorization")
            peer.respond(401 if header.removeprefix("Bearer ") in tokens else 200, header.encode())

    return script


def bearers(server):
    return [each.values("authorization")[0].removeprefix("Bearer ") for each in server.requests]


@asynccontextmanager
async def oauth2_endpoint(token_url, *, secret=SECRET, tls=None, limits=LONG_TIMEOUTS):
    tokens = TokenCache(OAuth2Options(token_url, "relay", Secret(secret), ("read", "write")), tls)
    results, bugs, skipped = asyncio.Queue(), [], [0.0]
    sender = DeliverySender(
        lambda on_results: HttpSender(policy=ONE_ADDRESS, limits=limits, clock=time.monotonic, on_results=on_results),
        on_results=lambda batch: [results.put_nowait(result) for _, result in batch],
        clock=lambda: time.monotonic() + skipped[0],
        emit=bugs.append,
    )

    async def send(server, count=1, seconds=30.0, public_only=False):
        endpoint = SimpleNamespace(tokens=tokens)
        deliveries = [
            InFlightDelivery(None, endpoint, requested_at=0, claimed_at=0, lease_seconds=60) for _ in range(count)
        ]
        outbound = replace(request(server.url(), seconds=seconds), public_only=public_only)
        sender.submit([(each, outbound) for each in deliveries])
        async with asyncio.timeout(DEADLINE_SECONDS):
            return [await results.get() for _ in deliveries]

    await sender.start()
    try:
        yield SimpleNamespace(send=send, skipped=skipped, close=sender.close)
    finally:
        await sender.close(1.0)
    assert (bugs, results.empty()) == ([], True)


async def test_deliveries_share_one_token_until_shortly_before_it_expires():
    with ScriptedServer(issuing(expires_in=600)) as issuer, ScriptedServer(rejecting()) as receiver:
        async with oauth2_endpoint(issuer.url()) as endpoint:
            results = await endpoint.send(receiver, 5)
            for endpoint.skipped[0] in (400, 580):
                results += await endpoint.send(receiver)
    assert {(each.status_code, each.snippet) for each in results} == {(200, b"Bearer ***")}
    assert bearers(receiver) == ["access-token-1"] * 6 + ["access-token-2"]
    assert [each.body for each in issuer.requests] == [b"grant_type=client_credentials&scope=read+write"] * 2


async def test_token_request_of_a_public_only_endpoint_has_no_allowances():
    with ScriptedServer(issuing()) as issuer, ScriptedServer(rejecting()) as receiver:
        async with oauth2_endpoint(issuer.url()) as endpoint:
            (result,) = await endpoint.send(receiver, public_only=True)
    assert (result.error_class, issuer.connections, receiver.connections) == (ErrorClass.REFUSED_ADDRESS, 0, 0)


async def test_concurrent_401s_refresh_the_token_once():
    with ScriptedServer(issuing()) as issuer, ScriptedServer(rejecting("access-token-1")) as receiver:
        async with oauth2_endpoint(issuer.url()) as endpoint:
            assert [each.status_code for each in await endpoint.send(receiver, 5)] == [200] * 5
    assert len(issuer.requests) == 2


async def test_second_401_is_the_result():
    with ScriptedServer(issuing()) as issuer, ScriptedServer(rejecting("access-token-1", "access-token-2")) as receiver:
        async with oauth2_endpoint(issuer.url()) as endpoint:
            (result,) = await endpoint.send(receiver)
    assert (result.status_code, result.snippet) == (401, b"Bearer ***")
    assert bearers(receiver) == ["access-token-1", "access-token-2"]


async def test_credentials_move_to_the_body_if_basic_is_rejected():
    with ScriptedServer(issuing(in_body=True, expires_in=0)) as issuer, ScriptedServer(rejecting()) as receiver:
        async with oauth2_endpoint(issuer.url()) as endpoint:
            for _ in range(2):
                assert (await endpoint.send(receiver))[0].status_code == 200
    assert [each.values("authorization") for each in issuer.requests] == [[BASIC], [], []]


async def test_token_longer_than_a_snippet_is_sent_whole_and_redacted():
    with ScriptedServer(issuing(padding="x" * 6000)) as issuer, ScriptedServer(rejecting()) as receiver:
        async with oauth2_endpoint(issuer.url()) as endpoint:
            (result,) = await endpoint.send(receiver)
    assert (bearers(receiver), result.snippet) == (["access-token-1" + "x" * 6000], b"Bearer ***")


@pytest.mark.parametrize(
    ("script", "host", "seconds", "error"),
    [
        (issuing(), "127.0.0.1", 30.0, ErrorClass.OAUTH2_FAILED),
        (responding(OK), "127.0.0.1", 30.0, ErrorClass.OAUTH2_FAILED),
        (Peer.wait_for_close, "127.0.0.1", 0.2, ErrorClass.TOTAL_TIMEOUT),
        (issuing(), "127.0.0.2", 30.0, ErrorClass.REFUSED_ADDRESS),
    ],
    ids=["wrong secret", "no token", "no response", "forbidden address"],
)
async def test_nothing_is_sent_or_kept_without_a_token(script, host, seconds, error):
    with ScriptedServer(script, host=host) as issuer, ScriptedServer(rejecting()) as receiver:
        async with oauth2_endpoint(issuer.url(), secret="wrong-secret") as endpoint:
            (result,) = await endpoint.send(receiver, seconds=seconds)
    assert (result.status_code, result.error_class, result.snippet, receiver.connections) == (None, error, b"", 0)
    assert "wrong-secret" not in result.detail


async def test_token_request_counts_toward_the_attempts_timeout():
    """The token server uses up the attempt's time by moving the clock, and the receiver never responds."""

    def slow(peer):
        peer.read_request()
        endpoint.skipped[0] = 999.9
        peer.respond(200, b'{"access_token": "access-token-1"}')

    with ScriptedServer(slow) as issuer, ScriptedServer(Peer.wait_for_close) as receiver:
        async with oauth2_endpoint(issuer.url()) as endpoint:
            (result,) = await endpoint.send(receiver, seconds=1000.0)
    assert result.error_class is ErrorClass.TOTAL_TIMEOUT
    assert result.phases.total_ms > 999_900


async def test_shutdown_during_a_token_request_uses_no_attempt():
    with ScriptedServer(Peer.wait_for_close) as issuer:
        async with oauth2_endpoint(issuer.url()) as endpoint:
            sending = asyncio.create_task(endpoint.send(issuer, 2))
            await issuer.wait_until_async(lambda: issuer.connections == 1)
            await endpoint.close(0.0)
            assert [each.error_class for each in await sending] == [ErrorClass.LOCAL] * 2


async def test_token_request_presents_the_client_certificate_and_trusts_the_default_cas():
    public, private = CertificateAuthority(), CertificateAuthority()
    identity = public.issue("client")
    tls = TlsOptions(private.identity.certificate_pem, identity.certificate_pem, Secret(identity.key_pem))
    limits = replace(LONG_TIMEOUTS, private_cas=public.identity.certificate_pem)
    with (
        ScriptedServer(issuing(), tls=public.server_context(ssl.CERT_REQUIRED)) as issuer,
        ScriptedServer(rejecting()) as receiver,
    ):
        async with oauth2_endpoint(issuer.url(), tls=tls, limits=limits) as endpoint:
            assert (await endpoint.send(receiver))[0].status_code == 200
