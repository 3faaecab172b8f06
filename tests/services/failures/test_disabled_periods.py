"""The database records when and why an endpoint was disabled, and which events fell into that period."""

from importlib.resources import files

import pytest

from tests.gateway.api.harness import ENDPOINTS
from tests.services.failures.disabling import act, disable

SKIPPED = "select r.id from receipts r join disabled_periods p on p.skips and p.rules_versions @> r.rules_version"


@pytest.mark.parametrize("cause", ["manual", "failing", "gone"])
@pytest.mark.parametrize("before_upgrade", [False, True])
async def test_period_has_its_cause_and_exactly_the_skipped_events(harness, cause, before_upgrade):
    endpoint = await harness.create(when_disabled="skip", disable_after_seconds=60)
    await disable(harness, endpoint, cause)
    skipped = await harness.post_event()
    if before_upgrade:
        await harness.sql("delete from disabled_periods")
        migrations = (files("relay.store") / "migrations").iterdir()
        (backfill,) = (each for each in migrations if each.name.endswith("disabled_periods.backfill.sql"))
        await harness.sql(backfill.read_text(), None)
    await act(harness, endpoint, "resume")
    await harness.post_event()

    (period,) = await harness.sql("select * from disabled_periods")
    assert period["cause"] == cause
    assert period["disabled_at"] < period["enabled_at"]
    assert ["rcp_" + row["id"].hex for row in await harness.sql(SKIPPED)] == [skipped["receipt_id"]]


async def test_period_notes_a_change_to_skip(harness):
    endpoint = await harness.create()
    await act(harness, endpoint, "disable")
    assert await harness.count("disabled_periods where not skips") == 1
    await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"when_disabled": "skip"})
    assert await harness.count("disabled_periods where skips and enabled_at is null") == 1
