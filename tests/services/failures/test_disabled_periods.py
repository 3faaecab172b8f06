"""The database records why an endpoint is stopped, and when it was disabled and turned off."""

import pytest

from relay.domain import ids
from relay.domain.endpoints.config import EndpointState
from relay.domain.endpoints.stops import StopCause
from relay.store.maintenance.retention import Retention
from tests.gateway.api.harness import ENDPOINTS
from tests.services.failures.disabling import act, disable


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


@pytest.mark.parametrize("when_disabled", ["skip", "hold"])
async def test_api_and_database_agree_on_whether_it_is_turned_off(harness, when_disabled):
    endpoint = await harness.create(when_disabled=when_disabled)
    assert endpoint["is_turned_off"] is False
    await disable(harness, endpoint, "manual")

    for cause in StopCause:
        await harness.sql("update endpoints set status_cause = $1", cause.value)
        expected = when_disabled == "skip" and cause not in ("failing", "gone", "paused")
        assert (await harness.send("GET", f"{ENDPOINTS}/{endpoint['id']}")).json()["is_turned_off"] is expected
        assert await harness.count("endpoints e where is_turned_off(e)") == expected


async def test_user_turns_off_what_relay_disabled_and_is_warned(harness):
    endpoint = await harness.create(when_disabled="skip")
    await disable(harness, endpoint, "gone")

    stopped = await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/disable")

    assert len(stopped.json()["warnings"]) == 1
    assert not await is_subscribed(harness)
    assert await harness.count("disabled_periods where turned_off_at > disabled_at") == 1


@pytest.mark.parametrize("cause", ["manual", "failing", "gone"])
async def test_pausing_a_disabled_endpoint_keeps_its_new_events(harness, cause):
    endpoint = await harness.create(when_disabled="skip", disable_after_seconds=60)
    await disable(harness, endpoint, cause)

    await act(harness, endpoint, "pause")

    skipped = await harness.count("deliveries d where is_skipped(d)")
    await harness.post_event()
    assert await harness.count("deliveries d where is_skipped(d)") == skipped + 1
    assert await harness.count("endpoints e where status = 'disabled' and not is_disabled_by_relay(e)") == 1
    assert await harness.count("disabled_periods where turned_off_at is not null") == (cause == "manual")

    await act(harness, endpoint, "disable")
    assert not await is_subscribed(harness)
    assert await harness.count("disabled_periods where turned_off_at is not null") == 1


@pytest.mark.parametrize("pause", [StopCause.IMPORT, StopCause.UPGRADE])
@pytest.mark.parametrize("cause", ["manual", "gone"])
async def test_relays_own_pause_does_not_change_whether_it_is_subscribed(harness, cause, pause):
    endpoint = await harness.create(when_disabled="skip")
    await disable(harness, endpoint, cause)

    endpoint_id = ids.parse(ids.ENDPOINT, endpoint["id"])
    await harness.api.state.deps.endpoints.set_state(endpoint["tenant"], endpoint_id, EndpointState.PAUSED, pause)

    assert await is_subscribed(harness) is (cause == "gone")


@pytest.mark.parametrize(
    ("subscription", "is_dead_letter"),
    [
        ({"event_types": ["order_line.paid"]}, False),
        ({"event_types": ["other", "order_line.*"]}, False),
        ({"event_types": ["*.paid"]}, False),
        ({"event_types": ["*"]}, False),
        ({"event_types": ["order_line"]}, True),
        ({"event_types": ["order_lin_.*", "order_line.paid.*"]}, True),
    ],
)
async def test_event_for_only_a_turned_off_endpoint_is_no_dead_letter(harness, subscription, is_dead_letter):
    await act(harness, await harness.create(when_disabled="skip", **subscription), "disable")

    await harness.post_event("order_line.paid")

    assert await harness.count("receipts where reason = 'no_route'") == is_dead_letter
    assert await harness.count("receipts where outcome = 'no_subscribers'") == (not is_dead_letter)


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
