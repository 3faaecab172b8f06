"""Add a vendor source that lost its handler, and one whose rejected events have since arrived."""

from tests.released.database.calls import request, send
from tests.released.database.scenario import encode
from tests.released.database.vendors import github_request

TENANT = {"Relay-Tenant": "acct_source_outcomes"}
PATH = "/source-notices"
SECRET = "released-vendor-secret"


class SourceOutcomes:
    """These sources' part of a `Scenario`. Only the first has a problem, which a recipient has heard of."""

    def __init__(self, scenario):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Source outcomes"})
        scenario.tenants.append(TENANT)
        recipient = {"target": scenario.receiver.url + PATH, "notify_after_seconds": 1}
        scenario.call("POST", "/v1/notices/recipients", recipient, TENANT)

    def write_history(self):
        scenario, source = self.scenario, self._source("unhandled", provider="github")
        scenario.endpoint("deleted-handler", "*", TENANT, source="unhandled")
        scenario.wait(scenario.ingest(github_request(source, "push", SECRET), TENANT), status="delivered")
        scenario.call("DELETE", scenario.path("deleted-handler"), headers=TENANT)
        scenario.ingest(github_request(source, "star", SECRET), TENANT)

        def is_reported():
            text = b"".join(notice.body for notice in scenario.receiver.requests if notice.path == PATH)
            (recipient,) = scenario.call("GET", "/v1/notices", headers=TENANT)["data"]
            return b"unrouted_events" in text and recipient["last_result"] == "delivered"

        scenario.wait_until("the lost handler is reported", is_reported)

    def write_backlog(self):
        self._redeliver_rejected_events()
        scenario, headers = self.scenario, self.scenario.operator | TENANT
        problems = [{"kind": "unrouted_events", "name": "unhandled", "event_type": "github.star"}]
        scenario.check("actions", "sources' problems", request("GET", "/v1/signals", headers), 200, problems=problems)
        handler = {"url": f"{scenario.receiver.url}/unused", "event_types": ["*"], "source": "unhandled"}
        scenario.check("actions", "replace a handler", request("POST", "/v1/endpoints", headers, encode(handler)), 201)
        scenario.checks["notices"][PATH] = ["unrouted_events_cleared"]

    def _redeliver_rejected_events(self):
        """Leave three kept requests, which would be a problem if Relay forgot which events they carry."""
        scenario, source = self.scenario, self._source("redelivered", provider="github")
        path = f"/v1/sources/{source['id']}"
        events = ("create", "fork", "release")
        for event in events:
            assert send(scenario.client, github_request(source, event, "a mistyped secret")).status_code == 401

        def are_kept():
            return scenario.call("GET", f"{path}/rejections", headers=TENANT)["total"] == len(events)

        scenario.wait_until("the requests are kept", are_kept)
        # Without the delay, this handler's backlog would be a second problem.
        scenario.endpoint("late-handler", "*", TENANT, source="redelivered", delay_seconds=86400)
        for event in events:
            scenario.ingest(github_request(source, event, SECRET), TENANT)
        assert are_kept()

    def _source(self, name, **fields):
        return self.scenario.call("POST", "/v1/sources", {"name": name, "secret": SECRET, **fields}, TENANT)
