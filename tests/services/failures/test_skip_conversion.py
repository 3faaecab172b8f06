"""Convert the events that were skipped without a delivery. In test_upgrade_skips.py, the real release stores them."""

import os

import pytest

from relay.store.jobs.steps import StepFailed
from relay.store.upgrade.skips import SkipConversionSteps
from tests.gateway.api.harness import ENDPOINTS
from tests.services.failures.disabling import disable
from tests.services.resending import recoveries, replays
from tests.support.backfills import run_backfill

OLD_FORM = """
with skipped as (
    delete from deliveries d where d.dead_reason = 'endpoint_disabled' returning d.receipt_id
), closed as (
    update receipts set expected = 0, outcome = 'no_subscribers', closed_at = now()
    where id in (select receipt_id from skipped)
), periods as (
    update disabled_periods set missing_versions = rules_versions returning *
), subscriptions as (
    insert into skipped_subscriptions (endpoint_id, tenant, from_version, event_types, channels)
    select e.id, e.tenant, 0, e.event_types, e.channels from endpoints e
)
insert into skip_conversions (tenant, endpoint_id, versions, since, until)
select e.tenant, e.id, p.rules_versions, p.disabled_at, now() from periods p join endpoints e on e.id = p.endpoint_id
"""


async def skip_in_old_form(harness, count):
    endpoint = await harness.create(when_disabled="skip", event_types=["invoice.paid"])
    await disable(harness, endpoint, "gone")
    await harness.post_batch(100, "other.type")
    events = await harness.post_batch(count)
    await harness.sql(OLD_FORM)
    return f"{ENDPOINTS}/{endpoint['id']}", events


async def convert(harness):
    steps = SkipConversionSteps(harness.database, os.urandom, batch=2)
    while await steps.take_step():
        pass


async def skipped(harness, path):
    return (await harness.get(f"{path}/health")).json()["skipped"]


async def test_each_event_gets_one_dead_letter_that_is_as_old_as_the_event(harness):
    path, events = await skip_in_old_form(harness, 5)
    await harness.send("DELETE", f"/v1/receipts/{events[0]['receipt_id']}/payload")

    await convert(harness)

    assert await skipped(harness, path) == 4
    assert await harness.count("deliveries d join journal j using (receipt_id) where d.dead_at = j.committed_at") == 4
    assert await harness.count("receipts where outcome is null and expected = 1") == 5
    assert await harness.count("skip_conversions") == 0


@pytest.mark.parametrize("is_undone_by_older_code", [False, True])
async def test_canceled_event_is_converted_after_its_undo(harness, is_undone_by_older_code):
    path, events = await skip_in_old_form(harness, 2)
    selection = {"receipt_ids": [events[0]["receipt_id"]]}
    await harness.send("POST", "/v1/receipts/cancel", selection)
    await convert(harness)
    assert await skipped(harness, path) == 1

    await harness.send("POST", "/v1/receipts/uncancel", selection)
    if is_undone_by_older_code:
        await harness.sql("delete from skip_conversions")
        await run_backfill(harness, "repeat_skip_conversions")
    await convert(harness)

    assert await skipped(harness, path) == 2


async def test_dry_run_of_a_recovery_waits_for_the_conversion(harness):
    await skip_in_old_form(harness, 2)
    (endpoint,) = await harness.pages(ENDPOINTS)
    path = await recoveries.start(harness, endpoint=endpoint["id"], dry_run=True)
    for _ in range(10):
        await recoveries.step(harness)
    assert (await harness.get(path)).json()["status"] == "running"

    await convert(harness)

    counted = await recoveries.finish(harness, path)
    sent = await recoveries.recover(harness, endpoint=endpoint["id"])
    assert counted["count"] == sent["count"] == 3


@pytest.mark.parametrize("dry_run", [True, False])
async def test_resend_of_failures_waits_for_the_conversion(harness, dry_run):
    endpoint_path, _ = await skip_in_old_form(harness, 2)
    endpoint = (await harness.send("POST", f"{endpoint_path}/resume")).json()
    path = await replays.start(harness, endpoint, "failed", dry_run=dry_run)
    for _ in range(3):
        await replays.steps(harness).take_step()

    await convert(harness)
    await harness.sql("update replays set next_step_at = now()")
    await replays.finish(harness)

    assert (await harness.get(path)).json()["count"] == 3


async def test_job_whose_events_were_dismissed_converts_nothing(harness):
    path, _ = await skip_in_old_form(harness, 2)
    await harness.sql("update disabled_periods set missing_versions = 'empty'")

    await convert(harness)

    assert (await skipped(harness, path), await harness.count("skip_conversions")) == (0, 0)


@pytest.mark.parametrize(("is_converted", "is_offered"), [(True, True), (False, False)])
async def test_dismissal_limits_the_offer_only_if_its_events_have_no_dead_letters(harness, is_converted, is_offered):
    path, _ = await skip_in_old_form(harness, 2)
    await harness.sql("update disabled_periods set dismissed_until = null")
    if is_converted:
        await convert(harness)
    await harness.send("POST", f"{path}/dismiss")
    await harness.send("POST", f"{path}/resume")

    changed = await harness.send("PATCH", path, {"event_types": ["invoice.paid", "other.type"]})

    assert ("--missing-since" in str(changed.json().get("warnings"))) is is_offered


async def test_dismissal_of_an_earlier_period_keeps_unconverted_events(harness):
    path, _ = await skip_in_old_form(harness, 2)
    await harness.send("POST", f"{path}/dismiss", {"until": "2020-01-01T00:00:00Z"})

    await convert(harness)

    assert await skipped(harness, path) == 2


async def test_failing_conversion_holds_up_no_other(harness):
    path, _ = await skip_in_old_form(harness, 2)
    await harness.sql(
        "insert into skip_conversions (tenant, endpoint_id, versions, since, until, next_step_at)"
        " select tenant, endpoint_id, versions, '-infinity', until, '2020-01-01' from skip_conversions"
    )

    with pytest.raises(StepFailed):
        await convert(harness)
    await harness.sql("update skip_conversions set next_step_at = 'infinity' where failures > 0")
    await convert(harness)

    assert (await skipped(harness, path), await harness.count("skip_conversions")) == (2, 1)
