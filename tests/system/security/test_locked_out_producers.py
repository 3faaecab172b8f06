"""A real gateway and dispatcher report the producers that cannot publish over mTLS, or soon will not."""

from datetime import timedelta

import httpx
import pytest

from relay.portability.tls import client_context
from tests.support.certificates import ClientCA, issue
from tests.support.credentials import signature_headers
from tests.support.installation import NO_CA_CONTEXT, eventually

DEADLINE = 120
BODY = b'{"type": "invoice.paid"}'


def read_chat(receiver):
    return httpx.get(receiver.url("/slack/B1"), trust_env=False, verify=NO_CA_CONTEXT, timeout=DEADLINE).json()["data"]


async def test_notices_reach_a_chat_and_failed_handshakes_are_counted(installation, receiver):
    server, clients = issue(installation.directory, "localhost", "127.0.0.1"), ClientCA(installation.directory)
    key = installation.create_key()
    installation.environment["RELAY_SLACK_URL"] = receiver.url("")
    tls = {"tls_cert": str(server.certificate), "tls_key": str(server.key), "tls_client_ca": str(clients.path)}
    gateway = installation.gateway(**tls, workers="1")
    installation.dispatcher()

    def request(method, path, context=None, **options):
        context = context or client_context(cafile=server.ca_file)
        return httpx.request(method, gateway.url + path, verify=context, trust_env=False, timeout=DEADLINE, **options)

    def manage(method, path, **body):
        headers = {"Authorization": f"Bearer {key}"}
        return request(method, path, headers=headers, json=body or None).raise_for_status().json()

    def publish(days_left, secret):
        certificate = clients.issue("billing.example.com", begins=timedelta(days=-90), ends=timedelta(days=days_left))
        headers = [("Content-Type", "application/json"), *signature_headers("billing", secret, BODY)]
        return request("POST", "/v1/events", certificate.context(server.ca_file), headers=headers, content=BODY)

    async def wait_for_messages(count):
        async def has_arrived():
            chat = read_chat(receiver)
            return len(chat) >= count and chat

        return await eventually(has_arrived, DEADLINE, f"{count} messages have arrived")

    manage("PATCH", "/v1/tenants/acct_default", notify_after_seconds=1)
    manage(
        "POST", "/v1/endpoints", url="slack://T1/B1", transport="slack", secret="a" * 24, event_types=["relay.notice"]
    )
    manage("POST", "/v1/endpoints", url=receiver.url("/ok"), event_types=["invoice.*"])
    source = manage(
        "POST", "/v1/sources", name="billing", auth=["mtls", "hmac"], certificate_subject="billing.example.com"
    )

    assert publish(3, source["secret"]).status_code == 202
    assert [publish(90, "an old secret").status_code for _ in range(5)] == [401] * 5
    assert ["billing" in message["text"] for message in await wait_for_messages(2)] == [True, True]

    for _ in range(6):
        with pytest.raises(httpx.TransportError):
            publish(-1, source["secret"])

    async def is_counted():
        page = request("GET", "/metrics", headers={"Authorization": f"Bearer {key}"}).text
        return 'gateway_rejects_total{reason="certificate"} 6' in page

    await eventually(is_counted, DEADLINE, "the handshakes are counted")
    assert 1 <= gateway.log.read_text().count("client_certificate_rejected") < 6

    # A day later, the source no longer needs a certificate, and nothing has failed since.
    manage("PATCH", f"/v1/sources/{source['id']}", auth=["hmac"])
    await installation.fetch("update producer_errors set last_at = now() - interval '27 hours'")
    await wait_for_messages(4)
    kinds = "select convert_from(payload, 'UTF8')::jsonb ->> 'kind' from journal where type = 'relay.notice'"
    sent = [row[0] for row in await installation.fetch(f"{kinds} order by number")]
    assert sent == ["producer_failing"] * 2 + ["producer_recovered"] * 2
