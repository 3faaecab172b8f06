"""The database records why an endpoint is stopped, and when it was disabled and turned off."""

import pytest

from relay.store.maintenance.retention import Retention
from tests.gateway.api.harness import ENDPOINTS
from tests.services.failures.disabling import act, disable

_OLDER_WRITE = "update endpoints set status = $1::text::endpoint_status, status_reason = $2"


async def stored_cause(harness):
    ((cause,),) = await harness.sql("select status_cause from endpoints")
    return cause


async def is_subscribed(harness):
    return bool((await harness.post_event())["deliveries"])


@pytest.mark.parametrize("cause", ["manual", "failing", "gone"])
async def test_only_a_users_disabling_turns_it_off(harness, cause):
    endpoint = await harness.create(when_disabled="skip", disable_after_seconds=60)
    await disable(harness, endpoint, cause)
    assert await stored_cause(harness) == cause
    assert await is_subscribed(harness) is (cause != "manual")

    await act(harness, endpoint, "resume")

    assert await stored_cause(harness) is None
    (period,) = await harness.sql("select * from disabled_periods")
    assert period["cause"] == cause
    assert period["disabled_at"] < period["enabled_at"]
    assert (period["turned_off_at"] is not None) is (cause == "manual")


@pytest.mark.parametrize("action", ["disable", "pause"])
async def test_user_turns_off_what_relay_disabled_and_is_warned(harness, action):
    endpoint = await harness.create(when_disabled="skip")
    await disable(harness, endpoint, "gone")

    stopped = await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/{action}")

    assert len(stopped.json()["warnings"]) == 1
    assert not await is_subscribed(harness)
    assert await harness.count("disabled_periods where turned_off_at > disabled_at and is_confirmed") == 1


async def test_change_to_skip_turns_it_off(harness):
    endpoint = await harness.create()
    await act(harness, endpoint, "disable")
    assert await harness.count("disabled_periods where not skips and turned_off_at is null") == 1
    await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"when_disabled": "skip"})
    assert await harness.count("disabled_periods where skips and turned_off_at is not null") == 1


@pytest.mark.parametrize(
    ("when_disabled", "days", "cause"), [("skip", 89, "gone"), ("skip", 91, "abandoned"), ("hold", 91, "gone")]
)
async def test_retention_turns_off_only_an_overdue_endpoint_that_skips(harness, when_disabled, days, cause):
    endpoint = await harness.create(when_disabled=when_disabled)
    await disable(harness, endpoint, "gone")
    await harness.sql("update disabled_periods set disabled_at = disabled_at - $1 * interval '1 day'", days)

    await Retention(harness.database).turn_off_abandoned_endpoints(90, batch=10)

    assert await stored_cause(harness) == cause
    assert await is_subscribed(harness) is (cause == "gone")


@pytest.mark.parametrize(
    ("status", "reason", "cause"),
    [
        ("paused", None, "manual"),
        ("paused", "it was created in this state", "creation"),
        ("paused", "its import from Svix is incomplete", "import"),
        ("paused", "the upgrade could not limit it to its source", "upgrade"),
        ("paused", "canceling excluded events; it resumes by itself", "canceling"),
        ("disabled", "a user requested it", "manual"),
        ("disabled", "it was deleted or disabled in Svix", "import"),
        ("disabled", "every attempt failed for 60 s", "failing"),
        ("disabled", "the endpoint returned 410 Gone", "gone"),
    ],
)
async def test_previous_releases_write_gets_its_cause(harness, status, reason, cause):
    await harness.create()
    await harness.sql(_OLDER_WRITE, status, reason)
    assert await stored_cause(harness) == cause
    await harness.sql(_OLDER_WRITE, "active", None)
    assert await stored_cause(harness) is None


async def test_previous_releases_confirmation_turns_it_off(harness):
    await disable(harness, await harness.create(when_disabled="skip"), "gone")
    await harness.sql("update disabled_periods set is_confirmed = true")
    assert await stored_cause(harness) == "manual"
    assert await harness.count("disabled_periods where turned_off_at is not null") == 1
