"""Add vendors' events that endpoints lack: skipped ones, dismissed ones, and one that is too deep for a filter."""

from tests.released.database.calls import request
from tests.released.database.scenario import encode
from tests.released.database.vendors import ingest_path

TENANT = {"Relay-Tenant": "acct_missing_events"}
SKIPPING = {"skips-by-source": {"source": "named"}, "skips-by-wildcard": {"wildcard_sources": ["named"]}}
TOO_DEEP = b'{"type": "nested", "deep": %b%b}' % (b"[" * 200_000, b"]" * 200_000)


class MissingEvents:
    """These events' part of a `Scenario`. No wildcard lists the source `unnamed`."""

    def __init__(self, scenario):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Missing events"})
        scenario.tenants.append(TENANT)
        self.sources = {
            name: scenario.call("POST", "/v1/sources", {"name": name, "provider": "token"}, TENANT)
            for name in ("named", "unnamed")
        }

    def write_history(self):
        """Let Relay disable each endpoint, which then skips two events. Dismiss the first, and the one that failed."""
        scenario = self.scenario
        for name, fields in SKIPPING.items():
            scenario.receiver.statuses[f"/{name}"] = 503
            scenario.endpoint(name, "*", TENANT, when_disabled="skip", disable_after_seconds=1, **fields)
        scenario.ingest(self._request("named", b'{"type": "failed"}'), TENANT)

        def have_ended_their_backlogs():
            return all(
                scenario.call("GET", f"{scenario.path(name)}/health", headers=TENANT)["skipped"] == 1
                for name in SKIPPING
            )

        scenario.wait_until("the endpoints are disabled", have_ended_their_backlogs)
        scenario.ingest(self._request("named", b'{"type": "dismissed"}'), TENANT)
        self._change_skipping_endpoints("dismiss")
        self.counted = scenario.ingest(self._request("named", b'{"type": "counted"}'), TENANT)
        for name in SKIPPING:
            scenario.receiver.statuses[f"/{name}"] = 200
        self._change_skipping_endpoints("resume")

    def write_backlog(self):
        self._unfilterable()
        scenario = self.scenario
        new = {name: self._request(name, encode({"type": "new", "from": name})) for name in self.sources}
        for name, posted in new.items():
            scenario.check("actions", f"an event of the {name} vendor", posted, 200)
        for name in SKIPPING:
            self._recover(name)
            scenario.checks["replayed"][f"/{name}"] = [self.counted["payload"].decode(), new["named"]["body"]]

    def _recover(self, name):
        """Start a recovery without `since`, which sends the counted event and not the dismissed one."""
        scenario, headers = self.scenario, self.scenario.operator | TENANT
        health = request("GET", f"{scenario.path(name)}/health", headers)
        scenario.check("actions", f"missing events of {name}", health, 200, skipped=1)
        path = f"/v1/recoveries/{scenario.call('POST', '/v1/recoveries', {'endpoint': name}, TENANT)['id']}"
        scenario.reads.append((path, TENANT))
        scenario.check("jobs", f"recovery of {name}", request("GET", path, headers), 200, status="done", count=1)
        scenario.check("jobs", f"health of {name}", health, 200, skipped=0)

    def _unfilterable(self):
        scenario = self.scenario
        scenario.endpoint("unfilterable", "*", TENANT, source="unnamed", filter={"data": {"type": "nested"}})
        event = scenario.ingest(self._request("unnamed", TOO_DEEP), TENANT)
        selection = encode({"reason": "unfilterable"})
        redrive = request("POST", "/v1/dead-letters/redrive", scenario.operator | TENANT, selection)
        scenario.check("actions", "resend an unfilterable event", redrive, 202, count=1)
        scenario.expect(event, outcome="delivered_after_redrive")

    def _change_skipping_endpoints(self, action):
        for name in SKIPPING:
            self.scenario.call("POST", f"{self.scenario.path(name)}/{action}", headers=TENANT)

    def _request(self, source, body):
        return request("POST", ingest_path(self.sources[source]), {}, body)
