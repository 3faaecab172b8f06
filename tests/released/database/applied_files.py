"""Add the fields and secrets that `relay apply` remembers, and a flagged type from an OpenAPI document."""

import json

from tests.released.database.calls import bearer, request
from tests.released.database.scenario import encode

ORGANIZATION = {"Relay-Tenant": "acct_applied"}
EVENT_TYPE = "report.shared"
SCHEMA = {"type": "object", "properties": {"pages": {"type": "integer"}}, "required": ["pages"]}
WEBHOOK = {"x-svix-feature-flags": ["beta"], "requestBody": {"content": {"application/json": {"schema": SCHEMA}}}}
DOCUMENT = {"openapi": "3.1.0", "webhooks": {EVENT_TYPE: {"post": WEBHOOK}}}


class AppliedFiles:
    """The applied files' part of a `Scenario`. `relay` runs the command."""

    def __init__(self, scenario, relay):
        self.scenario = scenario
        self.relay = relay
        tenant = {"id": ORGANIZATION["Relay-Tenant"], "name": "Applied", "kind": "organization"}
        scenario.call("POST", "/v1/tenants", tenant)
        scenario.tenants.append(ORGANIZATION)

    def write_history(self):
        """Write nothing, because an apply needs no dispatcher."""

    def write_backlog(self):
        self._remembered_fields()
        self._remembered_source_and_settings()
        self._remembered_secret()
        self._imported_type()

    def _remembered_fields(self):
        """The next apply must reset the field that the file had set, and keep the one that it never had."""
        scenario, headers = self.scenario, self.scenario.operator | ORGANIZATION
        entry = {"url": f"{scenario.receiver.url}/applied", "event_types": ["unused.*"]}
        self._apply({"endpoints": {"applied": entry | {"headers": {"X-Team": "billing"}}}})
        (endpoint,) = scenario.call("GET", "/v1/endpoints", headers=ORGANIZATION)["data"]
        path = f"/v1/endpoints/{endpoint['id']}"
        scenario.call("PATCH", path, {"timeout_seconds": 45}, ORGANIZATION)
        changes = [{"path": ["endpoints", "applied"], "fields": [{"field": "headers"}]}]
        self._check_apply("apply an entry without a field", {"endpoints": {"applied": entry}}, changes=changes)
        scenario.check("actions", "fields after the reset", request("GET", path, headers), 200, timeout_seconds=45)

    def _remembered_source_and_settings(self):
        entry = {"provider": "token"}
        self._apply({"sources": {"applied": entry | {"type_from": "header:X-Topic"}}})
        changes = [{"path": ["sources", "applied"], "fields": [{"field": "type_from"}]}]
        self._check_apply("apply a source without a field", {"sources": {"applied": entry}}, changes=changes)

        self._apply({"settings": {"notify_after_seconds": 900}})
        changes = [{"fields": [{"field": "notify_after_seconds"}]}]
        self._check_apply("apply the settings without a field", {"settings": {}}, changes=changes)

    def _remembered_secret(self):
        """Without the fingerprint of the last apply, an apply of a changed secret would keep the rotated one."""
        scenario, headers = self.scenario, self.scenario.operator | ORGANIZATION
        entry = {"url": f"{scenario.receiver.url}/fingerprinted", "event_types": ["other.*"], "signature": "relay"}
        applied, changed = (f"the {age} secret in the applied file" for age in ("first", "second"))
        self._apply({"endpoints": {"fingerprinted": entry | {"secret": applied}}})
        endpoints = scenario.call("GET", "/v1/endpoints", headers=ORGANIZATION)["data"]
        (path,) = (f"/v1/endpoints/{each['id']}" for each in endpoints if each["name"] == "fingerprinted")
        scenario.call("POST", f"{path}/rotate-secret", {}, ORGANIZATION)
        read = request("GET", f"{path}/secret", headers)
        self._check_apply("apply a changed secret", {"endpoints": {"fingerprinted": entry | {"secret": changed}}})
        scenario.check("actions", "secret after the changed file", read, 200, secret=changed)

    def _check_apply(self, name, config, **fields):
        posted = request("POST", "/v1/config/apply", self.scenario.operator | ORGANIZATION, encode({"config": config}))
        self.scenario.check("actions", name, posted, 200, **fields)

    def _imported_type(self):
        scenario, path = self.scenario, f"/v1/event-types/{EVENT_TYPE}"
        self._apply(DOCUMENT)
        customer = {"Relay-Tenant": scenario.call("POST", "/v1/tenants", {"name": "unflagged"}, ORGANIZATION)["id"]}
        key = bearer(scenario.call("POST", "/v1/keys", {"name": "own", "scopes": ["admin"]}, customer)["secret"])
        read = request("GET", path, scenario.operator | ORGANIZATION)
        scenario.check("credentials", "imported type", read, 200, payload_schema=SCHEMA, feature_flags=["beta"])
        scenario.check("credentials", "customer reads a flagged type", request("GET", path, key), 404)
        self._schema_with_a_hidden_type(key)

    def _schema_with_a_hidden_type(self, customer_key):
        """The schema is stored whole, and a customer reads it without the flagged type."""
        scenario, name = self.scenario, "report.viewed"

        def schema(*types):
            return {"type": "object", "properties": {"cause": {"enum": list(types)}}}

        whole = schema("report.opened", EVENT_TYPE)
        self._apply({"event_types": {name: {"payload_schema": whole}}})
        for reader, headers, expected in (
            ("organization", scenario.operator | ORGANIZATION, whole),
            ("customer", customer_key, schema("report.opened")),
        ):
            read = request("GET", f"/v1/event-types/{name}", headers)
            scenario.check("credentials", f"{reader} reads a schema", read, 200, payload_schema=expected)

    def _apply(self, config):
        file = self.relay.directory / "applied.json"
        file.write_text(json.dumps(config))
        result = self.relay.run("apply", str(file), "--tenant", ORGANIZATION["Relay-Tenant"])
        assert result.returncode == 0, result.stderr
