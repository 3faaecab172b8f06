"""Drive one endpoint through Relay's public API."""

import time
import uuid

from tests.support.installation import POLL_SECONDS, UNLIMITED, WaitTimeout

DEADLINE = 60.0


class Endpoint:
    """An endpoint for an adapter's destination. It receives only the events that are posted through this object."""

    def __init__(self, client, adapter, **options):
        self._client = client
        self._adapter = adapter
        self.event_type = f"conformance.e{uuid.uuid4().hex[:12]}"
        fields = {**UNLIMITED, **adapter.fields, "event_types": [self.event_type], **options}
        self.created = self.call("POST", "/v1/endpoints", json=fields)
        self.path = f"/v1/endpoints/{self.created['id']}"

    def call(self, method, path, **request):
        response = self._client.request(method, path, **request)
        assert response.is_success, response.text
        return response.json()

    def act(self, verb, **body):
        """Call one of the endpoint's own routes, such as `test` or `resume`."""
        return self.call("POST", f"{self.path}/{verb}", json=body or None)

    def post(self, payload, content_type="application/json", ordering_key=None):
        """Post an event, and return the ID of its delivery."""
        headers = {"content-type": content_type, "relay-event-type": self.event_type}
        headers |= {"relay-ordering-key": ordering_key} if ordering_key else {}
        (delivery,) = self.call("POST", "/v1/events", content=payload, headers=headers)["deliveries"]
        return delivery["id"]

    def redrive(self, delivery_id):
        self.call("POST", f"/v1/deliveries/{delivery_id}/redrive")

    def receipt(self, delivery):
        return self.call("GET", f"/v1/receipts/{delivery['receipt_id']}")

    def delivered(self, delivery_id):
        return self._finished(delivery_id, "delivered")

    def dead(self, delivery_id):
        return self._finished(delivery_id, "dead")

    def attempted(self, delivery_id):
        path = f"/v1/deliveries/{delivery_id}"
        self.wait_for(path, attempts)
        # Relay reads a delivery before its attempts, so that response's other fields can be older than the attempt.
        return self.call("GET", path)

    def wait_for(self, path, condition):
        """Poll a resource until it meets the condition, and return it."""
        deadline = time.monotonic() + DEADLINE
        while not condition(found := self.call("GET", path)):
            if time.monotonic() > deadline:
                raise WaitTimeout(f"timed out waiting for {path}: {found}")
            self._adapter.consume(self)
            time.sleep(POLL_SECONDS)
        return found

    def _finished(self, delivery_id, status):
        found = self.wait_for(f"/v1/deliveries/{delivery_id}", lambda each: each["status"] in ("delivered", "dead"))
        assert found["status"] == status, found["last_error"]
        return found


def attempts(delivery):
    """Return a delivery's attempts, oldest first and without its deferrals."""
    found = [each for each in delivery["attempts"] if each["outcome_class"] != "deferred"]
    return sorted(found, key=lambda each: each["at"])
