"""Two real dispatchers tell a Slack channel about an outage once, also when they are killed."""

import httpx
import pytest

from tests.support.installation import NO_CA_CONTEXT, add_endpoint, api, eventually
from tests.support.servers.mail import AGE_WIDESPREAD_FAILURES

DEADLINE = 120
ONE_ATTEMPT = {"retry": {"max_attempts": 1}}


class Channel:
    """A Slack channel that subscribes to notices, and the processes that serve it."""

    def __init__(self, installation, receiver):
        installation.environment["RELAY_SLACK_URL"] = receiver.url("")
        self.installation, self.receiver = installation, receiver
        self.gateway, self.dispatchers = installation.gateway(), [installation.dispatcher() for _ in range(2)]
        add_endpoint(self.gateway, "slack://T1/B1", transport="slack", secret="a" * 24, event_types=["relay.notice"])

    def messages(self):
        return httpx.get(self.receiver.url("/slack/B1"), trust_env=False, verify=NO_CA_CONTEXT).json()["data"]

    async def wait_for(self, count, between=None):
        """Wait until this many notices are delivered and recorded, so that a kill cannot repeat a request."""

        async def check():
            if between is not None:
                await between()
            closed = "select count(*) from receipts where type = 'relay.notice' and closed_at is not null"
            return await self.installation.value(closed) >= count

        await eventually(check, DEADLINE, f"{count} notices")

    def kill_and_restart(self):
        for dispatcher in self.dispatchers:
            dispatcher.kill()
            dispatcher.start()

    async def finish(self):
        """Stop the dispatchers, and return the kinds of all notices."""
        assert [each.stop() for each in self.dispatchers] == [0, 0]
        kinds = "select convert_from(payload, 'UTF8')::jsonb ->> 'kind' from journal where type = 'relay.notice'"
        return [row[0] for row in await self.installation.fetch(f"{kinds} order by number")]

    async def wait_for_deliveries(self, status, count):
        async def check():
            counted = "select count(*) from deliveries d join receipts r on r.id = d.receipt_id"
            return (
                await self.installation.value(f"{counted} where r.type = 'invoice.paid' and d.status = $1", status)
                == count
            )

        await eventually(check, DEADLINE, f"{count} deliveries are {status}")

    def run_command(self, message):
        (command,) = (line.split() for line in message["text"].splitlines() if line.lstrip().startswith("relay "))
        result = self.installation.run(*command[1:])
        assert result.returncode == 0, result.stderr


async def test_a_thousand_failures_give_one_message_and_the_recovery_another(installation, receiver):
    channel = Channel(installation, receiver)
    installation.environment["RELAY_URL"] = channel.gateway.url
    ledger = add_endpoint(channel.gateway, receiver.url("/status/400"), event_types=["invoice.*"], **ONE_ATTEMPT)
    with api(channel.gateway) as client:
        client.patch("/v1/tenants/acct_default", json={"notify_after_seconds": 1}).raise_for_status()
        events = [{"type": "invoice.paid", "payload": number} for number in range(1000)]
        client.post("/v1/events/batch", json=events).raise_for_status()
        await channel.wait_for_deliveries("dead", 1000)
        await channel.wait_for(1)
        channel.kill_and_restart()
        client.patch(f"/v1/endpoints/{ledger['id']}", json={"url": receiver.url("/ok")}).raise_for_status()
        channel.run_command(channel.messages()[0])
        await channel.wait_for(2)
        await channel.wait_for_deliveries("delivered", 1000)

    assert await channel.finish() == ["endpoint_failing", "endpoint_recovered"]
    assert [(f"{channel.gateway.url}/console/" in each["text"], each["pings"]) for each in channel.messages()] == [
        (True, [])
    ] * 2


@pytest.mark.slow
async def test_an_outage_of_500_customers_gives_one_message_and_its_end_another(installation, receiver):
    channel = Channel(installation, receiver)

    async def pass_time():
        await installation.fetch(AGE_WIDESPREAD_FAILURES, 0.2)

    with api(channel.gateway) as client:
        client.patch("/v1/tenants/acct_default", json={"kind": "organization"}).raise_for_status()
        key = client.post("/v1/keys", json={"name": "on-call", "scopes": ["admin", "read", "ingest"]}).json()["secret"]
        client.headers["Authorization"] = f"Bearer {key}"
        installation.environment |= {"RELAY_URL": channel.gateway.url, "RELAY_API_KEY": key}
        paths = {}
        for uid in (f"customer-{number}" for number in range(500)):
            client.put(f"/v1/tenants/{uid}", json={}).raise_for_status()
            new = {"url": receiver.url("/status/503"), **ONE_ATTEMPT}
            paths[uid] = client.post("/v1/endpoints", json=new, headers={"Relay-Tenant": uid}).json()["id"]
            client.post("/v1/events", json={"type": "invoice.paid"}, headers={"Relay-Tenant": uid}).raise_for_status()
        await channel.wait_for(1, pass_time)
        channel.kill_and_restart()
        for uid, endpoint in paths.items():
            change = {"url": receiver.url("/ok")}
            client.patch(f"/v1/endpoints/{endpoint}", json=change, headers={"Relay-Tenant": uid}).raise_for_status()
        channel.run_command(channel.messages()[0])
        await channel.wait_for_deliveries("delivered", 500)
        await channel.wait_for(2, pass_time)

    assert await channel.finish() == ["widespread_failure", "widespread_failure_ended"]
    assert len(channel.messages()) == 2
