"""Relay's main job, as a check that an installation works in some environment."""

import time

from standardwebhooks import Webhook

from tests.support.installation import add_endpoint, api, eventually, post
from tests.support.servers.scripted_server import ScriptedServer

SLOW_SECONDS = 1.2
"""Longer than the interval at which the sender checks a request's progress."""


def _respond_slowly(peer):
    while peer.read_request() is not None:
        time.sleep(SLOW_SECONDS)
        peer.respond(200)


async def run_main_job(gateway):
    """Assert that an event with a schema reaches a slow receiver once, signed, and that its receipt closes."""
    with ScriptedServer(_respond_slowly) as receiver, api(gateway) as client:
        endpoint = add_endpoint(gateway, receiver.url(host="localhost"), signature="standard")
        # Only the validator process checks a pattern.
        schema = {"type": "object", "required": ["order"], "properties": {"order": {"pattern": "^o_[0-9]+$"}}}
        client.put("/v1/schemas/order.paid/v1", json=schema).raise_for_status()
        assert post(gateway, b'{"type": "order.paid", "order": "x"}').status_code == 422
        accepted = post(gateway, b'{"type": "order.paid", "order": "o_1"}')
        assert accepted.status_code == 202, accepted.text

        async def is_closed():
            return client.get(f"/v1/receipts/{accepted.json()['receipt_id']}").json()["state"] == "closed"

        await eventually(is_closed, 60, "the receipt is closed")
        (request,) = receiver.requests
        assert Webhook(endpoint["secret"]).verify(request.body, dict(request.headers))["order"] == "o_1"
