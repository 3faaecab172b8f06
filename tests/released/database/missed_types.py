"""Add an organization whose last check of channels found an event type without its default channel."""

import asyncio

from tests.released.database.calls import request

ORGANIZATION = {"Relay-Tenant": "acct_missed_types"}
_CHECK_AGAIN = "update channel_checks set checked_at = now() - interval '1 hour' where tenant = $1"


class MissedTypes:
    """This check's part of a `Scenario`. It shortens the wait between checks in the database of `relay`."""

    def __init__(self, scenario, relay):
        self.scenario = scenario
        self.relay = relay
        tenant = {"id": ORGANIZATION["Relay-Tenant"], "name": "Missed types", "kind": "organization"}
        scenario.call("POST", "/v1/tenants", tenant | {"endpoint_defaults": {"channels": ["v1"]}})
        customer = {"Relay-Tenant": scenario.call("POST", "/v1/tenants", {"name": "missing"}, ORGANIZATION)["id"]}
        scenario.endpoint("on-v1", "seat.*", customer)
        scenario.endpoint("on-v2", "seat.*", customer, channels=["v2"])
        scenario.wait(scenario.post("seat.added", headers=customer | {"Relay-Channels": "v2"}), status="delivered")

    def write_history(self):
        def is_found():
            asyncio.run(self.relay.fetch(_CHECK_AGAIN, ORGANIZATION["Relay-Tenant"]))
            return self.scenario.call("GET", "/v1/signals", headers=ORGANIZATION)["problems"]

        self.scenario.wait_until("a check finds the missed type", is_found)

    def write_backlog(self):
        signals = request("GET", "/v1/signals", self.scenario.operator | ORGANIZATION)
        problem = {"kind": "producer_failing", "cause": "no_default_channel", "event_type": "seat.added"}
        self.scenario.check("actions", "missed types", signals, 200, problems=[problem])
