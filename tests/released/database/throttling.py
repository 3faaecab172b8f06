"""Add deliveries whose retries got 429s that did not count as attempts."""

from tests.released.database.calls import request

TENANT = {"Relay-Tenant": "acct_throttled"}


class Throttling:
    """These deliveries' part of a `Scenario`. Each must outlast one more failure after the upgrade."""

    def __init__(self, scenario):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Throttled"})
        scenario.tenants.append(TENANT)

    def write_history(self):
        # The next 429 would be the last attempt if Relay forgot the endpoint's success.
        self.throttled_again = self._throttled_event("throttled-again", max_attempts=2)
        # A 503 would be the last attempt if Relay counted the earlier 429s.
        self.failing = self._throttled_event("throttled-then-failing", max_attempts=3)

    def write_backlog(self):
        checks = self.scenario.checks
        checks["throttled"] = [self._expect_second_request(self.throttled_again)]
        # The first delivery of a sequence gets one 503.
        checks["sequences"].append([self._expect_second_request(self.failing)])

    def _throttled_event(self, name, max_attempts):
        """Return an event that has had at least `max_attempts` requests, and waits at a paused endpoint."""
        scenario = self.scenario
        scenario.endpoint(name, f"{name}.event", TENANT, retry={"max_attempts": max_attempts, "base_seconds": 0.05})
        scenario.wait(scenario.post(f"{name}.event", headers=TENANT), status="delivered")
        scenario.receiver.statuses[f"/{name}"] = 429
        event = scenario.post(f"{name}.event", headers=TENANT)
        scenario.wait_until("the retries get 429s", lambda: self._delivery(event)["attempts"] >= max_attempts)
        scenario.call("POST", f"{scenario.path(name)}/pause", headers=TENANT)
        scenario.wait(event, status="pending")
        resume = request("POST", f"{scenario.path(name)}/resume", scenario.operator | TENANT)
        scenario.check("actions", f"resume the {name} endpoint", resume, 200, state="active")
        return event

    def _expect_second_request(self, event):
        """Expect that the second request after the upgrade delivers the event, and return its delivery's ID."""
        delivery = self._delivery(event)
        self.scenario.expect(event, {"Relay-Attempt": str(delivery["attempts"] + 2)})
        return delivery["id"]

    def _delivery(self, event):
        (delivery,) = self.scenario.receipt(event)["deliveries"]
        return delivery
