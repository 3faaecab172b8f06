"""Add the dead letters and bulk resends of `latest_only` endpoints to the scenario."""

from tests.released.database.calls import request
from tests.released.database.scenario import DISTANT_RETRY

LATEST_ONLY = {"ordering": "key", "latest_only": True}


class Series:
    """These endpoints' part of a `Scenario`."""

    def __init__(self, scenario):
        self.scenario = scenario

    def write_history(self):
        scenario = self.scenario
        replaced = self._dead_letter("series-blocked", **LATEST_ONLY)
        scenario.wait(self._post("series-blocked"), state="dead")
        scenario.wait(replaced, state="replaced")

        resent = self._dead_letter("series-resent", **LATEST_ONLY, **DISTANT_RETRY)
        scenario.receiver.statuses["/series-resent"] = 503
        scenario.call("POST", "/v1/dead-letters/redrive", {"consumer": "series-resent"})
        scenario.wait(resent, waiting_for="retry")

        self._dead_letter("series-changed", ordering="key", on_dead_letter="skip")
        scenario.receiver.statuses["/series-changed"] = 200
        # A paused delivery keeps the successor open, so retention cannot prune it.
        scenario.endpoint("holds-successor", "series-changed.*")
        scenario.call("POST", f"{scenario.path('holds-successor')}/pause")
        self._post("series-changed")
        delivered = f"{scenario.path('series-changed')}/deliveries?state=delivered"
        scenario.wait_until("the successor arrives", lambda: scenario.call("GET", delivered)["data"])
        self._held_back_replay()

    def write_backlog(self):
        # These events arrive only if they replace the dead letter and the failing resend that block their keys.
        for name in ("series-blocked", "series-resent"):
            self.scenario.expect(self._post(name))
        self._unfinished_change()

    def _held_back_replay(self):
        """Replay an event whose successor was erased."""
        scenario = self.scenario
        self._post("series-erased")
        scenario.endpoint("series-erased", "series-erased.*", **LATEST_ONLY)
        scenario.wait(self._post("series-erased", {"Relay-Subject": "successor"}), state="delivered")
        scenario.call("POST", "/v1/erasures", {"subject": "successor"})
        fields = {"since": "2020-01-01", "mode": "missing"}
        path = f"/v1/replays/{scenario.call('POST', scenario.path('series-erased') + '/replays', fields)['id']}"
        scenario.wait_until("the replay ends", lambda: scenario.call("GET", path)["status"] == "done")
        assert scenario.call("GET", path)["maybe_outdated"] == 1
        scenario.reads.append((path, {}))

    def _unfinished_change(self):
        """Turn on `latest_only`. No sequencer has replaced the endpoint's dead letter yet."""
        scenario = self.scenario
        scenario.call("PATCH", scenario.path("series-changed"), {"latest_only": True})
        remaining = request("GET", "/v1/dead-letters?consumer=series-changed", scenario.operator)
        scenario.check("jobs", "change to latest_only", remaining, 200, data=[])

    def _dead_letter(self, name, **fields):
        self.scenario.receiver.statuses[f"/{name}"] = 422
        self.scenario.endpoint(name, f"{name}.*", **fields)
        event = self._post(name)
        self.scenario.wait(event, state="dead")
        return event

    def _post(self, name, headers=None):
        return self.scenario.post(f"{name}.event", headers={"Relay-Ordering-Key": "page-1"} | (headers or {}))
