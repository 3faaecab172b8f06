"""An organization sends webhooks to three customers with one ingest key, through the public API only."""

import json
from datetime import UTC, datetime, timedelta

from tests.support.installation import api, eventually

DEADLINE = 60.0


async def test_organization_serves_three_customers(installation, receiver):
    gateway = installation.gateway()
    assert installation.dispatcher().started
    with api(gateway) as client:

        def call(method, path, body=None, customer=None):
            headers = {} if customer is None else {"relay-tenant": customer}
            return client.request(method, f"/v1/{path}", json=body, headers=headers).raise_for_status().json()

        def new_key(scope, **fields):
            return "Bearer " + call("POST", "keys", {"name": scope, "scopes": [scope], **fields})["secret"]

        def send(customer, amount):
            headers = {"authorization": producer, "relay-tenant": customer, "relay-subject": f"payer-{amount}"}
            response = client.post("/v1/events", json={"type": "invoice.paid", "amount": amount}, headers=headers)
            return response.raise_for_status().json()["receipt_id"]

        async def received(count, path):
            return [json.loads(each.body) for each in await receiver.wait_for_async(count, DEADLINE, path)]

        client.headers["authorization"] = new_key("operator")
        call("POST", "tenants", {"id": "acct_acme", "name": "Acme", "kind": "organization"})
        client.headers["authorization"] = new_key("admin", tenant="acct_acme")
        producer = new_key("ingest")
        customers = {uid: call("POST", "tenants", {"name": uid, "uid": uid})["id"] for uid in ("ada", "bob", "cy")}
        call("POST", "endpoints", {"url": receiver.url("/ok/acme"), "event_types": ["relay.endpoint.disabled"]})

        # Ada filters her events.
        large = {"data": {"amount": {"$gte": 100}}}
        call("POST", "endpoints", {"url": receiver.url("/ok/ada"), "filter": large}, "ada")
        small = send("ada", 99)
        send("ada", 100)
        assert [each["amount"] for each in await received(1, "/ok/ada")] == [100]
        assert call("GET", f"receipts/{small}", customer="ada")["outcome"] == "no_subscribers"

        # Bob's endpoint is dead. Relay disables it and tells the organization.
        dead = call("POST", "endpoints", {"url": receiver.url("/status/503"), "disable_after_seconds": 1}, "bob")
        send("bob", 1)
        (report,) = await received(1, "/ok/acme")
        assert (report["tenant"], report["endpoint_id"]) == (customers["bob"], dead["id"])

        async def dead_letters():
            return call("GET", "dead-letters?tenant=*&reason=endpoint_disabled")["data"]

        await eventually(dead_letters, DEADLINE, "the backlog is dead-lettered")
        assert [(each["tenant"], each["reason"]) for each in await dead_letters()] == [
            (customers["bob"], "endpoint_disabled")
        ]

        # Cy erases one payer, and then adds an endpoint that gets the rest of the past week's events.
        erased, *_ = [send("cy", amount) for amount in (1, 2, 3)]
        assert call("POST", "erasures", {"subject": "payer-1"}, "cy")["total"] == 1
        assert client.get(f"/v1/receipts/{erased}/payload", headers={"relay-tenant": "cy"}).status_code == 410
        late = call("POST", "endpoints", {"url": receiver.url("/ok/cy")}, "cy")
        since = (datetime.now(UTC) - timedelta(days=7)).isoformat()
        replay = call("POST", f"endpoints/{late['id']}/replays", {"since": since, "mode": "missing"}, "cy")
        assert sorted(each["amount"] for each in await received(2, "/ok/cy")) == [2, 3]
        replay = call("GET", f"replays/{replay['id']}", customer="cy")
        assert (replay["status"], replay["count"]) == ("done", 2)
    assert installation.run("admin", "verify").returncode == 0
