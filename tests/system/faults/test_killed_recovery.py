"""`relay recover` survives SIGKILL in the middle of a step, and an ordered endpoint gets every event in order."""

import asyncio
import json
import signal

import asyncpg

from relay.store.replays.steps import PAGE_SIZE
from tests.support.installation import SHORT_LEASE, UNLIMITED, api, eventually, kill
from tests.system.chaos.model import Customer, Endpoint
from tests.system.chaos.receiver import Receiver
from tests.system.chaos.responses import GONE, OK

DEADLINE = 120.0

# Block the second page's step at its last write, when it has already queued its deliveries.
BLOCK_SECOND_PAGE = """
    select pg_advisory_lock(1);
    create function block() returns trigger language plpgsql set lock_timeout = 0 as
        $$ begin perform pg_advisory_xact_lock(1); return new; end $$;
    create trigger block before update on recoveries for each row
        when (old.counts -> 'redriven' > '0' and new.counts <> old.counts) execute function block();
"""
IS_BLOCKED = "select count(*) from pg_locks where locktype = 'advisory' and objid = 1 and not granted"


async def test_killed_recovery_finishes_in_order(installation):
    gateway, dispatcher = installation.gateway(), installation.dispatcher(**SHORT_LEASE)
    installation.environment["RELAY_URL"] = gateway.url
    shop, posted = Endpoint("shop", Customer("ada"), "push", ["order.paid"]), []

    def post(count, statuses=(OK,)):
        batch = [{"type": "order.paid", "payload": {"statuses": statuses}}] * count
        results = client.post("/v1/events/batch", json=batch).raise_for_status().json()["data"]
        posted.extend(each["event_id"] for each in results)

    async def until(sql, *arguments):
        await eventually(lambda: installation.value(sql, *arguments), DEADLINE, sql)

    with api(gateway) as client, Receiver({"shop": shop}) as receiver:
        options = {"name": "shop", "event_types": shop.types, "ordering": "endpoint", "when_disabled": "skip"}
        client.post("/v1/endpoints", json={"url": f"{receiver.url}/shop", **options, **UNLIMITED}).raise_for_status()
        post(1, statuses=(GONE, OK))
        post(3)
        await until("select status = 'disabled' from endpoints")
        post(PAGE_SIZE)  # With the earlier ones, these fill more than a page.

        holder = await asyncpg.connect(installation.dsn)
        try:
            await holder.execute(BLOCK_SECOND_PAGE)
            arguments = ("recover", "--since", "1h", "--endpoint", "shop", "--json")
            command = asyncio.create_task(asyncio.to_thread(installation.run, *arguments))
            await until(IS_BLOCKED)
            post(3)
            kill(dispatcher.worker(), signal.SIGKILL)
        finally:
            await holder.close()

        assert json.loads((await command).stdout)["status"] == "done"
        await until("select count(*) = $1 from deliveries where status = 'delivered'", len(posted))

    accepted = [(each.at, event) for event, arrivals in shop.arrivals.items() for each in arrivals if each.status == OK]
    assert [event for _, event in sorted(accepted)] == posted
