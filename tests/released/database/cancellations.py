"""Add canceled events, and a running cancellation of the events that an endpoint no longer subscribes to."""

import asyncio
import threading

from relay.domain.endpoints.stops import StopCause, stop_reason
from tests.released.database.calls import request
from tests.released.database.scenario import encode

TENANT = {"Relay-Tenant": "acct_cancellations"}
# A request finishes its own cancellation, unless the endpoint has thousands of deliveries. This one has failed once.
_START_CANCELING = """
update endpoints
set canceling_after = '00000000-0000-0000-0000-000000000000', canceling_due_at = now() + interval '30 minutes',
    canceling_failures = 1, canceling_error = 'statement timeout',
    status = 'paused', status_cause = 'canceling', status_reason = $2
where name = $1
"""


class Cancellations:
    """The cancellations' part of a `Scenario`. It starts the running one in the database of `relay`."""

    def __init__(self, scenario, relay):
        self.scenario = scenario
        self.relay = relay
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Cancellations"})
        scenario.tenants.append(TENANT)

    def write_history(self):
        self._partly_delivered_event()
        self._arrival_after_cancellation()

    def _partly_delivered_event(self):
        """Cancel an event that only one of its two endpoints has received."""
        scenario = self.scenario
        scenario.endpoint("misled", "price.wrong", TENANT)
        scenario.endpoint("spared", "price.*", TENANT, ordering="endpoint")
        scenario.call("POST", f"{scenario.path('spared')}/pause", headers=TENANT)
        self.wrong = scenario.post("price.wrong", headers=TENANT)

        def has_arrived():
            return any(each["status"] == "delivered" for each in scenario.receipt(self.wrong)["deliveries"])

        scenario.wait_until("one endpoint has the wrong event", has_arrived)
        scenario.call("POST", "/v1/receipts/cancel", self._selection(self.wrong), TENANT)

    def _arrival_after_cancellation(self):
        """Cancel an event whose request is in flight, and let the request succeed. An undo must not send it again."""
        scenario, headers = self.scenario, self.scenario.operator | TENANT
        release = scenario.receiver.held["/too-late"] = threading.Event()
        scenario.endpoint("too-late", "quote.*", TENANT)
        event = scenario.post("quote.wrong", headers=TENANT)
        scenario.wait_until(
            "the request is in flight", lambda: any(each.path == "/too-late" for each in scenario.receiver.requests)
        )
        selection = self._selection(event)
        scenario.call("POST", "/v1/receipts/cancel", selection, TENANT)
        release.set()
        scenario.wait(event, status="delivered", canceled=False)

        repeated = request("POST", "/v1/receipts/cancel", headers, encode(selection))
        scenario.check("actions", "arrival after a cancellation", repeated, 200, deliveries=[{"arrived": "yes"}])
        undo = request("POST", "/v1/receipts/uncancel", headers, encode(selection))
        scenario.check("actions", "undo after an arrival", undo, 200, count=1)
        receipt = request("GET", event["path"], headers)
        scenario.check("actions", "receipt after the undo", receipt, 200, outcome="delivered")

    def write_backlog(self):
        self._canceled_events()
        self._running_cancellation()

    def _canceled_events(self):
        """The endpoint is ordered, so the wrong event would arrive before the restored one."""
        scenario, headers = self.scenario, self.scenario.operator | TENANT
        redrive = request("POST", f"{self.wrong['path']}/redrive", headers, b"{}")
        scenario.check("actions", "resend a canceled event", redrive, 409, code="not_redrivable")
        repeated = request("POST", "/v1/receipts/cancel", headers, encode(self._selection(self.wrong)))
        arrived = {"misled": "yes", "spared": "no"}
        # The response is ordered by delivery ID, which differs between recordings.
        deliveries = sorted(scenario.receipt(self.wrong)["deliveries"], key=lambda each: each["id"])
        arrivals = [{"consumer": each["consumer"], "arrived": arrived[each["consumer"]]} for each in deliveries]
        scenario.check("actions", "who got a canceled event", repeated, 200, count=0, deliveries=arrivals)

        right = scenario.post("price.right", headers=TENANT)
        scenario.call("POST", "/v1/receipts/cancel", self._selection(right), TENANT)
        undo = request("POST", "/v1/receipts/uncancel", headers, encode(self._selection(right)))
        scenario.check("actions", "undo a cancellation", undo, 200, count=1)
        resume = request("POST", f"{scenario.path('spared')}/resume", headers)
        scenario.check("actions", "resume the spared endpoint", resume, 200, state="active")
        scenario.expect(right, outcome="delivered_after_redrive")

    def _running_cancellation(self):
        """The upgraded Relay must cancel the first event, and then resume the endpoint by itself."""
        scenario = self.scenario
        scenario.endpoint("narrowed", "stock.*", TENANT, ordering="endpoint")
        scenario.post("stock.excluded", headers=TENANT)
        scenario.expect(scenario.post("stock.kept", headers=TENANT))
        scenario.call("PATCH", scenario.path("narrowed"), {"event_types": ["stock.kept"]}, TENANT)
        asyncio.run(self.relay.fetch(_START_CANCELING, "narrowed", stop_reason("paused", StopCause.CANCELING)))

    def _selection(self, event):
        return {"receipt_ids": [self.scenario.receipt(event)["receipt_id"]]}
