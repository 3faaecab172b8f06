"""An error response stays small however much of the request it could quote."""

import pytest

from tests.gateway.api.harness import ENDPOINTS

URL = "https://example.com/hook"
HUGE = "x" * 60_000
BODIES = {
    "many header names": {"url": URL, "headers": {f"a {number}": "" for number in range(4_000)}},
    "long unknown fields": {"url": URL, **{f"{number}{HUGE[:6_000]}": 1 for number in range(10)}},
    "long header name": {"url": URL, "headers": {HUGE: 1}},
    "long pattern": {"url": URL, "event_types": [HUGE]},
}


@pytest.mark.parametrize("name", BODIES)
async def test_error_response_is_bounded(harness, name):
    reply = await harness.send("POST", ENDPOINTS, BODIES[name])
    assert (reply.status, reply.json()["code"]) == (422, "invalid")
    assert len(reply.body) < 16_000
