"""Add endpoints with ordering, pull, filters, replays and receiver credentials to the scenario."""

import base64
import json

from tests.released.database.calls import bearer, request
from tests.released.database.receiver import ACCESS_TOKEN, CLIENT_ID, CLIENT_SECRET, SCOPE, TOKEN_PATH
from tests.released.database.scenario import encode


class EndpointOptions:
    """These endpoints' part of a `Scenario`. `tls` is the option that the receiver requires over HTTPS."""

    def __init__(self, scenario, tls):
        self.scenario = scenario
        self.tls = tls
        self.ordered = []

    def write_history(self):
        """Park two deliveries behind a dead letter."""
        self.scenario.endpoint("ordered", "step.*", ordering="key")
        self.scenario.receiver.statuses["/ordered"] = 422
        self.scenario.wait(self._post_ordered(), status="dead")
        for _ in range(2):
            self.scenario.wait(self._post_ordered(), waiting_for="order")

    def write_backlog(self):
        self._ordering()
        self._change_of_ordering()
        self._pull()
        self._filtered_replay()
        self._credentials()

    def _post_ordered(self):
        payload = encode({"step": len(self.ordered)})
        self.ordered.append(self.scenario.post("step.taken", payload, {"Relay-Ordering-Key": "blocked"}))
        return self.ordered[-1]

    def _ordering(self):
        scenario = self.scenario
        self._post_ordered()
        head, *parked = self.ordered
        redrive = request("POST", f"{head['path']}/redrive", scenario.operator, b"{}")
        scenario.check("actions", "unblock an ordering key", redrive, 202)
        scenario.expect(head, outcome="delivered_after_redrive")
        for event in parked:
            scenario.expect(event, {"Relay-Ordering-Key": "blocked"})
        # No sequencer has seen this key.
        unseen = [scenario.post("step.taken", headers={"Relay-Ordering-Key": "unseen"}) for _ in range(2)]
        for event in unseen:
            scenario.expect(event, {"Relay-Ordering-Key": "unseen"})
        scenario.checks["sequences"] = [
            [scenario.receipt(event)["deliveries"][0]["id"] for event in events] for events in (self.ordered, unseen)
        ]

    def _change_of_ordering(self):
        """No sequencer has released these deliveries since their endpoint stopped being ordered."""
        scenario = self.scenario
        scenario.endpoint("unordered", "unordered.*", ordering="key")
        for _ in range(2):
            scenario.expect(scenario.post("unordered.event", headers={"Relay-Ordering-Key": "a"}))
        scenario.call("PATCH", scenario.path("unordered"), {"ordering": "none"})

    def _pull(self):
        """Consume before the dispatcher starts, because it expires a pull delivery after seven days."""
        scenario = self.scenario
        created = scenario.call(
            "POST", "/v1/endpoints", {"name": "pull", "transport": "pull", "event_types": ["job.*"]}
        )
        key = bearer(scenario.call("POST", "/v1/keys", {"scopes": ["consume"], "endpoint": created["id"]})["secret"])
        path = f"/v1/endpoints/{created['id']}"
        leased = scenario.post("job.leased")
        (message,) = scenario.call("POST", f"{path}/receive", {"visibility_seconds": 600}, key)["data"]
        ack = request("POST", f"{path}/ack", key, encode({"leases": [message["lease"]]}))
        scenario.check("actions", "acknowledge an old lease", ack, 200)
        receipt = request("GET", leased["path"], scenario.operator)
        scenario.check("actions", "receipt of the old lease", receipt, 200, outcome="delivered")
        pending = scenario.post("job.pending", b'{"job": 2}')
        expected = {
            "delivery_id": scenario.receipt(pending)["deliveries"][0]["id"],
            "payload_base64": base64.b64encode(pending["payload"]).decode(),
            "attempt": 1,
        }
        scenario.check("actions", "pull", request("POST", f"{path}/receive", key, b"{}"), 200, data=[expected])

    def _filtered_replay(self):
        scenario = self.scenario
        # A paused delivery keeps each event open, so retention cannot prune it before the replay runs.
        scenario.endpoint("holds-payments", "payment.made")
        scenario.call("POST", f"{scenario.path('holds-payments')}/pause")
        bodies = [json.dumps({"amount": amount}) for amount in (100, 99, 250)]
        for body in bodies:
            scenario.post("payment.made", body.encode())
        large = {"data": {"amount": {"$gte": 100}}}
        scenario.endpoint("replayed", "payment.*", filter=large)
        replay = scenario.call(
            "POST", f"{scenario.path('replayed')}/replays", {"since": "2020-01-01", "mode": "missing"}
        )
        assert replay["status"] == "running", replay
        path = f"/v1/replays/{replay['id']}"
        scenario.reads.append((path, {}))
        scenario.check("jobs", "replay", request("GET", path, scenario.operator), 200, status="done", count=2)
        scenario.checks["replayed"] = {"/replayed": [bodies[0], bodies[2]]}

        scenario.endpoint(
            "filtered", "quote.*", url=scenario.receiver.url + scenario.checks["probe_path"], filter=large
        )
        for amount, deliveries in ((99, []), (100, [{"consumer": "filtered"}])):
            posted = request("POST", "/v1/events", scenario.operator, encode({"type": "quote.made", "amount": amount}))
            scenario.check("actions", f"filter an amount of {amount}", posted, 202, deliveries=deliveries)

    def _credentials(self):
        scenario, url = self.scenario, self.scenario.receiver.url
        oauth2 = {"token_url": url + TOKEN_PATH, "client_id": CLIENT_ID, "client_secret": CLIENT_SECRET}
        scenario.endpoint("oauth2", "oauth2.*", oauth2=oauth2 | {"scopes": [SCOPE]})
        scenario.expect(scenario.post("oauth2.event"), {"Authorization": f"Bearer {ACCESS_TOKEN}"})
        scenario.endpoint("mtls", "secured.*", url=f"{url.replace('http:', 'https:')}/mtls", tls=self.tls)
        scenario.endpoint(
            "url-token",
            "secured.*",
            url=f"{url}/url-token?token=receiver-credential",
            method="PUT",
            success_statuses=[200],
            retry_on="any",
            description="Has a credential in its URL",
            metadata={"team": "billing"},
        )
        scenario.expect(scenario.post("secured.event"))
