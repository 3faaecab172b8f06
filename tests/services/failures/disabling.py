"""Have an endpoint disabled, and change its state through the API."""

from relay.domain import ids
from tests.gateway.api.harness import ENDPOINTS
from tests.support.failing import fail, fail_for, gone


async def act(harness, endpoint, action):
    assert (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/{action}")).status == 200


async def disable(harness, endpoint, cause):
    """Post an event, then have the endpoint disabled. Return the event."""
    posted = await harness.post_event()
    if cause == "manual":
        await act(harness, endpoint, "disable")
    elif cause == "gone":
        await gone(harness)
    else:
        await fail(harness)
    await fail_for(harness, 61)
    return posted


async def disable_as_failing(harness, endpoint):
    """Have Relay disable the endpoint, without an event that fails."""
    endpoint_id = ids.parse(ids.ENDPOINT, endpoint["id"])
    await harness.sql(
        "select disable_endpoints(array[$1::uuid], '{every attempt failed for 1d}', 'failing')", endpoint_id
    )
