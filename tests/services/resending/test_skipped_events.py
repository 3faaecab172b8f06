"""Skipped events stay out of unfiltered lists and bulk actions, and a dismissal discards them."""

import os

import pytest

from relay.store.dead_letters.dismissal import BATCH
from relay.store.dead_letters.jobs import BulkSteps
from tests.gateway.api.harness import ENDPOINTS
from tests.services.failures.disabling import act
from tests.services.ordering.ordered_events import claim, drain, post
from tests.services.resending import replays
from tests.services.resending.recoveries import finish, outage, start, step
from tests.services.resending.replays import pending
from tests.support.backfills import install_released_function, run_backfill
from tests.support.consistency import assert_consistent_through
from tests.support.failing import exhaust

LETTERS = "/v1/dead-letters"


async def dismiss(harness, endpoint, **fields):
    reply = await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/dismiss", fields)
    assert reply.status == 200, reply
    return reply.json()["dismissed"], reply.json()["more"]


async def missing(harness, endpoint):
    health = (await harness.get(f"{ENDPOINTS}/{endpoint['id']}/health")).json()
    return health["dead"], health["skipped"]


@pytest.mark.parametrize("scope", [{}, {"tenant": "*"}])
@pytest.mark.parametrize(
    ("selection", "count", "omits_skipped"),
    [
        ({}, 1, True),
        ({"type": "invoice.*"}, 1, True),
        ({"reason": "permanent_failure"}, 1, False),
        ({"reason": "endpoint_disabled"}, 3, False),
        ({"consumer": "ledger"}, 4, False),
    ],
)
async def test_list_resend_and_discard_share_one_selection(harness, scope, selection, count, omits_skipped):
    endpoint, _ = await outage(harness, 3, "gone", name="ledger")
    await act(harness, endpoint, "resume")
    query = "&".join(f"{name}={value}" for name, value in (scope | selection).items())

    page = (await harness.get(f"{LETTERS}?{query}")).json()
    assert (len(page["data"]), page.get("omits_skipped", False)) == (count, omits_skipped)
    for action, dry_run in (("redrive", True), ("discard", True), ("discard", False)):
        path = f"{LETTERS}/{action}?tenant=*" if scope else f"{LETTERS}/{action}"
        result = (await harness.send("POST", path, selection | {"dry_run": dry_run})).json()
        assert (result["count"], result.get("omits_skipped", False)) == (count, omits_skipped)
    assert sum(await missing(harness, endpoint)) == 4 - count


async def test_queue_depth_counts_what_the_unfiltered_list_shows(harness):
    await outage(harness, 3, "gone")
    assert (await harness.get("/v1/signals")).json()["depth"]["dead"] == 1


async def test_each_call_counts_only_what_it_passed_as_left_alone(harness):
    deleted = await harness.create(name="deleted", event_types=["a"])
    await harness.create(name="working", event_types=["b"])
    for event_type in "abab":
        await harness.post_event(event_type)
        await exhaust(harness)
    await harness.send("DELETE", f"{ENDPOINTS}/{deleted['id']}")

    first = (await harness.send("POST", f"{LETTERS}/redrive", {"limit": 1})).json()
    second = (await harness.send("POST", f"{LETTERS}/redrive", {"limit": 1, "cursor": first["next_cursor"]})).json()

    assert first["left_alone"] == second["left_alone"] == {"endpoint_removed": 1}


async def test_dismissal_takes_failures_only_on_request(harness):
    endpoint, _ = await outage(harness, 3, "gone")
    assert await dismiss(harness, endpoint) == (3, False)
    await harness.post_event()
    assert await missing(harness, endpoint) == (1, 1)
    assert await dismiss(harness, endpoint, failed=True) == (2, False)
    assert await missing(harness, endpoint) == (0, 0)
    await assert_consistent_through(harness.database)


async def test_dismissal_spares_a_deleted_endpoint_with_the_same_name(harness):
    deleted, _ = await outage(harness, 2, "gone", name="ledger")
    await harness.send("DELETE", f"{ENDPOINTS}/{deleted['id']}")
    endpoint = await harness.create(name="ledger")
    assert await dismiss(harness, endpoint, failed=True) == (0, False)


async def test_dismissing_a_failure_releases_its_ordering_key(harness):
    endpoint = await harness.create(ordering="key")
    await post(harness, "first", "second")
    await exhaust(harness, (await claim(harness))["first"])
    assert await drain(harness) == []
    await dismiss(harness, endpoint, failed=True)
    assert await drain(harness) == ["second"]


async def test_recovery_waits_for_a_large_dismissal_and_sends_only_later_events(harness):
    endpoint, (failed, *_) = await outage(harness, 3, "gone")
    for _ in range(BATCH // 100):
        await harness.post_batch(100)
    assert await dismiss(harness, endpoint) == (BATCH, True)
    await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"name": "renamed"})
    later = await harness.post_event()
    path = await start(harness, endpoint=endpoint["id"])
    for _ in range(10):
        await step(harness)
    assert await pending(harness, endpoint) == {}

    while await BulkSteps(harness.database, entropy=os.urandom, batch=2).take_step():
        pass
    await finish(harness, path)

    assert (await pending(harness, endpoint)).keys() == {failed["receipt_id"], later["receipt_id"]}
    assert await harness.count("audit where action = 'dead_letters.discard'") == 2
    await assert_consistent_through(harness.database)


async def resume_during_a_large_dismissal(harness):
    """Return an endpoint with 3 dismissed events left to discard, its failed event, and one that it skipped later."""
    endpoint, (failed, *_) = await outage(harness, 3, "gone")
    for _ in range(BATCH // 100):
        await harness.post_batch(100)
    assert await dismiss(harness, endpoint) == (BATCH, True)
    later = await harness.post_event()
    await act(harness, endpoint, "resume")
    return endpoint, failed, later


async def test_bulk_resend_leaves_the_rest_of_a_large_dismissal_alone(harness):
    endpoint, failed, later = await resume_during_a_large_dismissal(harness)

    for dry_run in (True, False):
        wanted = {"consumer": endpoint["name"], "dry_run": dry_run}
        result = (await harness.send("POST", "/v1/dead-letters/redrive", wanted)).json()
        assert (result["count"], result["left_alone"]) == (2, {"dismissed": 3})

    assert (await pending(harness, endpoint)).keys() == {failed["receipt_id"], later["receipt_id"]}


async def test_replay_waits_for_a_large_dismissal_and_sends_only_later_events(harness):
    endpoint, _, later = await resume_during_a_large_dismissal(harness)
    await replays.start(harness, endpoint, "missing")
    await replays.finish(harness)
    assert await pending(harness, endpoint) == {}

    while await BulkSteps(harness.database, entropy=os.urandom).take_step():
        pass
    await harness.sql("update replays set next_step_at = now()")
    await replays.finish(harness)

    assert (await pending(harness, endpoint)).keys() == {later["receipt_id"]}


async def test_upgrade_discards_the_failed_tests(harness):
    endpoint = await harness.create()
    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test")
    await harness.post_event()
    await harness.sql("alter table deliveries disable trigger a_dead_letter_is_noted")
    await harness.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    await harness.sql("alter table deliveries enable trigger a_dead_letter_is_noted")
    assert await missing(harness, endpoint) == (2, 0)

    await install_released_function(harness, "discard_failed_test")
    await run_backfill(harness, "discard_endpoint_tests")

    assert [letter["type"] for letter in await harness.pages(LETTERS)] == ["invoice.paid"]
    await assert_consistent_through(harness.database)
