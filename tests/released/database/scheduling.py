"""Add delayed, scheduled, canceled and replaced deliveries to the scenario."""

from datetime import UTC, datetime, timedelta

from tests.released.database.calls import request
from tests.released.database.scenario import encode

SOON = timedelta(minutes=20)
"""A wait that outlasts the recording, and ends within the hour by which the restore ages it."""
LATER = timedelta(days=3)
"""A wait that never ends during the test."""


def time_in(wait):
    return (datetime.now(UTC) + wait).isoformat()


class Scheduling:
    """The planned waits' part of a `Scenario`."""

    def __init__(self, scenario):
        self.scenario = scenario

    def write_history(self):
        scenario = self.scenario
        latest_only = {"ordering": "key", "latest_only": True}
        scenario.endpoint("latest", "page.*", **latest_only)
        replaced = self._post("page.edited", LATER, key="replaced")
        scenario.wait(self._post("page.edited", key="replaced"), status="delivered")
        scenario.wait(replaced, canceled_by="newer_event")

        scenario.endpoint("debounced", "site.*", delay_seconds=SOON.seconds, **latest_only)
        self._post("site.edited", key="docs")
        scenario.expect(self._post("site.edited", key="docs"))

    def write_backlog(self):
        self._waits()
        self._cancellations()
        self._replacement()

    def _waits(self):
        scenario = self.scenario
        scenario.endpoint("delayed", "delayed.*", delay_seconds=SOON.seconds)
        scenario.expect(self._post("delayed.event"))
        scenario.endpoint("scheduled", "scheduled.*")
        scenario.expect(self._post("scheduled.soon", SOON))

        waiting = request("GET", self._delivery(self._post("scheduled.later", LATER)), scenario.operator)
        scenario.check("jobs", "scheduled delivery", waiting, 200, waiting_for="scheduled", attempts=[])
        hurried = self._post("scheduled.hurried", LATER)
        send_now = request("POST", f"{self._delivery(hurried)}/send-now", scenario.operator)
        scenario.check("actions", "send a scheduled delivery now", send_now, 202)
        scenario.expect(hurried)

    def _cancellations(self):
        scenario = self.scenario
        canceled, resent = (self._post(f"scheduled.{name}", SOON) for name in ("canceled", "resent"))
        for event in (canceled, resent):
            scenario.call("POST", f"{self._delivery(event)}/cancel")
        scenario.call("POST", f"{self._delivery(resent)}/redrive", {})
        scenario.expect(resent, outcome="delivered_after_redrive")
        cancel = request("POST", f"{self._delivery(self._post('scheduled.unwanted', SOON))}/cancel", scenario.operator)
        scenario.check("actions", "cancel a scheduled delivery", cancel, 202, canceled_by="user")

    def _replacement(self):
        """An event of the upgraded Relay replaces a recorded one."""
        scenario = self.scenario
        # A paused delivery keeps the replaced event open, so retention cannot prune it before the check.
        scenario.endpoint("holds-pages", "page.*")
        scenario.call("POST", f"{scenario.path('holds-pages')}/pause")
        waiting = self._post("page.edited", LATER, key="waiting")
        older = request("GET", self._delivery(waiting, "latest"), scenario.operator)
        headers = scenario.operator | {"Relay-Ordering-Key": "waiting"}
        newer = request("POST", "/v1/events", headers, encode({"type": "page.edited"}))
        scenario.check("actions", "post a newer event", newer, 202)
        scenario.check("jobs", "replaced delivery", older, 200, canceled_by="newer_event")
        scenario.checks["replayed"]["/latest"] = [newer["body"]]

    def _post(self, event_type, wait=None, key=None):
        headers = {"Relay-Deliver-At": time_in(wait)} if wait else {}
        return self.scenario.post(event_type, headers=headers | ({"Relay-Ordering-Key": key} if key else {}))

    def _delivery(self, event, endpoint="scheduled"):
        (delivery,) = (each for each in self.scenario.receipt(event)["deliveries"] if each["consumer"] == endpoint)
        return f"/v1/deliveries/{delivery['id']}"
