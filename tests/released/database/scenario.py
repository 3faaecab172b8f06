"""Fill an installation with one of everything through the API, and list what must work after an upgrade.

When a release stores a new kind of data, add an example here or in a neighboring module before you record the release.
"""

import asyncio
import json
from urllib.parse import urlsplit

from tests.released.database.calls import bearer, request, send
from tests.released.database.receiver import NO_RESPONSE
from tests.support.installation import eventually

TENANT = "acct_acme"
IN_TENANT = {"Relay-Tenant": TENANT}
BINARY_PAYLOAD = bytes(range(256))
PROBE_PATH = "/probes"
TELEGRAM_TOKEN = "123456:released-test-token"
DISCORD_TOKEN = "released-test-token-for-discord"
SLACK_TOKEN = "releasedTestTokenForSlack"
WAIT_SECONDS = 120

LATE_RETRY = {"retry": {"base_seconds": 1200, "max_seconds": 1200, "window_seconds": 86400}}
"""A retry that is due after the recording ends, and within the hour by which the restore ages it."""
DISTANT_RETRY = {"retry": {"base_seconds": 21600, "max_seconds": 21600, "window_seconds": 86400}}
"""A retry that is never due during the test."""


def encode(value):
    return json.dumps(value, ensure_ascii=False).encode()


class Scenario:
    """The API calls that write the recorded data.

    `checks` collects the expectations for the upgrade test:

    - `replays` repeats requests that had an idempotency key.
    - `credentials` uses each key and source secret, and each schema.
    - `actions` resumes, re-drives and acknowledges before the dispatcher starts.
    - `deliveries` and `chat_messages` must then arrive, and the receipts in `closing` must close.
    - `replayed` has the bodies that each path must receive from deliveries that do not exist yet.
    - `notices` has the kinds of notices that each path must receive.
    - `throttled` has the deliveries whose first request gets a 429.
    - `inflow` has the reasons under which a tenant's inflow signal counts each endpoint's dead letters.
    - `jobs` must get their responses once the dispatcher has finished its background work.

    The recorder reads every resource of `tenants`, and each path in `reads` with its headers.
    """

    def __init__(self, client, receiver, operator_key):
        self.client = client
        self.receiver = receiver
        self.operator = bearer(operator_key)
        self.endpoints = {}
        self.tenants = [{}, IN_TENANT]
        self.reads = []
        self.checks = {
            "replays": [],
            "credentials": [],
            "actions": [],
            "deliveries": [],
            "chat_messages": [],
            "closing": [],
            "jobs": [],
            "probe_path": PROBE_PATH,
        }

    def write_history(self):
        """Write the data that needs a running dispatcher."""
        self._tenants_and_schemas()
        self._endpoints()
        self._keys()
        self._sources()
        self._delivered_events()
        self._dead_letters()
        self._unfinished_deliveries()

    def write_backlog(self):
        """Write events that stay pending because no dispatcher is running."""
        for name in ("relay-rotating", "standard-rotating", "stripe-rotating"):
            rotated = self.call("POST", f"{self.path(name)}/rotate-secret", {})
            self.endpoints[name]["secrets"].insert(0, rotated["secret"])
        cloud_event = {"ce-specversion": "1.0", "ce-id": "ce-1", "ce-source": "/shop", "ce-type": "order.shipped"}
        trace = {"traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", "tracestate": "shop=1"}
        self.expect(self.post("order.paid", '{"total": 1.0,  "name": "Zoë \\u00e9"}'.encode(), key="order-2"))
        self.expect(self.post("order.scanned", BINARY_PAYLOAD, {"Content-Type": "application/octet-stream"}))
        self.expect(self.post("order.shipped", headers=cloud_event | trace), cloud_event | {"tracestate": "shop=1"})
        self.expect(self.post("invoice.paid", b'{"amount": "12.00"}', IN_TENANT, key="order-2"))
        alert = self.post("alert.raised", b'{"text": "pending-chat-message"}')
        self.expect_outcome(alert, "delivered")
        self.checks["chat_messages"] += [
            {"path": f"/bot{TELEGRAM_TOKEN}/sendMessage", "contains": ["-1001", "pending-chat-message"]},
            {"path": f"/api/v10/webhooks/4711/{DISCORD_TOKEN}", "contains": ["pending-chat-message"]},
            {"path": f"/services/T0123/B0456/{SLACK_TOKEN}", "contains": ["pending-chat-message"]},
        ]

    def call(self, method, path, body=None, headers=None):
        """Call the API as the operator and return the JSON response."""
        response = self.client.request(method, path, json=body, headers=self.operator | (headers or {}))
        assert response.is_success, f"{method} {path}: {response.text}"
        return response.json() if response.content else None

    def post(self, event_type, payload=b'{"n": 1}', headers=None, key=None):
        """Post an event and return its description for `expect` and `wait`."""
        headers = {"Relay-Event-Type": event_type, "Content-Type": "application/json"} | (headers or {})
        described = request("POST", "/v1/events", self.operator | headers, payload)
        response = self.send_with_key(described, key) if key else send(self.client, described)
        assert response.status_code == 202, response.text
        return {
            "path": f"/v1/receipts/{response.json()['receipt_id']}",
            "tenant": {name: value for name, value in headers.items() if name == "Relay-Tenant"},
            "content_type": headers["Content-Type"],
            "payload": payload,
        }

    def ingest(self, described, tenant=None):
        """Send a vendor's request, and return the description of its event."""
        response = send(self.client, described)
        assert response.status_code == 200, response.text
        event = self.newest_event(tenant or {}, described["body"].encode("latin-1"))

        def is_noted():
            sources = self.call("GET", "/v1/sources?limit=100", headers=tenant)["data"]
            return any(
                event["path"].endswith(each["last_event"]["receipt_id"]) for each in sources if each["last_event"]
            )

        self.wait_until("the source shows its last event", is_noted)
        return event

    def _tenants_and_schemas(self):
        self.call("POST", "/v1/tenants", {"id": TENANT, "name": "Acme Größe"})
        self.call("PATCH", f"/v1/tenants/{TENANT}", {"strict_schemas": True})
        self.call("POST", "/v1/tenants", {"id": "acct_removed", "name": "Removed"})
        self.call("DELETE", "/v1/tenants/acct_removed")
        self.call("PUT", "/v1/schemas/invoice.paid/v1", {"type": "object"}, IN_TENANT)
        self.call("PUT", "/v1/schemas/invoice.paid/v2", {"required": ["amount"]}, IN_TENANT)
        self.call("PUT", "/v1/schemas/probe.sent/v1", {"required": ["probe"]}, IN_TENANT)
        self.call("PUT", "/v1/schemas/invoice.paid/v3", {"required": ["withdrawn"]}, IN_TENANT)
        self.call("DELETE", "/v1/schemas/invoice.paid/v3", headers=IN_TENANT)
        for name, event_type in (("payload that violates a schema", "invoice.paid"), ("strict tenant", "no.schema")):
            posted = request("POST", "/v1/events", self.operator | IN_TENANT, encode({"type": event_type}))
            self.check("credentials", name, posted, 422, code="schema_violation")

    def _endpoints(self):
        for profile in ("relay", "standard", "stripe", "github", "none"):
            self.endpoint(profile, "order.*", signature=profile)
        for profile in ("relay", "standard", "stripe"):
            self.endpoint(f"{profile}-rotating", "order.paid", signature=profile)
        self.endpoint(
            "customized",
            "order.paid",
            secret="a secret that the user chose",
            headers={"X-Api-Key": "receiver-credential", "X-Region": "eu-1"},
            rate_per_second=12.5,
            burst=7,
            max_in_flight=3,
            timeout_seconds=45,
            retry={"preset": "patient"},
        )
        self.call("PATCH", self.path("customized"), {"event_types": ["order.paid", "refund.*"], "burst": 8})
        self.endpoint("acme-ledger", "invoice.*", tenant=IN_TENANT)
        # A rate limit that is reached would make the recorded responses depend on the time.
        self.endpoint("telegram", "alert.*", url="telegram://-1001", secret=TELEGRAM_TOKEN, burst=10)
        self.endpoint("discord", "alert.*", url="discord://4711", secret=DISCORD_TOKEN, burst=10)
        self.endpoint("slack", "alert.*", url="slack://T0123/B0456", secret=SLACK_TOKEN, burst=10)
        for tenant in ({}, IN_TENANT):
            self.endpoint("probes", "probe.*", tenant=tenant, url=self.receiver.url + PROBE_PATH)

    def _keys(self):
        def create(name, scope, **fields):
            return self.call("POST", "/v1/keys", {"name": name, "scopes": [scope], **fields})

        admin, reader, revoked = create("admin", "admin"), create("reader", "read"), create("revoked", "ingest")
        self.call("DELETE", f"/v1/keys/{revoked['id']}")
        self.probe("ingest key", bearer(create("shop", "ingest")["secret"]))
        self.probe("admin key", bearer(admin["secret"]))
        self.probe("revoked key", bearer(revoked["secret"]), rejected=(401, "credential_invalid"))
        self.probe("read key posts", bearer(reader["secret"]), rejected=(403, "scope_missing"))
        self.probe("no key", {}, rejected=(401, "credential_missing"))
        self.check("credentials", "read key", request("GET", self.path("relay"), bearer(reader["secret"])), 200)
        support = bearer(create("support", "support")["secret"])
        self.call("GET", self.path("relay"), headers=support)
        self.check("credentials", "support key", request("GET", self.path("relay"), support), 200)
        self.probe("support key posts", support, rejected=(403, "scope_missing"))
        acme = bearer(create("acme", "admin", tenant=TENANT)["secret"])
        self.check("credentials", "key in its tenant", request("GET", self.path("acme-ledger"), acme), 200)
        self.check("credentials", "key in another tenant", request("GET", self.path("relay"), acme), 404)

    def _sources(self):
        def create(name, *auth, **fields):
            return self.call("POST", "/v1/sources", {"name": name, "auth": auth, **fields})

        till, billing, removed = create("till", "bearer"), create("billing", "hmac"), create("removed", "bearer")
        for age, secret in (("previous", till["secret"]), ("current", self._rotate_source(till))):
            self.probe(f"{age} bearer secret of a source", bearer(secret))
        for age, secret in (("previous", billing["secret"]), ("current", self._rotate_source(billing))):
            self.probe(f"{age} signing secret of a source", {}, signed_by=["billing", secret])
        self.probe("wrong signature", {}, signed_by=["billing", till["secret"]], rejected=(401, "signature_invalid"))
        self.call("DELETE", f"/v1/sources/{removed['id']}")
        self.probe("removed source", bearer(removed["secret"]), rejected=(401, "credential_invalid"))

        both = create("acme-erp", "bearer", "hmac", tenant=TENANT)
        key = self.call("POST", "/v1/keys", {"name": "erp", "scopes": ["ingest"], "source": "acme-erp"}, IN_TENANT)
        self.probe("source with a key and a signature", bearer(key["secret"]), signed_by=["acme-erp", both["secret"]])
        vendor = bearer(create("vendor", "bearer", type_from="header:X-Topic")["secret"]) | {"X-Topic": "probe.sent"}
        untyped = request("POST", "/v1/events", vendor, b"{}")
        self.check("credentials", "source with type_from", untyped, 202, deliveries=[{"consumer": "probes"}])
        warehouse = create("warehouse", "mtls", certificate_subject="old.warehouse.test")
        self.call("PATCH", f"/v1/sources/{warehouse['id']}", {"certificate_subject": "warehouse.test"})

        signed = request("POST", "/v1/events", {}, b'{"type": "refund.issued"}', ["billing", billing["secret"]])
        response = self.send_with_key(signed, "signed-1")
        self.wait({"path": f"/v1/receipts/{response.json()['receipt_id']}", "tenant": {}}, status="delivered")

    def _delivered_events(self):
        self.wait(self.post("order.paid", key="order-1"), status="delivered")
        self.wait(
            self.post("invoice.paid", headers=IN_TENANT | {"Relay-Schema": "invoice.paid/v1"}), status="delivered"
        )
        self.wait(self.post("alert.raised"), status="delivered")
        reused = request("POST", "/v1/events", self.operator | {"Idempotency-Key": "order-1"}, b'{"type": "other"}')
        self.check("replays", "idempotency key with another body", reused, 409, code="idempotency_key_reused")

    def _dead_letters(self):
        redriven = self.event_for("redriven", 422, status="dead")
        self.receiver.statuses["/redriven"] = 200
        self.send_with_key(
            request("POST", "/v1/dead-letters/redrive", self.operator, b'{"consumer": "redriven"}'), "r-1"
        )
        self.wait(redriven, status="delivered")

        self.event_for("discarded", 422, status="dead")
        self.call("POST", "/v1/dead-letters/discard", {"consumer": "discarded"})
        self.event_for("exhausted", 500, {"retry": {"max_attempts": 2, "base_seconds": 0.05}}, status="dead")
        self.post("nobody.subscribed")

        rejected = self.event_for("rejected", 422, status="dead")
        self.check("actions", "re-drive", request("POST", f"{rejected['path']}/redrive", self.operator, b"{}"), 202)
        self.expect(rejected, outcome="delivered_after_redrive")

        self._paused_event("removed")
        self.call("DELETE", self.path("removed"))

    def _unfinished_deliveries(self):
        self._paused_event("stays-paused")
        self.expect(self._paused_event("paused"))
        self.event_for("disabled", 410, status="dead")
        self.expect(self.post("disabled.event"))
        for name in ("paused", "disabled"):
            resume = request("POST", f"{self.path(name)}/resume", self.operator)
            self.check("actions", f"resume the {name} endpoint", resume, 200, state="active")

        self.expect(self.event_for("retrying", 503, LATE_RETRY, waiting_for="retry"))

        received = self.event_for("explicit-ack", 200, {"ack": "explicit"}, waiting_for="ack")
        ack = request("POST", f"{received['path']}/acks", self.operator, b'{"consumer": "explicit-ack"}')
        self.check("actions", "acknowledge", ack, 200, outcome="delivered")

        # The recorder kills the dispatcher next, so this delivery keeps its lease.
        self.expect(self.event_for("in-flight", NO_RESPONSE, status="in_flight"))

    def endpoint(self, name, event_type, tenant=None, **fields):
        fields = {"name": name, "url": f"{self.receiver.url}/{name}", "event_types": [event_type], **fields}
        self.remember(self.call("POST", "/v1/endpoints", fields, tenant), fields)

    def remember(self, created, fields):
        """Keep what `expect` needs to know about an endpoint that was created with `fields`."""
        self.endpoints[created["name"]] = {
            "url": urlsplit(fields["url"]),
            "method": fields.get("method", "POST"),
            "id": created["id"],
            "profile": created["signature"],
            "secrets": [created["secret"]],
            "headers": fields.get("headers", {}),
        }

    def path(self, endpoint):
        return f"/v1/endpoints/{self.endpoints[endpoint]['id']}"

    def _rotate_source(self, source):
        return self.call("POST", f"/v1/sources/{source['id']}/rotate")["secret"]

    def event_for(self, name, response, fields=None, **state):
        """Send an event to a new endpoint that returns `response`, and wait until the delivery has `state`."""
        self.receiver.statuses[f"/{name}"] = response
        self.endpoint(name, f"{name}.event", **(fields or {}))
        event = self.post(f"{name}.event")
        self.wait(event, **state)
        return event

    def _paused_event(self, name):
        self.endpoint(name, f"{name}.event")
        self.call("POST", f"{self.path(name)}/pause")
        return self.post(f"{name}.event")

    def receipt(self, event):
        return self.call("GET", event["path"], headers=event["tenant"])

    def newest_event(self, tenant, payload):
        """Describe an event that another route accepted, for `expect` and `wait`."""
        newest = self.call("GET", "/v1/receipts", headers=tenant)["data"][0]
        path = f"/v1/receipts/{newest['receipt_id']}"
        return {"path": path, "tenant": tenant, "content_type": "application/json", "payload": payload}

    def wait(self, event, **state):
        def reached():
            deliveries = self.receipt(event)["deliveries"]
            return deliveries and all(state.items() <= delivery.items() for delivery in deliveries)

        self.wait_until(f"the deliveries of {event['path']} have {state}", reached)

    def wait_until(self, description, check, seconds=WAIT_SECONDS):
        asyncio.run(eventually(lambda: asyncio.to_thread(check), seconds, description))

    def send_with_key(self, described, key, status=202):
        """Send a request with an idempotency key, and expect the same response after the upgrade."""
        described["headers"] = described["headers"] | {"Idempotency-Key": key}
        response = send(self.client, described)
        assert response.status_code == status, response.text
        replayed = {"status": status, "headers": {"relay-idempotent-replay": "true"}}
        replayed["bytes"] = response.content.decode("latin-1")
        self.checks["replays"].append({"name": f"idempotency key {key}", "request": described, "response": replayed})
        return response

    def check(self, group, name, described, status, /, **fields):
        response = {"status": status} | ({"json": fields} if fields else {})
        self.checks[group].append({"name": name, "request": described, "response": response})

    def probe(self, name, headers, signed_by=None, rejected=None):
        """Expect that an event with these credentials is accepted and routed, or rejected with a status and code."""
        posted = request("POST", "/v1/events", headers, encode({"type": "probe.sent", "probe": name}), signed_by)
        if rejected:
            self.check("credentials", name, posted, rejected[0], code=rejected[1])
        else:
            self.check("credentials", name, posted, 202, deliveries=[{"consumer": "probes"}])

    def expect(self, event, headers=None, outcome="delivered"):
        """Expect that each delivery of the event arrives after the upgrade."""
        receipt = self.receipt(event)
        for delivery in receipt["deliveries"]:
            endpoint = self.endpoints[delivery["consumer"]]
            common = {"Content-Type": event["content_type"], "Relay-Receipt-Id": receipt["receipt_id"]}
            self.checks["deliveries"].append(
                {
                    "id": delivery["id"],
                    "method": endpoint["method"],
                    "path": endpoint["url"].path,
                    "query": endpoint["url"].query,
                    "profile": endpoint["profile"],
                    "secrets": endpoint["secrets"],
                    "headers": common | endpoint["headers"] | (headers or {}),
                    "body": event["payload"].decode("latin-1"),
                }
            )
        self.expect_outcome(event, outcome)

    def expect_outcome(self, event, outcome):
        wait = request("GET", f"{event['path']}/wait?timeout=60", self.operator | event["tenant"])
        self.check("closing", f"GET {event['path']}", wait, 200, outcome=outcome)
