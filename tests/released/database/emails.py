"""Add a widespread failure and a vendor's dead letter to the scenario, both of which Relay has emailed."""

from tests.released.database.calls import request
from tests.released.database.scenario import LATE_RETRY
from tests.released.database.vendors import ingest_path

ORGANIZATION = {"Relay-Tenant": "acct_widespread"}
RECEIVING = {"Relay-Tenant": "acct_undelivered"}
ON_CALL, DEVELOPER = "oncall@example.org", "developer@example.org"
WAIT_SECONDS = 480
"""Relay reports a widespread failure after three minutes."""


class Emails:
    """The emails' part of a `Scenario`. The failures start at once, so that they last while the other parts run."""

    def __init__(self, scenario, inbox):
        self.scenario = scenario
        self.inbox = inbox
        self.failing = {}
        for tenant, kind, address in ((ORGANIZATION, "organization", ON_CALL), (RECEIVING, "standard", DEVELOPER)):
            scenario.call("POST", "/v1/tenants", {"id": tenant["Relay-Tenant"], "name": "Emailed", "kind": kind})
            scenario.call("PATCH", f"/v1/tenants/{tenant['Relay-Tenant']}", {"notification_emails": [address]})
            scenario.tenants.append(tenant)
        for name in ("down-1", "down-2", "down-3"):
            customer = {"Relay-Tenant": scenario.call("POST", "/v1/tenants", {"name": name}, ORGANIZATION)["id"]}
            self._failing_endpoint(name, customer, **LATE_RETRY)
            scenario.post("token.sent", headers=customer)
        self._failing_endpoint("undelivered", RECEIVING, retry={"max_attempts": 1})
        source = scenario.call("POST", "/v1/sources", {"name": "undelivered", "provider": "token"}, RECEIVING)
        scenario.ingest(request("POST", ingest_path(source), {}, b'{"type": "sent"}'), RECEIVING)

    def write_history(self):
        def are_emailed():
            return {ON_CALL, DEVELOPER} <= {message["To"] for message in self.inbox.messages}

        self.scenario.wait_until("both failures are emailed", are_emailed, WAIT_SECONDS)

    def write_backlog(self):
        """End the failures. The upgraded Relay must report the end of the widespread one, and repeat no email."""
        for name, tenant in self.failing.items():
            self.scenario.call("POST", f"{self.scenario.path(name)}/pause", headers=tenant)
        self.scenario.checks["emailed_widespread"] = ON_CALL

    def _failing_endpoint(self, name, tenant, **fields):
        self.scenario.receiver.statuses[f"/{name}"] = 500
        self.scenario.endpoint(name, "token.*", tenant, **fields)
        self.failing[name] = tenant
