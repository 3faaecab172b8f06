"""Two real dispatchers send each notification email once, over STARTTLS."""

import pytest

from tests.net.certificate_authority import CertificateAuthority
from tests.support.installation import add_endpoint, api, eventually, metrics, post
from tests.support.servers.mail import AGE_WIDESPREAD_FAILURES, LOGIN, SENDER, Inbox
from tests.support.servers.receiver import Receiver


async def test_two_dispatchers_send_each_email_once(installation, receiver, tmp_path):
    authority, inbox = CertificateAuthority(), Inbox()
    settings = {"smtp_url": inbox.url(LOGIN), "email_from": SENDER, "ca_file": str(authority.bundle(tmp_path))}
    gateway, dispatchers = installation.gateway(), [installation.dispatcher(**settings) for _ in range(2)]
    endpoint = f"/v1/endpoints/{add_endpoint(gateway, receiver.url('/ok'))['id']}"

    async def sent(count):
        async def check():
            return sum(metrics(each)["relay_emails_sent_total"] for each in dispatchers) >= count

        await eventually(check, 120, f"{count} emails")

    server = inbox.serving(tls_context=authority.server_context(), require_starttls=True, auth_required=True)
    with server, api(gateway) as client:
        (tenant,) = client.get("/v1/tenants").json()["data"]
        fields = {"name": "Acme", "notification_emails": ["ops@example.org"], "notify_after_seconds": 1}
        client.patch(f"/v1/tenants/{tenant['id']}", json=fields).raise_for_status()
        for count, path in enumerate(("/status/503", "/status/410", "/ok"), 1):
            client.patch(endpoint, json={"url": receiver.url(f"{path}?token=hunter2")}).raise_for_status()
            client.post(f"{endpoint}/resume").raise_for_status()
            post(gateway, b'{"type": "invoice.paid", "card": "hunter2"}').raise_for_status()
            await sent(count)
        assert [each.stop() for each in dispatchers] == [0, 0]

    for message, kind in zip(inbox.messages, ("failing", "disabled", "recovered"), strict=True):
        assert kind in message["Subject"]
        assert message["From"] == f"Acme <{SENDER}>"
        assert f"{gateway.url}/console/endpoints/" in message.get_content()
        assert "hunter2" not in message.get_content()
    assert not any("hunter2" in each.log.read_text() for each in dispatchers)


@pytest.mark.slow
async def test_outage_sends_two_emails_across_a_restart(installation, tmp_path):
    """The dispatchers start without the CA file that every customer needs, and restart with it."""
    inbox, uids = Inbox(), ("ada", "bob", "cyd")
    settings = {"smtp_url": inbox.url(), "email_from": SENDER}
    gateway, dispatchers = installation.gateway(), [installation.dispatcher(**settings) for _ in range(2)]

    async def pass_time_until(emails):
        async def check():
            # If ten minutes passed between the dispatchers' checks, they would forget the failure as a brief one.
            await installation.fetch(AGE_WIDESPREAD_FAILURES, 0.2)
            return len(inbox.messages) >= emails

        await eventually(check, 120, f"{emails} emails")

    with inbox.serving(), Receiver(tls=True) as receiver, api(gateway) as client:
        (tenant,) = client.get("/v1/tenants").json()["data"]
        fields = {"kind": "organization", "notification_emails": ["ops@example.org"]}
        client.patch(f"/v1/tenants/{tenant['id']}", json=fields).raise_for_status()
        key = client.post("/v1/keys", json={"name": "on-call", "scopes": ["admin", "read", "ingest"]}).json()["secret"]
        client.headers["Authorization"] = f"Bearer {key}"
        for uid in uids:
            client.put(f"/v1/tenants/{uid}", json={"notification_emails": [f"{uid}@example.org"]}).raise_for_status()
            for path, body in (("endpoints", {"url": receiver.url()}), ("events", {"type": "invoice.paid"})):
                client.post(f"/v1/{path}", json=body, headers={"Relay-Tenant": uid}).raise_for_status()
        await pass_time_until(1)
        text = inbox.messages[0].get_content()
        assert all(fact in text for fact in ("3 of 3", "tls_certificate", "CA file"))

        assert [each.stop() for each in dispatchers] == [0, 0]
        for dispatcher in dispatchers:
            dispatcher.configure(ca_file=str(receiver.ca_file))
            dispatcher.start()
        installation.environment |= {"RELAY_URL": gateway.url, "RELAY_API_KEY": key}
        (command,) = (line.split() for line in text.splitlines() if line.startswith("  relay "))
        assert installation.run(*command[1:]).returncode == 0
        await receiver.wait_for_async(len(uids), 120)
        await pass_time_until(2)
        assert [each.stop() for each in dispatchers] == [0, 0]

    sent = [(each["To"], each["Subject"].split()[-1]) for each in inbox.messages]
    assert sent == [("ops@example.org", "started"), ("ops@example.org", "ended")]
