"""Background jobs take turns between tenants, and a stuck one holds up no other."""

import asyncio

import asyncpg
import pytest

from relay.dispatcher.maintenance.jobs import JobRunner, deletion_steps, erasure_steps, replay_steps
from relay.dispatcher.maintenance.poller import WorkPoller
from relay.domain.events.subject import subject_digest
from relay.domain.telemetry.events import Loop, LoopCrashed, LoopHeldUp
from relay.store.erasure.customers import CustomerDeletions
from relay.store.erasure.payloads import ErasureStore
from relay.store.maintenance.jobs import failing_jobs
from relay.store.maintenance.pending_work import PendingWork
from tests.api.harness import new_id
from tests.api.v1.test_replays import start, steps
from tests.support.installation import eventually
from tests.support.runtime import fast_runtime

DEADLINE = 20.0


async def run_jobs(harness, loop, kinds, runtime, emit):
    poller = WorkPoller(PendingWork(harness.database), runtime=runtime, emit=emit)
    await JobRunner(loop, kinds, poller=poller, runtime=runtime, emit=emit).run()


async def start_replay(harness, _):
    return await start(harness, await harness.create())


async def start_erasure(harness, tenant):
    erasure, _ = await ErasureStore(harness.database, batch=1).start(tenant, new_id(), subject_digest("someone"))
    return f"/v1/erasures/era_{erasure.id.hex}"


async def start_deletion(harness, tenant):
    await CustomerDeletions(harness.database).start(tenant)


@pytest.mark.parametrize(
    ("start_job", "running"),
    [
        (start_replay, "replays where finished_at is null"),
        (start_erasure, "erasures where finished_at is null"),
        (start_deletion, "customer_deletions"),
    ],
)
async def test_stuck_job_shows_its_error_while_others_finish(harness, organization, start_job, running):
    async def remaining(count):
        return await harness.count(running) == count

    paths, emitted, ada = {}, [], organization.customers["ada"]
    for uid in ("ada", "bob"):
        organization.act_in(uid)
        for _ in range(2):
            await harness.post_event(Relay_Subject="someone")
        paths[uid] = await start_job(harness, organization.customers[uid])
    organization.act_in("ada")
    loop = Loop.REPLAYER if start_job is start_replay else Loop.ERASER
    assert loop not in await PendingWork(harness.database).idle_loops()
    kinds = [
        replay_steps(steps(harness), lambda: None, emitted.append),
        erasure_steps(ErasureStore(harness.database), emitted.append),
        deletion_steps(CustomerDeletions(harness.database, settle_seconds=0)),
    ]
    holder = await asyncpg.connect(harness.dsn)
    await holder.execute("begin")
    await holder.execute("select from receipts where tenant = $1 for update", ada)
    runner = asyncio.create_task(run_jobs(harness, Loop.ERASER, kinds, fast_runtime(0.1), emitted.append))
    try:
        await eventually(lambda: remaining(1), DEADLINE, "the other tenant's job")
        await eventually(lambda: failing_jobs(harness.database, 10), DEADLINE, "the error")
        (failing,) = await failing_jobs(harness.database, 10)
        assert failing.tenant == ada
        if paths["ada"]:
            assert (await harness.get(paths["ada"])).json()["last_error"] == failing.last_error
        await holder.execute("rollback")
        await eventually(lambda: remaining(0), DEADLINE, "the stuck job")
    finally:
        runner.cancel()
        await asyncio.wait([runner])
        await holder.close()

    assert any(isinstance(each, LoopHeldUp) and ada in each.reason for each in emitted)
    if paths["ada"]:
        assert (await harness.get(paths["ada"])).json()["last_error"] is None


async def test_failing_job_is_reported_and_backs_off_up_to_a_minute(harness):
    await harness.post_event()
    await start_replay(harness, None)
    await harness.sql("alter table replay_events add constraint broken check (false)")
    await harness.sql("update replays set failures = 5000")
    emitted = asyncio.Queue()
    kinds = [replay_steps(steps(harness), lambda: None, emitted.put_nowait)]
    runner = asyncio.create_task(run_jobs(harness, Loop.REPLAYER, kinds, fast_runtime(1), emitted.put_nowait))
    try:
        async with asyncio.timeout(DEADLINE):
            assert [type(await emitted.get()) for _ in range(2)] == [LoopHeldUp, LoopCrashed]
    finally:
        runner.cancel()
        await asyncio.wait([runner])
        await harness.sql("alter table replay_events drop constraint broken")

    assert await steps(harness).take_step() is None
    assert await harness.count("replays where next_step_at <= now() + interval '1 minute'") == 1


async def test_tenant_with_many_jobs_gets_one_turn(harness, organization):
    for uid, count in (("ada", 3), ("bob", 1)):
        organization.act_in(uid)
        await harness.post_event()
        for _ in range(count):
            await start_replay(harness, None)
    shared = steps(harness)

    for _ in range(2):
        await shared.take_step()

    assert len(await harness.sql("select distinct tenant from replays where status = 'done'")) == 2
