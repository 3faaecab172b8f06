"""Add binary CloudEvents without a content type, and a pull consumer's reason for rejecting one."""

from tests.released.database.calls import request

TENANT = {"Relay-Tenant": "acct_cloud_events"}
PAYLOAD = b'{"celsius": 21}'
REASON = "KeyError"


class CloudEvents:
    """The CloudEvents' part of a `Scenario`."""

    def __init__(self, scenario):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "CloudEvents"})
        scenario.tenants.append(TENANT)

    def write_history(self):
        """Write nothing, because a pull consumer needs no dispatcher."""

    def write_backlog(self):
        self._pushed()
        self._pulled()

    def _pushed(self):
        self.scenario.endpoint("untyped", "reading.pushed", TENANT)
        event, attributes = self._post("reading.pushed")
        self.scenario.expect(event, attributes | {"Content-Type": None})

    def _pulled(self):
        scenario = self.scenario
        fields = {"name": "readings", "transport": "pull", "event_types": ["reading.pulled"]}
        created = scenario.call("POST", "/v1/endpoints", fields | {"retry": {"max_attempts": 1}}, TENANT)
        path = f"/v1/endpoints/{created['id']}"

        self._post("reading.pulled", "rejected")
        (message,) = scenario.call("POST", f"{path}/receive", {}, TENANT)["data"]
        scenario.call("POST", f"{path}/nack", {"leases": [message["lease"]], "reason": REASON}, TENANT)
        # The recorder reads every delivery, so the upgrade must keep the reason.
        assert REASON in str(scenario.call("GET", f"/v1/deliveries/{message['delivery_id']}", headers=TENANT))

        _, attributes = self._post("reading.pulled", "waiting")
        receive = request("POST", f"{path}/receive", scenario.operator | TENANT, b"{}")
        scenario.check("actions", "pull a CloudEvent", receive, 200, data=[{"content_type": "", "headers": attributes}])

    def _post(self, event_type, event_id="only"):
        """Post an event without `Content-Type`. Return its description and its attributes."""
        scenario = self.scenario
        attributes = {"ce-specversion": "1.0", "ce-id": event_id, "ce-source": "/sensors", "ce-type": event_type}
        response = scenario.client.post("/v1/events", content=PAYLOAD, headers=scenario.operator | TENANT | attributes)
        assert response.status_code == 202, response.text
        return scenario.newest_event(TENANT, PAYLOAD), attributes
