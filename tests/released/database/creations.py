"""Add the idempotency keys of requests that create something: one with its response, and one that was interrupted."""

import asyncio

from tests.released.database.calls import request, send
from tests.released.database.scenario import encode

TENANT = {"Relay-Tenant": "acct_creations"}
# This is the row that a gateway leaves if it dies before it stores the response.
_INTERRUPT = "update request_keys set status = null, answer = null, running_until = now() where tenant = $1"


class Creations:
    """These requests' part of a `Scenario`. It interrupts one in the database of `relay`."""

    def __init__(self, scenario, relay):
        self.scenario = scenario
        self.relay = relay
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Creations"})
        scenario.tenants.append(TENANT)

    def write_history(self):
        """Write nothing, because these requests need no dispatcher."""

    def write_backlog(self):
        scenario = self.scenario
        interrupted = self._create_key("interrupted", "create-1")
        assert send(scenario.client, interrupted).status_code == 201
        asyncio.run(self.relay.fetch(_INTERRUPT, TENANT["Relay-Tenant"]))
        scenario.check("replays", "interrupted creation", interrupted, 409, code="outcome_unknown")

        scenario.send_with_key(self._create_key("repeated", "create-2"), "create-2", status=201)
        reused = self._create_key("other", "create-2")
        scenario.check("replays", "creation with another body", reused, 409, code="idempotency_key_reused")

    def _create_key(self, name, idempotency_key):
        headers = self.scenario.operator | TENANT | {"Idempotency-Key": idempotency_key}
        return request("POST", "/v1/keys", headers, encode({"name": name, "scopes": ["read"]}))
