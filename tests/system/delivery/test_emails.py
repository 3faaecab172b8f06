"""Two real dispatchers send each notification email once, over STARTTLS."""

from tests.net.certificate_authority import CertificateAuthority
from tests.support.installation import add_endpoint, api, eventually, metrics, post
from tests.support.mail import LOGIN, SENDER, Inbox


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
        for count, path in enumerate(("/status/404", "/status/410", "/ok"), 1):
            client.patch(endpoint, json={"url": receiver.url(f"{path}?token=hunter2")}).raise_for_status()
            client.post(f"{endpoint}/resume").raise_for_status()
            post(gateway, b'{"type": "invoice.paid", "card": "hunter2"}').raise_for_status()
            await sent(count)
        assert [each.stop() for each in dispatchers] == [0, 0]

    for message, kind in zip(inbox.messages, ("failing", "disabled", "recovered"), strict=True):
        assert kind in message["Subject"]
        assert message["From"] == f"Acme <{SENDER}>"
        assert "hunter2" not in message.get_content()
    assert not any("hunter2" in each.log.read_text() for each in dispatchers)
