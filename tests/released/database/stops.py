"""Add endpoints that are disabled with `skip` for each cause, and a dismissal of failed events."""

import asyncio

from tests.released.database.calls import request
from tests.released.database.scenario import encode

TENANT = {"Relay-Tenant": "acct_stops"}
SKIP = {"when_disabled": "skip"}
_AGE_PERIOD = """
update disabled_periods set disabled_at = now() - interval '91 days'
where endpoint_id = (select id from endpoints where name = 'never-resumed')
"""
_TURN_OFF_ABANDONED = "select turn_off_abandoned_endpoints(p_days => 90, p_batch => 1)"


class Stops:
    """The stopped endpoints' part of a `Scenario`. It ages a disabled period in the database of `relay`."""

    def __init__(self, scenario, relay):
        self.scenario = scenario
        self.relay = relay
        self.headers = scenario.operator | TENANT
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Stops"})
        scenario.tenants.append(TENANT)

    def write_history(self):
        """Let Relay disable each endpoint, which leaves it one failed event."""
        scenario = self.scenario
        for name in ("gone", "gone-and-paused", "never-resumed", "dismissing"):
            scenario.receiver.statuses[f"/{name}"] = 410
            scenario.endpoint(name, f"{name}.event", TENANT, **SKIP)
            scenario.wait(scenario.post(f"{name}.event", headers=TENANT), status="dead")

    def write_backlog(self):
        self._skipping()
        self._turned_off()
        self._abandoned()
        self._dismissed_failure()

    def _skipping(self):
        """Both endpoints keep their new events as dead letters. A recovery would enable only the one not paused."""
        scenario = self.scenario
        scenario.call("POST", f"{scenario.path('gone-and-paused')}/pause", headers=TENANT)
        for name, left_alone in (("gone", {}), ("gone-and-paused", {"endpoint_stopped": 3})):
            scenario.post(f"{name}.event", headers=TENANT)
            self._check_new_event(name, deliveries=[{"consumer": name}])
            health = request("GET", f"{scenario.path(name)}/health", self.headers)
            scenario.check("actions", f"skipped events of {name}", health, 200, skipped=2)
            preview = scenario.call("POST", "/v1/recoveries", {"endpoint": name, "dry_run": True}, TENANT)
            read = request("GET", f"/v1/recoveries/{preview['id']}", self.headers)
            scenario.check("jobs", f"preview of {name}", read, 200, status="done", left_alone=left_alone)

    def _turned_off(self):
        """The warning offers the events that passed, which needs the time at which the endpoint was turned off."""
        scenario, name = self.scenario, "turned-off"
        scenario.endpoint(name, f"{name}.event", TENANT, **SKIP)
        scenario.call("POST", f"{scenario.path(name)}/disable", headers=TENANT)
        scenario.post(f"{name}.event", headers=TENANT)
        self._check_new_event(name, deliveries=[])
        resume = request("POST", f"{scenario.path(name)}/resume", self.headers)
        scenario.check("actions", "resume a turned-off endpoint", resume, 200, warnings=["2 events passed"])

    def _abandoned(self):
        asyncio.run(self.relay.fetch(_AGE_PERIOD))
        ((count,),) = asyncio.run(self.relay.fetch(_TURN_OFF_ABANDONED))
        assert count == 1
        self._check_new_event("never-resumed", deliveries=[])

    def _dismissed_failure(self):
        """Only the event that was skipped after the dismissal is still missing."""
        scenario, path = self.scenario, f"{self.scenario.path('dismissing')}/dismiss"
        assert scenario.call("POST", path, {"failed": True}, TENANT)["dismissed"] == 1
        scenario.post("dismissing.event", headers=TENANT)
        again = request("POST", path, self.headers, encode({"failed": True}))
        scenario.check("actions", "dismiss failed events again", again, 200, dismissed=1)

    def _check_new_event(self, name, deliveries):
        posted = request("POST", "/v1/events", self.headers, encode({"type": f"{name}.event"}))
        self.scenario.check("actions", f"an event for the {name} endpoint", posted, 202, deliveries=deliveries)
