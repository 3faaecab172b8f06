"""No edit of `retry` ends a waiting event without one more request."""

import pytest

from relay.services.endpoints.models import RetryRule
from tests.support.installation import UNLIMITED, add_endpoint, api, eventually

DEADLINE = 60.0
DAY = 86_400
FAILURES = 3
SLOW = {"max_attempts": 50, "base_seconds": DAY, "max_seconds": DAY, "window_seconds": 60 * DAY}

STRICTER = {
    "preset": {"preset": "svix", "max_attempts": 2},
    "max_attempts": {"max_attempts": 1},
    "base_seconds": {"base_seconds": 1},
    "max_seconds": {"base_seconds": 1, "max_seconds": 1, "window_seconds": 1},
    "window_seconds": {"window_seconds": DAY},
}
"""An edit of each part of `retry`."""


def test_every_part_of_retry_has_an_edit():
    assert STRICTER.keys() == RetryRule.model_fields.keys()


@pytest.mark.parametrize("status", ["delivered", "dead"])
async def test_waiting_event_gets_one_more_request(running, receiver, status):
    """The receiver fails until it has the secret. A new URL would not do, because that restarts the retries."""
    edits = STRICTER | {"reset": None}
    with api(running.gateway) as client:
        for name, retry in edits.items():
            if status == "dead" and name in ("base_seconds", "reset"):
                continue  # These edits leave further attempts.
            fields = UNLIMITED | {"event_types": [f"{status}.{name}"], "retry": SLOW, "retry_on": "any"}
            path = f"/verify/{name}"
            endpoint = add_endpoint(running.gateway, receiver.url(path), **fields)
            url = f"/v1/endpoints/{endpoint['id']}"
            client.post("/v1/events", json={"type": f"{status}.{name}"}).raise_for_status()

            async def attempt(number, url=url):
                """Wait for an attempt's result, and return the delivery."""

                async def finished():
                    (delivery,) = client.get(f"{url}/deliveries").json()["data"]
                    return delivery["status"] != "in_flight" and delivery["attempts"] >= number and delivery

                return await eventually(finished, DEADLINE, f"attempt {number} has finished")

            for number in range(1, FAILURES):
                client.post(f"/v1/deliveries/{(await attempt(number))['id']}/send-now").raise_for_status()
            delivery = await attempt(FAILURES)
            if status == "delivered":
                receiver.trust(endpoint["secret"], name)
            client.patch(url, json={"retry": retry}).raise_for_status()
            client.post(f"/v1/deliveries/{delivery['id']}/send-now").raise_for_status()

            assert (await attempt(FAILURES + 1))["status"] == status, name
            assert len(receiver.received(path)) == FAILURES + 1, name
