"""Add a dead letter that the inflow signal counts under `source_changed`, a reason that no delivery stores."""

TENANT = {"Relay-Tenant": "acct_inflow"}
ENDPOINT = "changed-source"


class Inflow:
    """This dead letter's part of a `Scenario`."""

    def __init__(self, scenario):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Inflow"})
        scenario.tenants.append(TENANT)

    def write_history(self):
        """Give an endpoint a source while an event from elsewhere waits for it."""
        scenario = self.scenario
        scenario.call("POST", "/v1/sources", {"name": "kiosk", "auth": ["bearer"]}, TENANT)
        scenario.endpoint(ENDPOINT, "ticket.*", TENANT)
        path = scenario.path(ENDPOINT)
        scenario.call("POST", f"{path}/pause", headers=TENANT)
        event = scenario.post("ticket.sold", headers=TENANT)
        scenario.call("PATCH", path, {"source": "kiosk"}, TENANT)
        scenario.call("POST", f"{path}/resume", headers=TENANT)
        scenario.wait(event, status="dead", reason="source_changed")

    def write_backlog(self):
        headers = self.scenario.operator | TENANT
        self.scenario.checks["inflow"] = {"headers": headers, "reasons": {ENDPOINT: {"source_changed": 1}}}
