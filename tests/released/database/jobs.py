"""Add recoveries, a replay of failures, a console's bulk job, payload expiry and a failure email to the scenario."""

from datetime import UTC, datetime

from tests.released.database.calls import bearer, request
from tests.released.database.customers import ORGANIZATION
from tests.released.database.scenario import DISTANT_RETRY, LATE_RETRY

EXPIRING = {"Relay-Tenant": "acct_expiring"}
ADDRESS = "ops@example.org"
LISTED = b'{"listed": true}'


class Jobs:
    """The background jobs' part of a `Scenario`. `inbox` is the dispatcher's mail server, and `console` a browser."""

    def __init__(self, scenario, inbox, console):
        self.scenario = scenario
        self.inbox = inbox
        self.console = console
        scenario.call("POST", "/v1/tenants", {"id": EXPIRING["Relay-Tenant"], "name": "Expiring"})
        settings = {"payload_retention_seconds": 1, "notification_emails": [ADDRESS], "notify_after_seconds": 1}
        scenario.call("PATCH", f"/v1/tenants/{EXPIRING['Relay-Tenant']}", settings)
        scenario.tenants.append(EXPIRING)

    def write_history(self):
        self._expiry_and_email()
        scenario = self.scenario
        event = scenario.event_for("recovered", 422, status="dead")
        scenario.receiver.statuses["/recovered"] = 200
        path = self._recover("recovered")
        scenario.wait(event, status="delivered")
        scenario.wait_until("the recovery ends", lambda: scenario.call("GET", path)["status"] == "done")
        scenario.event_for("bulk", 422, status="dead")
        self._listed_failures()
        scenario.event_for("skipping", 410, {"when_disabled": "skip"}, status="dead")
        scenario.call("POST", "/v1/dead-letters/discard", {"consumer": "skipping"})

    def write_backlog(self):
        scenario = self.scenario
        skipped = scenario.post("skipping.event", b'{"skipped": true}')
        recovery = request("GET", self._recover("skipping"), scenario.operator)
        scenario.check("jobs", "recovery", recovery, 200, status="done", count=1)
        scenario.checks["replayed"]["/skipping"] = [skipped["payload"].decode()]

        selection = {"consumer": "bulk", "as_of": datetime.now(UTC).isoformat(), "total": "1", "sure": "on"}
        self.console.submit("/console/dead-letters/discard", selection)
        remaining = request("GET", "/v1/dead-letters?consumer=bulk", scenario.operator)
        scenario.check("jobs", "bulk discard", remaining, 200, data=[])
        self._replay_as_listed()
        self._restricted_recovery()

    def _restricted_recovery(self):
        """Let a restricted key, which uses its customer's quotas, recover an event that its endpoint missed."""
        scenario = self.scenario
        customer = {"Relay-Tenant": scenario.call("POST", "/v1/tenants", {"name": "repairing"}, ORGANIZATION)["id"]}
        key = bearer(scenario.call("POST", "/v1/keys", {"name": "own", "scopes": ["admin"]}, customer)["secret"])
        scenario.endpoint("repaired", "unused.*", customer)
        scenario.endpoint("holds-missed", "missed.*", customer)
        scenario.call("POST", f"{scenario.path('holds-missed')}/pause", headers=customer)
        missed = scenario.post("missed.event", b'{"missed": true}', customer)
        scenario.call("PATCH", scenario.path("repaired"), {"event_types": ["missed.*"]}, key)
        fields = {"endpoint": "repaired", "since": "2020-01-01", "missing_since": "2020-01-01"}
        path = f"/v1/recoveries/{scenario.call('POST', '/v1/recoveries', fields, key)['id']}"
        scenario.reads.append((path, customer))
        scenario.check("jobs", "recovery of missing events", request("GET", path, key), 200, status="done", count=1)
        scenario.checks["replayed"]["/repaired"] = [missed["payload"].decode()]

    def _listed_failures(self):
        """Leave a discarded dead letter and a distant retry. A retry is listed as failed, and never expires."""
        scenario = self.scenario
        scenario.event_for("listed", 422, DISTANT_RETRY, status="dead")
        scenario.call("POST", "/v1/dead-letters/discard", {"consumer": "listed"})
        scenario.receiver.statuses["/listed"] = 503
        scenario.wait(scenario.post("listed.event", LISTED), waiting_for="retry")

    def _replay_as_listed(self):
        """Without `as_listed`, the replay would skip the event, to which its endpoint no longer subscribes."""
        scenario = self.scenario
        scenario.call("PATCH", scenario.path("listed"), {"event_types": ["unused.*"]})
        fields = {"since": "2020-01-01", "mode": "failed", "as_listed": True}
        path = f"/v1/replays/{scenario.call('POST', scenario.path('listed') + '/replays', fields)['id']}"
        scenario.reads.append((path, {}))
        scenario.check("jobs", "replay as listed", request("GET", path, scenario.operator), 200, status="done", count=1)
        scenario.checks["replayed"]["/listed"] = [LISTED.decode()]

    def _expiry_and_email(self):
        scenario = self.scenario
        scenario.endpoint("expired", "expired.*", EXPIRING)
        expired = scenario.post("expired.event", headers=EXPIRING)
        scenario.wait_until("the payload expires", lambda: scenario.receipt(expired)["erased_at"])

        # This payload is past its retention, and stays until the retry succeeds.
        scenario.receiver.statuses["/reported"] = 503
        scenario.endpoint("reported", "reported.*", EXPIRING, **LATE_RETRY)
        held = scenario.post("reported.event", headers=EXPIRING)
        scenario.wait_until("the failure is emailed", lambda: ADDRESS in [each["To"] for each in self.inbox.messages])
        scenario.expect(held)
        payload = request("GET", f"{held['path']}/payload", scenario.operator | EXPIRING)
        scenario.check("jobs", "expired payload", payload, 410, code="payload_erased")
        scenario.checks["emailed"] = ADDRESS

    def _recover(self, endpoint):
        started = self.scenario.call("POST", "/v1/recoveries", {"since": "2020-01-01", "endpoint": endpoint})
        self.scenario.reads.append((path := f"/v1/recoveries/{started['id']}", {}))
        return path
