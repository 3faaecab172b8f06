"""Add an endpoint that subscribes to notices, and has heard of silent sources, producers and expiring keys."""

import asyncio
from datetime import timedelta

from tests.released.database.calls import bearer, request, send
from tests.released.database.scenario import encode
from tests.released.database.vendors import ingest_path

TENANT = {"Relay-Tenant": "acct_notices"}
PATH = "/notices"
SOURCES = ("stays-silent", "speaks-again")
EXPIRING_KEYS = {"expires-soon": timedelta(days=3), "has-expired": timedelta(minutes=-1)}
REVOKED_KEY = "revoked-in-use"
# Relay warns only of a long-lived key that is in use.
_AGE_KEY = "update keys set created_at = '2020-01-01', last_used_at = now(), expires_at = now() + $2 where name = $1"


class Notices:
    """The notices' part of a `Scenario`. It ages its keys in the database of `relay`."""

    def __init__(self, scenario, relay):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Notices"})
        scenario.tenants.append(TENANT)
        self.recipient = scenario.call(
            "POST", "/v1/notices/recipients", {"target": scenario.receiver.url + PATH}, TENANT
        )
        fields = {"provider": "token", "expect_every_seconds": 1}
        self.sources = [scenario.call("POST", "/v1/sources", fields | {"name": name}, TENANT) for name in SOURCES]
        scenario.call("PUT", "/v1/schemas/report.sent/v1", {"required": ["total"]}, TENANT)
        invalid = request("POST", "/v1/events", scenario.operator | TENANT, b'{"type": "report.sent"}')
        keys = {}
        for name, time_left in EXPIRING_KEYS.items():
            keys[name] = scenario.call("POST", "/v1/keys", {"name": name, "scopes": ["ingest"]}, TENANT)["secret"]
            asyncio.run(relay.fetch(_AGE_KEY, name, time_left))
        expired = request("POST", "/v1/events", bearer(keys["has-expired"]), b'{"type": "report.late"}')
        revoked = request("POST", "/v1/events", bearer(self._revoked_secret()), b'{"type": "report.late"}')
        for _ in range(5):
            assert send(scenario.client, revoked).status_code == 401
            assert send(scenario.client, expired).status_code == 401
            assert send(scenario.client, invalid).status_code == 422

    def _revoked_secret(self):
        scenario = self.scenario
        scenario.call("POST", "/v1/sources", {"name": "reports", "auth": ["bearer"]}, TENANT)
        key = scenario.call(
            "POST", "/v1/keys", {"name": REVOKED_KEY, "scopes": ["ingest"], "source": "reports"}, TENANT
        )
        scenario.call("DELETE", f"/v1/keys/{key['id']}", headers=TENANT)
        return key["secret"]

    def write_history(self):
        scenario = self.scenario
        expected = (*SOURCES, *EXPIRING_KEYS, REVOKED_KEY, "report.sent")

        def are_reported():
            text = b"".join(each.body for each in scenario.receiver.requests if each.path == PATH).decode()
            (recipient,) = scenario.call("GET", "/v1/notices", headers=TENANT)["data"]
            return all(name in text for name in expected) and recipient["last_result"] == "delivered"

        scenario.wait_until("all problems are reported", are_reported)

    def write_backlog(self):
        """The upgraded Relay must report the end of one silence, and must not report the other problems again."""
        scenario, source, headers = self.scenario, self.sources[1], self.scenario.operator | TENANT
        recipient = {name: self.recipient[name] for name in ("id", "name", "url", "state")}
        scenario.check(
            "actions", "recipients of notices", request("GET", "/v1/notices", headers), 200, data=[recipient]
        )
        found = scenario.call("GET", "/v1/signals", headers=TENANT)["problems"]
        problems = [{name: each[name] for name in ("kind", "name", "cause")} for each in found]
        assert {"schema", "key_expired", "auth_failed"} <= {each["cause"] for each in problems}
        scenario.check("actions", "open problems", request("GET", "/v1/signals", headers), 200, problems=problems)
        # Otherwise the source could be silent again before the dispatcher checks it.
        patient = request("PATCH", f"/v1/sources/{source['id']}", headers, encode({"expect_every_seconds": 86400}))
        scenario.check("actions", "expect fewer events", patient, 200)
        scenario.check("actions", "end a silence", request("POST", ingest_path(source), {}, b'{"type": "sent"}'), 200)
        scenario.checks["notices"] = {PATH: ["source_resumed"]}
