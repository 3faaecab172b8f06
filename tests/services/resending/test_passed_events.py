"""The events that passed a turned-off endpoint stay on offer until someone sends or dismisses them."""

import re

import pytest

from relay.store.recoveries.left_behind import MAX_EVENTS
from tests.gateway.api.harness import ENDPOINTS
from tests.services.failures.disabling import act
from tests.services.resending.recoveries import finish, recover, step
from tests.services.resending.recoveries import start as start_recovery
from tests.services.resending.replays import pending
from tests.services.signals.doctor import local_doctor
from tests.support.backfills import run_backfill
from tests.support.failing import succeed


async def post(harness, channel=None, event_type="invoice.paid"):
    """Post an event that shares its millisecond with no change, and return its receipt's ID."""
    await harness.sql("select pg_sleep(0.002)")
    event = await harness.post_event(event_type, **({"relay_channels": channel} if channel else {}))
    await harness.sql("select pg_sleep(0.002)")
    return event["receipt_id"]


async def call(harness, endpoint, action):
    return (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/{action}")).json()


async def move(harness, endpoint, *channels):
    assert (await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"channels": channels})).status == 200


def start_in(texts):
    found = re.search(r"--turned-off-since ([^ `]+)", str(texts))
    return found and found[1]


async def offered(harness, endpoint):
    """Return the start of the offer, which a resume, each kind of recovery and the doctor's signals all make."""
    await act(harness, endpoint, "pause")
    signals = (await harness.get("/v1/signals?check_turned_off=true")).json()
    starts = {start_in((await call(harness, endpoint, "resume")).get("warnings"))}
    for target in ({"endpoint": endpoint["id"]}, {}):
        starts.add(start_in((await recover(harness, since=None, dry_run=True, **target))["warnings"]))
    (start,) = starts
    assert len(signals["passed_events"]) == bool(start)  # It names the resume, because the endpoint was paused.
    assert start_in((await harness.get("/v1/signals?check_turned_off=true")).json()["passed_events"]) == start
    return start


async def accept(harness, endpoint):
    """Follow the offer, and return the receipts that are then queued."""
    start = await offered(harness, endpoint)
    await recover(harness, since=None, endpoint=endpoint["id"], turned_off_since=start)
    assert await offered(harness, endpoint) is None
    return set(await pending(harness, endpoint))


async def diagnosis(harness, receipt):
    return (await harness.get(f"/v1/receipts/{receipt}")).json()["diagnosis"]


@pytest.fixture
async def pinned(harness, organization):
    organization.act_in()
    await harness.send("PATCH", "/v1/tenants/acct_org", {"endpoint_defaults": {"channels": ["v1"]}})
    organization.act_in("ada")


@pytest.mark.parametrize("is_backfilled", [False, True])
@pytest.mark.parametrize(("before", "after"), [([], ["v1"]), (["v1"], ["v2"]), (["v1"], ["v1", "v2"])])
@pytest.mark.usefixtures("pinned")
async def test_later_version_changes_neither_the_offer_nor_its_events(harness, before, after, is_backfilled):
    endpoint = await harness.create(when_disabled="skip")
    await move(harness, endpoint, *before)
    await act(harness, endpoint, "disable")
    passed = await post(harness, *before)
    if before:
        await post(harness, "v2")
    await act(harness, endpoint, "resume")
    if before:
        await post(harness, "v1"), await post(harness, "v2")
        await succeed(harness)
    await move(harness, endpoint, *after)
    if is_backfilled:
        await harness.sql("update disabled_periods set began_without_channels = null, final_channels = null")
        await run_backfill(harness, "period_channels")

    assert await accept(harness, endpoint) == {passed}


@pytest.mark.usefixtures("pinned")
async def test_endpoint_that_is_pinned_while_turned_off_gets_the_unlabeled_events(harness):
    endpoint = await harness.create(when_disabled="skip")
    await move(harness, endpoint)
    await act(harness, endpoint, "disable")
    unlabeled = await post(harness)
    await move(harness, endpoint, "v1")
    own, _ = await post(harness, "v1"), await post(harness, "v2")
    await act(harness, endpoint, "resume")

    assert await accept(harness, endpoint) == {unlabeled, own}


async def test_offer_follows_the_channels_at_the_time(harness):
    endpoint = await harness.create(when_disabled="skip", channels=["eu", "asia"])
    await act(harness, endpoint, "disable")
    passed = {channel: await post(harness, channel) for channel in ("eu", "us", "asia")}
    await act(harness, endpoint, "resume")
    await move(harness, endpoint, "eu", "us")

    assert await accept(harness, endpoint) == {passed["eu"], passed["asia"]}


async def test_accepted_offer_does_not_return_with_a_new_event_type(harness):
    endpoint = await harness.create(when_disabled="skip", event_types=["invoice.paid"])
    await act(harness, endpoint, "disable")
    passed, _ = await post(harness), await post(harness, event_type="refund")
    await act(harness, endpoint, "resume")
    assert await accept(harness, endpoint) == {passed}

    await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"event_types": ["invoice.paid", "refund"]})

    assert (await harness.get("/v1/signals?check_turned_off=true")).json()["passed_events"] == []


async def test_doctor_makes_the_offer_until_a_dismissal(harness, organization):
    organization.act_in("ada")
    endpoint = await harness.create(when_disabled="skip")
    await act(harness, endpoint, "disable")
    await post(harness)
    assert start_in(await local_doctor(harness.database)) is None  # A user still wants it to be off.
    start = start_in(await call(harness, endpoint, "resume"))
    assert start
    assert start_in(await local_doctor(harness.database)) == start

    await call(harness, endpoint, "dismiss")

    assert start_in(await local_doctor(harness.database)) is None


async def test_dismissal_ends_the_offer_of_the_events_so_far(harness):
    endpoint = await harness.create(when_disabled="skip")
    await act(harness, endpoint, "disable")
    dismissed = await post(harness)
    assert (await call(harness, endpoint, "dismiss"))["dismissed"] == 1
    kept = await post(harness)
    await act(harness, endpoint, "resume")
    assert start_in(await diagnosis(harness, dismissed)) is None

    await recover(harness, since=None, endpoint=endpoint["id"], turned_off_since="2020-01-01")

    assert set(await pending(harness, endpoint)) == {kept}


async def test_dry_run_and_audit_log_count_what_a_dismissal_drops(harness):
    endpoint = await harness.create(when_disabled="skip")
    await act(harness, endpoint, "disable")
    await post(harness), await post(harness)

    preview = (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/dismiss", {"dry_run": True})).json()
    dismissal = await call(harness, endpoint, "dismiss")

    (entry,) = (await harness.get("/v1/audit?action=endpoint.dismiss")).json()["data"]
    assert (preview["dismissed"], dismissal["dismissed"], entry["details"]["count"]) == (2, 2, 2)


@pytest.mark.parametrize("is_sent", [True, False])
async def test_offer_that_is_too_large_to_count_ends_too(harness, is_sent):
    endpoint = await harness.create(when_disabled="skip", event_types=["invoice.paid"])
    await act(harness, endpoint, "disable")
    passed = await post(harness)
    for _ in range(MAX_EVENTS // 500 + 1):
        await harness.post_batch(500, "other")
    await act(harness, endpoint, "resume")

    if is_sent:
        assert await accept(harness, endpoint) == {passed}
    else:
        assert await offered(harness, endpoint)
        await call(harness, endpoint, "dismiss")
        assert await offered(harness, endpoint) is None


async def test_events_that_an_older_step_left_out_of_a_recovery_stay_on_offer(harness):
    endpoint = await harness.create(when_disabled="skip")
    await act(harness, endpoint, "disable")
    passed = {await post(harness) for _ in range(4)}
    await act(harness, endpoint, "resume")
    path = await start_recovery(harness, since=None, endpoint=endpoint["id"], turned_off_since="2020-01-01")
    while not await harness.count("replay_events"):
        assert await step(harness)
    await harness.sql("update recovery_tasks set phase = 'send', has_older_steps = true")

    shown = await finish(harness, path)

    assert shown["count"] < len(passed)
    assert start_in(shown["warnings"])
    assert await accept(harness, endpoint) == passed


async def test_event_that_was_canceled_during_the_recovery_is_offered_after_an_undo(harness):
    endpoint = await harness.create(when_disabled="skip")
    await act(harness, endpoint, "disable")
    receipt = await post(harness)
    await act(harness, endpoint, "resume")
    assert (await harness.send("POST", "/v1/receipts/cancel", {"receipt_ids": [receipt]})).status == 200
    await recover(harness, since=None, endpoint=endpoint["id"], turned_off_since="2020-01-01")

    await harness.send("POST", "/v1/receipts/uncancel", {"receipt_ids": [receipt]})

    assert await accept(harness, endpoint) == {receipt}


@pytest.mark.parametrize("has_other_endpoint", [False, True])
async def test_diagnosis_names_the_endpoint_and_the_command(harness, has_other_endpoint):
    endpoint = await harness.create(name="shop", when_disabled="skip", event_types=["invoice.paid"])
    if has_other_endpoint:
        await harness.create(name="other", event_types=["invoice.paid"])
    await act(harness, endpoint, "disable")
    passed, unsubscribed = await post(harness), await post(harness, event_type="refund")
    assert f"relay endpoints resume {endpoint['id']}" in (await diagnosis(harness, passed))["text"]
    await act(harness, endpoint, "resume")
    text = (await diagnosis(harness, passed))["text"]
    assert "shop" in text
    assert "shop" not in (await diagnosis(harness, unsubscribed))["text"]

    await recover(harness, since=None, endpoint=endpoint["id"], turned_off_since=start_in(text))

    assert set(await pending(harness, endpoint)) == {passed}
    assert start_in(await diagnosis(harness, passed)) is None


@pytest.mark.parametrize("other", [{}, {"endpoint": "shop", "missing_since": "2020-01-01"}])
async def test_period_needs_an_endpoint_and_no_other_period(harness, other):
    reply = await harness.send("POST", "/v1/recoveries", {"turned_off_since": "2020-01-01", **other})
    assert [error["pointer"] for error in reply.json()["errors"]] == ["/turned_off_since"]
