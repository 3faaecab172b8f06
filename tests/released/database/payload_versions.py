"""Add channels on events, in the catalog and as an organization's default, and a restored schema."""

from tests.released.database.calls import request
from tests.released.database.scenario import PROBE_PATH, encode

ORGANIZATION = {"Relay-Tenant": "acct_versions"}
DEFAULTS = {"channels": ["v1"], "user_agent": "Versions-Webhooks/1"}


class PayloadVersions:
    """These features' part of a `Scenario`."""

    def __init__(self, scenario):
        self.scenario = scenario
        tenant = {"id": ORGANIZATION["Relay-Tenant"], "name": "Versions", "kind": "organization"}
        settings = {"endpoint_defaults": DEFAULTS, "portal": {"transports": ["http", "pubsub"]}}
        scenario.call("POST", "/v1/tenants", tenant | settings)
        self.customer = {"Relay-Tenant": scenario.call("POST", "/v1/tenants", {"name": "pinned"}, ORGANIZATION)["id"]}
        scenario.tenants += [ORGANIZATION, self.customer]

    def write_history(self):
        """Withdraw and restore a schema whose pattern has a lookahead and a backreference."""
        scenario, path = self.scenario, "/v1/schemas/probe.coded/v1"
        schema = {"properties": {"code": {"pattern": r"^(?!x)(.)\1$"}}}
        scenario.call("PUT", path, schema)
        scenario.call("DELETE", path)
        scenario.call("PUT", path, schema)
        for code, status in (("aa", 202), ("ab", 422), ("xx", 422)):
            posted = request("POST", "/v1/events", scenario.operator, encode({"type": "probe.coded", "code": code}))
            scenario.check("credentials", f"complex pattern with {code}", posted, status)

    def write_backlog(self):
        scenario, headers = self.scenario, self.scenario.operator | self.customer
        scenario.endpoint("pinned", "plan.*", self.customer)
        scenario.endpoint("moved", "plan.*", self.customer, channels=["v2"])
        labeled = scenario.post("plan.changed", headers=self.customer | {"Relay-Channels": "v1,v2"})
        scenario.expect(labeled, {"User-Agent": DEFAULTS["user_agent"]})

        scenario.endpoint("pinned-probes", "probe.*", self.customer, url=scenario.receiver.url + PROBE_PATH)
        for channel, deliveries in (("v1", [{"consumer": "pinned-probes"}]), ("v2", [])):
            posted = request("POST", "/v1/events", headers | {"Relay-Channels": channel}, b'{"type": "probe.sent"}')
            scenario.check("credentials", f"event in channel {channel}", posted, 202, deliveries=deliveries)
        fields = {"url": f"{scenario.receiver.url}/unused", "event_types": ["unused.*"]}
        create = request("POST", "/v1/endpoints", headers, encode(fields))
        scenario.check("actions", "create an endpoint with the defaults", create, 201, **DEFAULTS)
        self._documented_channels()

    def _documented_channels(self):
        scenario, path = self.scenario, "/v1/event-types/plan.changed"
        channels = {
            "v1": {"description": "Has an amount.", "deprecated": True, "example": {"amount": 1}},
            "v2": {"description": "Has a total.", "payload_schema": {"required": ["total"]}, "example": {"total": 1}},
        }
        scenario.call("PUT", path, {"description": "A plan changed.", "channels": channels}, ORGANIZATION)
        read = request("GET", path, scenario.operator | ORGANIZATION)
        scenario.check("credentials", "documented channels", read, 200, channels=channels)
