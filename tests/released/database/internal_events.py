"""Add each kind of ack, a source with its own types, an endpoint that gets the envelope, and a key's portal session."""

from tests.released.database.calls import bearer, request
from tests.released.database.scenario import encode

TENANT = {"Relay-Tenant": "acct_services"}
ORGANIZATION = {"Relay-Tenant": "acct_sessions"}


class InternalEvents:
    """The part of a `Scenario` about events between a company's own services."""

    def __init__(self, scenario):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Services"})
        scenario.call("POST", "/v1/tenants", {"id": ORGANIZATION["Relay-Tenant"], "name": "S", "kind": "organization"})
        scenario.tenants += [TENANT, ORGANIZATION]

    def write_history(self):
        """The recorded receipts show who sent each ack."""
        scenario, name = self.scenario, "own-acks"
        scenario.endpoint(name, "entry.booked", TENANT, ack="explicit")
        key = {"name": name, "scopes": ["consume"], "endpoint": scenario.endpoints[name]["id"]}
        own_key = bearer(scenario.call("POST", "/v1/keys", key, TENANT)["secret"])
        for_ack = {"consumer": name}
        for headers, ack in ((own_key, for_ack), (TENANT, for_ack), (TENANT, for_ack | {"manual": True})):
            event = scenario.post("entry.booked", headers=TENANT)
            scenario.wait(event, waiting_for="ack")
            scenario.call("POST", f"{event['path']}/acks", ack, headers)
        waiting = scenario.post("entry.booked", headers=TENANT)
        scenario.wait(waiting, waiting_for="ack")
        late_ack = request("POST", f"{waiting['path']}/acks", own_key, encode(for_ack))
        scenario.check("actions", "acknowledge with the endpoint's key", late_ack, 200, acked_by=f"key:{name}")

    def write_backlog(self):
        self._limited_source()
        self._session_of_a_key()

    def _limited_source(self):
        scenario = self.scenario
        fields = {"name": "shipping", "auth": ["bearer"], "event_types": ["parcel.*"]}
        source = bearer(scenario.call("POST", "/v1/sources", fields, TENANT)["secret"])
        scenario.endpoint("envelopes", "parcel.*", TENANT, send_envelope=True)
        envelope = {"Relay-Event-Source": "shipping", "Relay-Event-Tenant": TENANT["Relay-Tenant"]}
        scenario.expect(scenario.post("parcel.sent", headers=TENANT | source), envelope)
        foreign = request("POST", "/v1/events", source, encode({"type": "entry.booked"}))
        scenario.check("credentials", "another team's type", foreign, 403, code="type_forbidden")

    def _session_of_a_key(self):
        """Revoking the key after the upgrade must end the portal session that it created."""
        scenario = self.scenario
        scenario.call("PUT", "/v1/tenants/visitor", {"name": "Visitor"}, ORGANIZATION)
        key = scenario.call("POST", "/v1/keys", {"name": "web", "scopes": ["portal"]}, ORGANIZATION)
        for_a_day = {"expires_in_seconds": 86400}
        session = scenario.call("POST", "/v1/tenants/visitor/portal-sessions", for_a_day, bearer(key["secret"]))
        read = request("GET", "/v1/endpoints", bearer(session["token"]))
        scenario.check("actions", "session of a key", read, 200)
        revoke = request("DELETE", f"/v1/keys/{key['id']}", scenario.operator | ORGANIZATION)
        scenario.check("actions", "revoke a session's key", revoke, 204)
        scenario.check("jobs", "session of a revoked key", read, 401)
