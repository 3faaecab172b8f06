"""Add a source whose `id_from` mistook an event for a duplicate, and a recipient that was notified of it."""

from tests.released.database.calls import request, send
from tests.released.database.scenario import encode
from tests.released.database.vendors import ingest_path, sign

TENANT = {"Relay-Tenant": "acct_id_conflicts"}
NOTICES = "/conflict-notices"
SECRET = "released-vendor-secret"
CREATED, PAID = (encode({"type": f"order.{step}", "id": step, "order": 7}) for step in ("created", "paid"))


class IdConflicts:
    """This source's part of a `Scenario`.

    The recorder does not read this tenant, because a source's warning about its duplicates expires with them.
    """

    def __init__(self, scenario):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "ID conflicts"})
        scenario.call("POST", "/v1/notices/recipients", {"target": scenario.receiver.url + NOTICES}, TENANT)
        options = {"secret": SECRET, "id_from": "body:order", "hmac": {"header": "X-Signature"}}
        self.source = scenario.call("POST", "/v1/sources", {"name": "orders", "provider": "hmac", **options}, TENANT)
        scenario.endpoint("conflicts", "hmac.*", TENANT)
        scenario.wait(scenario.ingest(self._signed(CREATED), TENANT), status="delivered")
        assert send(scenario.client, self._signed(PAID)).status_code == 200

    def write_history(self):
        scenario = self.scenario

        def is_reported():
            text = b"".join(notice.body for notice in scenario.receiver.requests if notice.path == NOTICES)
            (recipient,) = scenario.call("GET", "/v1/notices", headers=TENANT)["data"]
            return b"id_conflicts" in text and recipient["last_result"] == "delivered"

        scenario.wait_until("the conflict is reported", is_reported)

    def write_backlog(self):
        """The upgraded Relay must deliver the kept event, and report only the end of the problem."""
        scenario, path = self.scenario, f"/v1/sources/{self.source['id']}"
        headers = scenario.operator | TENANT
        signals = request("GET", "/v1/signals", headers)
        correct = request("PATCH", path, headers, encode({"id_from": "body:id"}))
        retry = request("POST", f"{path}/rejections/retry", headers)
        scenario.check("actions", "an ID conflict", signals, 200, problems=[{"kind": "id_conflicts", "name": "orders"}])
        scenario.check("actions", "correct a conflict's id_from", correct, 200)
        scenario.check("actions", "retry a conflict", retry, 200, accepted=1, duplicates=0)
        scenario.checks["replayed"]["/conflicts"] = [PAID.decode()]
        scenario.checks["notices"][NOTICES] = ["id_conflicts_cleared"]

    def _signed(self, body):
        return request("POST", ingest_path(self.source), {"X-Signature": sign(SECRET, body)}, body)
