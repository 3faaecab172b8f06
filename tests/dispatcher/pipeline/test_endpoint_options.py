"""An endpoint's stored options shape its requests and the outcome of its attempts."""

import ssl

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.domain.endpoints.config import HttpMethod, OAuth2Options, RetryOn, TlsOptions
from relay.domain.telemetry.events import AttemptsRecorded, DeadLettered
from relay.transports.interface import Platforms
from tests.net.certificate_authority import CertificateAuthority
from tests.support.servers.scripted_server import OK, ScriptedServer, responding

LONG_RETRY = {"base_seconds": 600.0, "max_seconds": 600.0}


async def first_attempts(harness, url, *configs):
    """Return the delivery and its first attempt for one endpoint per configuration."""
    endpoints = [await harness.endpoint(url, retry=LONG_RETRY, **config) for config in configs]
    async with harness.dispatching():
        receipts = [await harness.event(each) for each in endpoints]
        await harness.until(
            lambda: sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded)) == len(configs)
        )
    deliveries = [await harness.delivery(each) for each in receipts]
    return [(each, (await harness.receipts.attempts(each))[0]) for each in deliveries]


async def test_status_rules_decide_the_outcome_of_a_redirect(harness):
    redirect = responding(b"HTTP/1.1 302 Found\r\nLocation: /new?key=abc\r\nContent-Length: 0\r\n\r\n")
    with ScriptedServer(redirect) as server:
        found = await first_attempts(harness, server.url(), {}, {"retry_on": RetryOn.ANY}, {"success_statuses": (302,)})
    assert [each.status for each, _ in found] == [DeliveryStatus.DEAD, DeliveryStatus.PENDING, DeliveryStatus.DELIVERED]
    assert [attempt.reason.split()[-1] for _, attempt in found[:2]] == ["/new?key=***"] * 2


async def statuses_after_one_attempt(harness, receipts, **options):
    def count_attempts():
        return sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded))

    async with harness.dispatching(**options):
        await harness.until(lambda: count_attempts() >= len(receipts))
    return [(await harness.delivery(receipt)).status for receipt in receipts]


def rejecting(status):
    return ScriptedServer(responding(b"HTTP/1.1 %d No\r\nContent-Length: 0\r\n\r\n" % status))


@pytest.mark.parametrize("status", [302, 404])
async def test_rejected_notice_is_retried_but_the_endpoints_other_events_are_not(harness, status):
    with rejecting(status) as server:
        endpoint = await harness.endpoint(server.url(), retry=LONG_RETRY)
        imitation = await harness.notice(endpoint, source="anonymous")
        receipts = [await harness.notice(endpoint), await harness.event(endpoint), imitation]
        statuses = await statuses_after_one_attempt(harness, receipts)
    assert statuses == [DeliveryStatus.PENDING, DeliveryStatus.DEAD, DeliveryStatus.DEAD]


async def test_notice_is_retried_after_a_410_only_if_its_endpoint_asks(harness):
    with rejecting(410) as server:
        plain = await harness.endpoint(server.url(), retry=LONG_RETRY)
        persistent = await harness.endpoint(server.url(), retry=LONG_RETRY, retry_on=RetryOn.ALL)
        receipts = [await harness.notice(plain), await harness.notice(persistent)]
        assert await statuses_after_one_attempt(harness, receipts) == [DeliveryStatus.DEAD, DeliveryStatus.PENDING]


async def test_notice_that_a_chat_rejects_is_not_retried(harness):
    with rejecting(400) as server:
        receipt = await harness.notice(await harness.chat("slack://T1/B1", secret="TOKEN", retry=LONG_RETRY))
        statuses = await statuses_after_one_attempt(harness, [receipt], platforms=Platforms(slack=server.url()))
    assert (statuses, len(server.requests)) == ([DeliveryStatus.DEAD], 1)


async def test_delivery_from_outside_the_source_is_dead_lettered_unsent(harness):
    with ScriptedServer(responding(OK)) as server:
        receipt = await harness.event(await harness.endpoint(server.url(), source="live"))
        async with harness.dispatching():
            await harness.until(lambda: harness.emitted(DeadLettered))
    assert ((await harness.delivery(receipt)).status, server.requests) == (DeliveryStatus.DEAD, [])


async def test_method_and_headers_replace_the_defaults(harness):
    headers = {"user-agent": "Acme/2", "CONTENT-TYPE": "application/vnd.acme+json"}
    with ScriptedServer(responding(OK)) as server:
        await first_attempts(harness, server.url(), {"method": HttpMethod.PUT, "headers": headers})
    (request,) = server.requests
    assert request.line.startswith("PUT ")
    assert [request.values(name) for name in headers] == [[value] for value in headers.values()]


async def test_second_401_over_mtls_follows_retry_on_and_stores_no_token(harness):
    def issuing(peer):
        while peer.read_request() is not None:
            peer.respond(200, b'{"access_token": "planted-token"}')

    def rejecting(peer):
        while (request := peer.read_request()) is not None:
            peer.respond(401, f"{request.values('authorization')[0]} planted-secret".encode())

    ca = CertificateAuthority()
    client = ca.issue("client")
    with (
        ScriptedServer(issuing) as issuer,
        ScriptedServer(rejecting, tls=ca.server_context(ssl.CERT_REQUIRED)) as server,
    ):
        config = {
            "tls": TlsOptions(ca.identity.certificate_pem, client.certificate_pem, Secret(client.key_pem)),
            "oauth2": OAuth2Options(issuer.url(), "relay", Secret("planted-secret")),
        }
        found = await first_attempts(harness, server.url(), config, {**config, "retry_on": RetryOn.ANY})
    assert [(each.status, each.attempts) for each, _ in found] == [
        (DeliveryStatus.DEAD, 1),
        (DeliveryStatus.PENDING, 1),
    ]
    assert (len(issuer.requests), len(server.requests)) == (4, 4)
    assert [attempt.snippet for _, attempt in found] == ["Bearer *** ***"] * 2
    assert "planted" not in repr((found, harness.emitted(AttemptsRecorded)))
