"""A filling volume is announced to the operator, rejects only new data, and needs no restart afterward."""

import os
from collections import Counter
from dataclasses import replace
from urllib.parse import urlsplit
from uuid import uuid4

import pytest

from relay.app.wiring.runtime import system_runtime
from relay.domain.auth.credentials import KEY_ACTOR_PREFIX
from relay.domain.delivery.attempt import OMITTED_SNIPPET
from relay.domain.disk import MAX_REPAIRS
from relay.store.disk.forecast import BACKLOG_SECONDS, DiskForecast
from relay.store.jobs.steps import StepFailed
from relay.store.maintenance.health import DISPATCHER, HealthStore
from relay.store.maintenance.retention import DEFAULT_RETENTION
from relay.store.recoveries.steps import RecoveryTaskSteps
from relay.store.recoveries.task import RecoveryLimits
from relay.store.replays.steps import ReplaySteps
from tests.services.resending.recoveries import finish, start
from tests.services.resending.replays import pending
from tests.support.credentials import TENANT, bearer
from tests.support.failing import exhaust, fail, gone, succeed, sweep
from tests.support.volumes import simulated_volume

EVENT = {"type": "invoice.paid", "payload": 1}


@pytest.fixture
def volume(harness, tmp_path):
    with simulated_volume(harness.relay.database, tmp_path) as simulated:
        yield simulated


async def test_warning_comes_first_and_deliveries_continue(harness, browser, volume):
    relay = harness.relay
    key = await relay.credentials.key("operator", "admin", "ingest")
    relay.default_headers[:] = [bearer(key.secret)]
    await browser.sign_in(key.secret)
    await relay.create()
    source = (
        await relay.send("POST", "/v1/sources", {"name": "shop", "provider": "token", "type_prefix": "shop"})
    ).json()
    await relay.post_event()
    assert (await browser.get("/console/")).values("data-disk") == ["ok"]

    volume.leave(150)
    assert "disk-low" in (await browser.get("/console/")).values("data-alert")
    assert (await relay.get("/readyz")).json()["warnings"]

    volume.leave(99)
    assert "disk-full" in (await browser.get("/console/")).values("data-alert")
    for path, body in (
        ("/v1/events", EVENT),
        ("/v1/events/batch", [EVENT]),
        (urlsplit(source["ingest_url"]).path, EVENT),
    ):
        assert (await relay.send("POST", path, body)).status == 503, path
    assert await relay.count("journal") == 1
    assert await relay.claim()

    volume.leave(101)
    await relay.post_event()


async def test_full_disk_fails_only_the_monitors_check(harness, volume):
    relay = harness.relay
    await HealthStore(relay.database).record_heartbeat(uuid4(), DISPATCHER)
    for free, status in ((150, 200), (99, 503), (101, 200)):
        volume.leave(free)
        replies = [await relay.get(path) for path in ("/readyz", "/readyz?for=intake", "/healthz")]
        assert [each.status for each in replies] == [status, 200, 200]
        assert ("disk" in replies[0].json()["checks"]) == (status == 503)


async def test_only_a_duplicate_gets_its_usual_response(harness, volume):
    relay = harness.relay
    old, new, expired = (EVENT | {"event_id": name} for name in ("old", "new", "expired"))
    first = await relay.post_event(idempotency_key="once")
    await relay.send("POST", "/v1/events/batch", [old, expired])
    await relay.sql("update idempotency_keys set expires_at = now() where key = 'expired'")
    volume.leave(99)

    assert await relay.post_event(idempotency_key="once") == first
    reply = await relay.send("POST", "/v1/events/batch", [new, old, EVENT, old, expired])
    assert [not entry.get("error") for entry in reply.json()["data"]] == [False, True, False, True, False]
    assert (await relay.send("POST", "/v1/events/batch?atomic=true", [old, new])).status == 503
    assert await relay.count("journal") == 3


async def test_recovery_waits_for_half_of_the_reserve_without_giving_up(harness, volume):
    relay = harness.relay
    endpoint = await relay.create()
    await relay.post_event()
    await exhaust(relay)
    recovery = await start(relay)
    volume.leave(49)
    for _ in range(RecoveryLimits().max_failures):
        with pytest.raises(StepFailed):
            await finish(relay, recovery)
        await relay.sql("update recovery_tasks set next_step_at = now()")
    volume.leave(51)
    await RecoveryTaskSteps(relay.database, entropy=os.urandom, limits=RecoveryLimits(settle_seconds=0)).take_step()
    await finish(relay, recovery)
    assert len(await pending(relay, endpoint)) == 1


async def test_backlog_keeps_the_space_for_its_attempts(harness, volume):
    relay, now = harness.relay, 0.0
    forecast = DiskForecast(relay.database, DEFAULT_RETENTION, replace(system_runtime(), monotonic=lambda: now))
    await relay.create()
    await relay.post_event()
    volume.leave(100.0001)
    await forecast.status()
    assert (await relay.send("POST", "/v1/events", EVENT)).status == 503

    await succeed(relay)
    now += BACKLOG_SECONDS
    await forecast.status()
    await relay.post_event()


async def test_replay_waits_for_space(harness, volume):
    relay = harness.relay
    await relay.post_event()
    endpoint = await relay.create()
    reply = await relay.send("POST", f"/v1/endpoints/{endpoint['id']}/replays", {"since": "2020-01-01", "mode": "all"})
    assert reply.status == 202, reply
    await relay.sql("update replays set next_step_at = now()")
    volume.leave(99)
    with pytest.raises(StepFailed):
        await ReplaySteps(relay.database, entropy=os.urandom).take_step()
    assert await relay.count("deliveries") == 0


async def test_only_the_operator_sees_the_disk(harness, browser, volume):
    await harness.relay.post_event()
    volume.leave(99)
    await harness.relay.credentials.key("operator")
    await browser.sign_in((await harness.relay.credentials.key("admin")).secret)
    page = await browser.get("/console/")
    assert (page.status, page.values("data-disk")) == (200, [])
    assert "disk-full" not in page.values("data-alert")


async def test_retries_continue_without_using_up_the_reserve(harness, browser, volume):
    relay = harness.relay
    await relay.create()
    receipt = (await relay.post_event())["receipt_id"]
    for free in (76, 74, 74):
        volume.leave(free)
        await fail(relay)
        (delivery,) = (await relay.get(f"/v1/receipts/{receipt}")).json()["deliveries"]
        assert delivery["history_omitted"] is (free < 75)
    assert (await relay.get(f"/v1/deliveries/{delivery['id']}")).json()["history_omitted"]
    await browser.sign_in((await relay.credentials.key("admin")).secret)
    assert "data-history-omitted" in (await browser.get(f"/console/receipts/{receipt}")).markup
    await exhaust(relay)
    stored = await relay.sql("select attempt, snippet from delivery_attempts order by attempt")
    assert [tuple(row) for row in stored] == [(1, "thanks"), (4, OMITTED_SNIPPET)]


async def test_last_half_of_the_reserve_is_only_for_repairs(harness, volume):
    relay = harness.relay
    endpoint = f"/v1/endpoints/{(await relay.create())['id']}"
    resend = f"/v1/receipts/{(await relay.post_event())['receipt_id']}/redrive"
    await exhaust(relay)
    volume.leave(49)
    assert (await relay.send("POST", resend)).status == 503
    assert (await relay.send("POST", "/v1/sources", {"name": "shop", "provider": "token"})).status == 503
    for action in ("pause", "resume"):
        assert (await relay.send("POST", f"{endpoint}/{action}")).status == 200
    volume.leave(51)
    assert (await relay.send("POST", resend)).status < 300


async def test_endless_edits_stop_without_blocking_another_key(harness, volume):
    relay = harness.relay
    pause = f"/v1/endpoints/{(await relay.create())['id']}/pause"
    looping, other = [bearer((await relay.credentials.key("admin")).secret) for _ in range(2)]
    volume.leave(49)
    relay.default_headers[:] = [looping]
    for _ in range(MAX_REPAIRS):
        assert (await relay.send("POST", pause)).status == 200
    assert (await relay.send("POST", pause)).status == 503
    relay.default_headers[:] = [other]
    assert (await relay.send("POST", pause)).status == 200
    relay.default_headers[:] = [looping]
    for free in (51, 49):
        volume.leave(free)
        assert (await relay.send("POST", pause)).status == 200


async def test_full_disk_omits_no_operational_event(harness, volume):
    relay = harness.relay
    await relay.create()
    await relay.sql("update tenants set operational_events = true")
    claims = []
    for _ in range(5):
        await relay.post_event()
        claims.append(await relay.claim())
    await relay.create(name="alerts", event_types=["relay.*"])
    volume.leave(10)
    for claim in claims[:3]:
        await exhaust(relay, claim)
    await succeed(relay, claims[3])
    await gone(relay, claims[4])
    volume.leave(76)
    await sweep(relay)
    types = Counter(row[0].rpartition(".")[2] for row in await relay.sql("select type from journal"))
    assert [types[each] for each in ("exhausted", "failing", "recovered", "disabled")] == [3, 1, 1, 1]


@pytest.mark.parametrize(
    ("path", "body"), [("/v1/erasures", {"subject": "user_1"}), ("/v1/dead-letters/discard", {"reason": "exhausted"})]
)
async def test_endless_removals_stop(harness, volume, path, body):
    relay = harness.relay
    key = await relay.credentials.key("admin")
    relay.default_headers[:] = [bearer(key.secret)]
    volume.leave(49)
    for _ in range(MAX_REPAIRS - 1):
        relay.api.state.deps.disk.require_space_for_repair(TENANT, KEY_ACTOR_PREFIX + key.name)
    assert (await relay.send("POST", path, body)).status < 300
    assert (await relay.send("POST", path, body)).status == 503
