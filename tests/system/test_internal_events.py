"""One invoice goes from billing-api to three services, and its receipt proves that. Nobody else can forge the proof.

The gateway has TLS, the producer has a client certificate and an HMAC secret, and the journal has a quorum of two.
"""

import hashlib
import json
import re
from contextlib import ExitStack
from dataclasses import dataclass
from itertools import product

import httpx

from relay.domain.auth.credentials import Scope
from relay.domain.delivery.lifecycle import DeliveryState
from relay.portability.tls import client_context
from tests.support.certificates import ClientCA, issue
from tests.support.credentials import signature_headers
from tests.support.installation import eventually

DEADLINE = 60.0
HOLD_SECONDS = 300
"""How long the unanswered requests and the pulled leases last. The test fails if one of them expires."""

CONSUMERS = ("ledger-writer", "analytics-sink", "email-receipts")
INVOICE = b'{"invoice": "in_5521", "amount": 48000, "currency": "EUR"}'
SCHEMA = {"type": "object", "required": ["invoice", "amount", "currency"]}
IN_AN_HOUR = {"base_seconds": 3600, "max_seconds": 3600, "window_seconds": 86_400}


@dataclass(frozen=True)
class Case:
    """A delivery's state, the endpoint options that lead to it, and the results of two acks that are not manual."""

    state: str
    path: str
    options: dict
    by_admin: str
    by_own_key: str


ONE_ATTEMPT = {"retry": {"max_attempts": 1}}
CASES = {
    "paused": Case("pending", "/ok", {}, "not_attempted", "not_attempted"),
    "scheduled": Case("scheduled", "/ok", {"delay_seconds": 3600}, "not_attempted", "not_attempted"),
    "in-flight": Case("pending", "/hang", {"timeout_seconds": HOLD_SECONDS}, "api", "consumer"),
    "awaiting-ack": Case("pending", "/ok", {}, "api", "consumer"),
    "retrying": Case("retrying", "/always500", {"retry": IN_AN_HOUR}, "api", "consumer"),
    "by-response": Case("retrying", "/always500", {"retry": IN_AN_HOUR, "ack": "response"}, "not_explicit", "consumer"),
    "dead": Case("dead", "/always500", ONE_ATTEMPT, "api", "consumer"),
    "discarded": Case("discarded", "/always500", ONE_ATTEMPT, "api", "consumer"),
    "leased": Case("pending", "", {"transport": "pull", "ack": "response"}, "not_explicit", "consumer"),
    "delivered": Case("delivered", "/ok", {"ack": "response"}, "response", "response"),
    "canceled": Case("canceled", "/ok", {"delay_seconds": 3600}, "unchanged", "unchanged"),
    "replaced": Case("replaced", "/ok", {"ordering": "key", "latest_only": True}, "unchanged", "unchanged"),
}


class Company:
    """A running Relay, its admin, and the producer billing-api."""

    def __init__(self, installation, receiver, stack):
        self.receiver, self._stack = receiver, stack
        server = issue(installation.directory, "127.0.0.1")
        authority = ClientCA(installation.directory)
        created = installation.run("keys", "create", "ops", "--local", "--scope", "operator", "--json")
        tls = {"tls_cert": str(server.certificate), "tls_key": str(server.key), "tls_client_ca": str(authority.path)}
        installation.environment |= {"RELAY_LEASE_SECS": "600", "RELAY_JOURNAL_TIMEOUT_MS": "20000"}
        gateway = installation.gateway(**tls)
        installation.dispatcher()
        self._url = gateway.url
        self._tls = client_context(cafile=str(server.ca_file))
        self.admin = self.client(json.loads(created.stdout)["secret"])
        source = {"auth": ["mtls", "hmac"], "certificate_subject": "billing.example.com", "event_types": ["invoice.*"]}
        secret = self.call("POST", "/v1/sources", name="billing-api", **source)["secret"]

        def sign(request):
            request.headers.update(dict(signature_headers("billing-api", secret, request.content)))
            return request

        self.producer = self.client(tls=authority.issue("billing.example.com").context(server.ca_file), auth=sign)
        self.call("PUT", "/v1/schemas/invoice.paid/v3", **SCHEMA)

    def client(self, key=None, *, tls=None, auth=None):
        headers = {} if key is None else {"authorization": f"Bearer {key}"}
        options = {"headers": headers, "auth": auth, "verify": tls or self._tls, "timeout": DEADLINE}
        return self._stack.enter_context(httpx.Client(base_url=self._url, trust_env=False, **options))

    def call(self, method, path, /, **body):
        response = self.admin.request(method, path, json=body or None)
        assert response.is_success, response.text
        return response.json() if response.content else None

    def key(self, name, scope, **fields):
        return self.call("POST", "/v1/keys", name=name, scopes=[scope], **fields)

    def add_consumer(self, name, path, **options):
        """Create an endpoint, and return its ID and a client with its own key."""
        url = {"url": self.receiver.url(f"{path}/{name}")} if path else {}
        endpoint = self.call("POST", "/v1/endpoints", name=name, **url, **{"ack": "explicit", **options})["id"]
        return endpoint, self.client(self.key(name, "consume", endpoint=endpoint)["secret"])

    def publish(self, event_id, event_type="invoice.paid", body=INVOICE):
        headers = {"Content-Type": "application/json", "Idempotency-Key": event_id, "Relay-Event-Type": event_type}
        return self.producer.post("/v1/events", content=body, headers=headers | {"Relay-Ordering-Key": "in_5521"})

    def receipt(self, receipt_id):
        return self.call("GET", f"/v1/receipts/{receipt_id}")

    def deliveries(self, receipt_id):
        return {delivery["consumer"]: delivery for delivery in self.receipt(receipt_id)["deliveries"]}


async def test_receipt_claims_no_more_than_happened(cluster_installation, receiver):
    with ExitStack() as stack:
        company = Company(cluster_installation, receiver, stack)
        await follow_the_invoice(company)
        endpoints, own_clients = {}, {}
        for name, case in CASES.items():
            options = {"event_types": ["invoice.voided"], **case.options}
            endpoints[name], own_clients[name] = company.add_consumer(name, case.path, **options)
        receipts, leases = await reach_every_state(company, endpoints)
        try_other_credentials(company, receipts[0], endpoints, own_clients, leases)
        try_own_key_and_admin(company, receipts, own_clients)


async def follow_the_invoice(company):
    options = {"event_types": ["invoice.paid"], "send_envelope": True}
    clients = {name: company.add_consumer(name, "/ok", **options)[1] for name in CONSUMERS}
    assert company.publish("evt_invalid", body=b"{}").status_code == 422
    assert company.publish("evt_foreign", "shipment.sent", b"{ }").json()["code"] == "type_forbidden"

    accepted = company.publish("evt_7Q2M9KXD")
    assert accepted.status_code == 202, accepted.text
    receipt_id = accepted.json()["receipt_id"]
    for name, client in clients.items():
        assert company.receipt(receipt_id)["state"] == "open"
        (request,) = await company.receiver.wait_for_async(1, DEADLINE, f"/ok/{name}")
        assert request.body == INVOICE
        headers = {name.lower(): value for name, value in request.headers}
        origin = headers["relay-event-source"], headers["relay-event-schema"]
        assert origin == ("billing-api", "invoice.paid/v3")
        path = f"/v1/receipts/{headers['relay-receipt-id']}/acks"
        client.post(path, json={"delivery_id": headers["relay-delivery-id"]}).raise_for_status()

    receipt = company.receipt(receipt_id)
    assert (receipt["outcome"], receipt["source"], receipt["schema"]) == ("delivered", "billing-api", "invoice.paid/v3")
    assert receipt["payload_sha256"] == hashlib.sha256(INVOICE).hexdigest()
    acks = [
        (each["consumer"], each["acked_via"], each["acked_by"]) for each in receipt["timeline"] if each["acked_via"]
    ]
    assert acks == [(name, "consumer", f"key:{name}") for name in CONSUMERS]


async def reach_every_state(company, endpoints):
    """Return two receipts that each have a delivery in every case's state, and the leases of their pulled ones."""
    for name in ("paused", "replaced"):
        company.call("POST", f"/v1/endpoints/{endpoints[name]}/pause")
    # The last event only replaces the others.
    *receipts, _ = [
        company.publish(f"evt_{number}", "invoice.voided", b'{"n": %d}' % number).json()["receipt_id"]
        for number in range(3)
    ]
    company.call("POST", f"/v1/endpoints/{endpoints['replaced']}/resume")
    receive = f"/v1/endpoints/{endpoints['leased']}/receive"
    pulled = company.call("POST", receive, max=2, visibility_seconds=HOLD_SECONDS)["data"]
    await company.receiver.wait_for_async(3, DEADLINE, "/hang/in-flight")
    for receipt in receipts:
        company.call("POST", f"/v1/deliveries/{company.deliveries(receipt)['canceled']['id']}/cancel")

        async def has_settled(receipt=receipt):
            deliveries = company.deliveries(receipt)
            if deliveries["discarded"]["state"] == "dead":
                company.call("POST", "/v1/dead-letters/discard", receipt_id=receipt, consumer="discarded")
            has_states = all(deliveries[name]["state"] == case.state for name, case in CASES.items())
            return has_states and deliveries["awaiting-ack"]["waiting_for"] == "ack"

        await eventually(has_settled, DEADLINE, "each delivery is in its case's state")
    assert {case.state for case in CASES.values()} == set(DeliveryState)
    return receipts, {each["delivery_id"]: each["lease"] for each in pulled}


def other_clients(company):
    """Return a client for each credential that belongs to no endpoint, and is not an admin's of this tenant."""
    clients = {"no credential": company.client(), "the producer": company.producer}
    for scope in set(Scope) - {Scope.ADMIN, Scope.OPERATOR, Scope.CONSUME, Scope.PORTAL}:
        clients[scope] = company.client(company.key(scope, scope)["secret"])
    organization = company.call("POST", "/v1/tenants", name="Shipping", kind="organization")["id"]
    for scope in (Scope.ADMIN, Scope.PORTAL):
        clients[f"another tenant's {scope}"] = company.client(company.key(scope, scope, tenant=organization)["secret"])
    return clients


def open_console(client):
    """Sign in with the client's key, if the console admits it. Return the form token, or a wrong one."""

    def form_token(path):
        found = re.search(r'name="csrf" value="([^"]+)"', client.get(path, follow_redirects=True).text)
        return found[1] if found else "none"

    key = client.headers.get("authorization", "").removeprefix("Bearer ")
    client.post("/console/sign-in", data={"csrf": form_token("/console/sign-in"), "key": key})
    return form_token("/console/")


def try_other_credentials(company, receipt, endpoints, own_clients, leases):
    before = company.receipt(receipt)
    deliveries = company.deliveries(receipt)
    others = other_clients(company) | {"another consumer": company.add_consumer("neighbor", "/ok")[1]}
    tokens = {label: open_console(client) for label, client in others.items()}
    revoked = company.key("revoked", "consume", endpoint=endpoints["awaiting-ack"])
    company.call("DELETE", f"/v1/keys/{revoked['id']}")
    others["a revoked key"], tokens["a revoked key"] = company.client(revoked["secret"]), "none"
    acks = f"/v1/receipts/{receipt}/acks"

    for (label, client), (name, delivery) in product(others.items(), deliveries.items()):
        lease = leases.get(delivery["id"], f"lse_{delivery['id'].replace('-', '')}{'0' * 32}")
        responses = [
            client.post(acks, json={"delivery_id": delivery["id"]}),
            client.post(acks, json={"consumer": name}),
            client.post(acks, json={"consumer": name, "manual": True}),
            client.post(f"/v1/endpoints/{endpoints[name]}/ack", json={"leases": [lease]}),
        ]
        assert {response.status_code for response in responses} <= {401, 403, 404}, (label, name)
        client.post(f"/console/receipts/{receipt}/ack", data={"csrf": tokens[label], "delivery_id": delivery["id"]})
    for name, client in own_clients.items():
        assert client.post(acks, json={"consumer": name, "manual": True}).status_code == 403
        # A pull consumer cannot pass off another endpoint's delivery as its own lease.
        forged = [f"lse_{deliveries[name]['id'].replace('-', '')}{lease[-32:]}" for lease in leases.values()]
        if name != "leased":
            response = own_clients["leased"].post(f"/v1/endpoints/{endpoints['leased']}/ack", json={"leases": forged})
            assert response.json()["applied"] == 0

    after = company.receipt(receipt)
    assert (after["deliveries"], after["timeline"]) == (before["deliveries"], before["timeline"])


def try_own_key_and_admin(company, receipts, own_clients):
    def result(client, receipt, name):
        body = client.post(f"/v1/receipts/{receipt}/acks", json={"consumer": name}).json()
        shown = company.deliveries(receipt)[name]
        if body.get("code") == "ack_refused":
            assert (shown["state"], shown["acked_via"]) == (CASES[name].state, None)
            return body["reason"]
        assert (shown["acked_via"], shown["acked_by"]) == (body["acked_via"], body["acked_by"])
        assert shown["acked_by"] == {"consumer": f"key:{name}", "api": "key:ops"}.get(shown["acked_via"])
        return shown["acked_via"] or "unchanged"

    first, second = receipts
    for name, case in CASES.items():
        assert result(own_clients[name], first, name) == case.by_own_key, name
        assert result(company.admin, second, name) == case.by_admin, name

    # The admin closes the rest by hand, through the API and the console.
    refused = [name for name, case in CASES.items() if case.by_admin.startswith("not_")]
    by_console = company.deliveries(second)[refused[0]]["id"]
    form = {"csrf": open_console(company.admin), "delivery_id": by_console}
    company.admin.post(f"/console/receipts/{second}/ack", data=form)
    for name in refused[1:]:
        company.call("POST", f"/v1/receipts/{second}/acks", consumer=name, manual=True)
    manual = {each["id"]: name for name, each in company.deliveries(second).items() if each["acked_via"] == "manual"}
    assert sorted(manual.values()) == sorted(refused)
    assert {entry["subject"] for entry in company.call("GET", "/v1/audit?action=delivery.ack")["data"]} == set(manual)
