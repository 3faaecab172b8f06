"""Add two events of a schema's newest version, of which only one pinned it."""

from tests.released.database.calls import request
from tests.released.database.scenario import encode

TENANT = {"Relay-Tenant": "acct_pins"}


class SchemaPins:
    """These events' part of a `Scenario`. Only a preview shows their pins."""

    def __init__(self, scenario):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Pins"})
        scenario.tenants.append(TENANT)

    def write_history(self):
        self.scenario.call("PUT", "/v1/schemas/quote.sent/v1", {"type": "object"}, TENANT)

    def write_backlog(self):
        scenario = self.scenario
        scenario.endpoint("quotes", "quote.*", TENANT)
        pinned = scenario.post("quote.sent", headers=TENANT | {"Relay-Schema": "v1"})
        # This comes last, or a preview would assume that the producer has begun to pin.
        unpinned = scenario.post("quote.sent", headers=TENANT)
        for event in (pinned, unpinned):
            scenario.expect(event)
        self._expect_rejection(unpinned, "/v1/schemas/quote.sent/v2/preview", {"required": ["total"]})
        self._expect_rejection(pinned, "/v1/schemas/preview", {"withdraw": "quote.sent/v1"})

    def _expect_rejection(self, event, path, change):
        """Expect that the change's preview rejects only this event."""
        scenario = self.scenario
        preview = request("POST", path, scenario.operator | TENANT, encode(change))
        impact = {"checked": 2, "rejected": 1, "examples": [{"receipt_id": scenario.receipt(event)["receipt_id"]}]}
        scenario.check("actions", f"POST {path}", preview, 200, impact=impact)
