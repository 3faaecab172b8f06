"""Tests for an endpoint's `health`, with its start, cause and next attempt."""

from tests.gateway.api.harness import ENDPOINTS
from tests.support.failing import fail, fail_for, gone, succeed, sweep

OK, UNKNOWN = ("ok", None, None), ("unknown", None, None)


async def endpoint_with_event(harness, **fields):
    endpoint = await harness.create(**fields)
    await harness.post_event()
    return f"{ENDPOINTS}/{endpoint['id']}"


async def health(harness, path):
    """Return the health that every route agrees on."""
    shown = [(await harness.get(each)).json() for each in (path, f"{path}/health")]
    shown += (await harness.get(ENDPOINTS)).json()["data"]
    [agreed] = {(each["health"], each["last_error"], each["failing_since"]) for each in shown}
    return agreed


async def test_health_follows_the_latest_attempt(harness):
    path = await endpoint_with_event(harness)
    assert await health(harness, path) == UNKNOWN
    await fail(harness, status_code=503)
    status, error, since = await health(harness, path)
    assert (status, error) == ("failing", "http_503")
    assert since is not None
    await fail(harness, status_code=404)
    assert await health(harness, path) == ("failing", "http_404", since)
    await succeed(harness)
    assert await health(harness, path) == OK


async def test_disabling_and_resuming_do_not_end_a_failure(harness):
    path = await endpoint_with_event(harness, disable_after_seconds=100)
    await fail(harness)
    failing = await health(harness, path)
    await fail_for(harness, 200)
    assert (await harness.get(path)).json()["state"] == "disabled"
    assert await health(harness, path) == failing
    await harness.send("POST", f"{path}/resume")
    assert await health(harness, path) == failing
    await succeed(harness)
    assert await health(harness, path) == OK


async def test_new_url_has_unknown_health(harness):
    path = await endpoint_with_event(harness)
    await succeed(harness)
    await harness.post_event()
    await gone(harness)
    await sweep(harness)
    assert (await health(harness, path))[:2] == ("failing", "http_410")
    await harness.send("POST", f"{path}/resume")
    changed = await harness.send("PATCH", path, {"url": "https://example.com/new"})
    assert changed.json()["health"] == "unknown"
    assert await health(harness, path) == UNKNOWN


async def test_open_breaker_is_failing_and_delays_the_next_attempt(harness):
    path = await endpoint_with_event(harness)
    await harness.sql(
        "update endpoint_state set breaker = 'open', trips = 1, opened_at = now(), cooldown_until = now() + '1 hour'"
    )
    shown = (await harness.get(f"{path}/health")).json()
    assert (shown["health"], shown["pending"]) == ("failing", 1)
    assert shown["next_attempt_at"] == shown["breaker"]["cooldown_until"]
    await harness.send("POST", f"{path}/pause")
    assert (await harness.get(f"{path}/health")).json()["next_attempt_at"] is None
