"""The shop example, while every part of it is killed at random."""

import asyncio
import os
import random
import signal
import sys
from collections import defaultdict
from pathlib import Path

import psycopg
import pytest

from tests.docs.tree import ROOT
from tests.support.installation import SHORT_LEASE, Service, add_endpoint, eventually, free_port

pytestmark = pytest.mark.slow

SEED = int(os.environ.get("RELAY_SHOP_SEED", "1"))
ROUNDS = 3
WAIT_SECONDS = 240
SECRET = "the shop's signing secret"


async def test_every_committed_order_takes_effect_once_and_in_order(installation, database_dsn, tmp_path):
    gateway, port = installation.gateway(), free_port()
    dispatcher = installation.dispatcher(**SHORT_LEASE, breaker_cooldown_secs="0.1", breaker_max_cooldown_secs="0.3")
    add_endpoint(gateway, f"http://127.0.0.1:{port}/", ordering="key", secret=SECRET)
    environment = {
        "HOME": str(installation.directory),
        "PYTHONPATH": str(ROOT / "clients/python/src"),
        "RELAY_URL": gateway.url,
        "WEBHOOK_SECRET": SECRET,
        **dict.fromkeys(("DATABASE_URL", "SHOP_DATABASE_URL", "RECEIVER_DATABASE_URL"), database_dsn),
    }

    def start(name, *args):
        service = Service(name, args, environment, tmp_path / f"{name}.log", program=Path(sys.executable))
        installation.services.append(service)
        service.start()
        return service

    def query(sql):
        with psycopg.connect(database_dsn) as db:
            return db.execute(sql).fetchall()

    async def wait_until(sql):
        async def is_true():
            return query("select to_regclass('order_history')")[0][0] and query(sql)[0][0]

        await eventually(is_true, WAIT_SECONDS, sql)

    shop = str(ROOT / "examples/shop/app.py")
    assert start("first-orders", shop, "--orders=5").wait() == 0
    app = start("app", shop, "--orders=100000")
    forwarder = start("forwarder", "-m", "relay_client", "forward")
    receiver = start("receiver", str(ROOT / "examples/shop/receiver.py"), f"--port={port}")

    rng, parts = random.Random(SEED), [app, forwarder, gateway, dispatcher, receiver]
    for victim in [each for _ in range(ROUNDS) for each in rng.sample(parts, len(parts))]:
        # Wait for a new order to arrive, so that every part is working when one is killed.
        [(newest,)] = query("select max(id) from orders")
        await wait_until(f"select max(order_id) > {newest} from order_history")  # noqa: S608 - an integer
        await asyncio.sleep(rng.random())
        victim.kill()
        victim.start()
    app.kill()
    assert start("last-orders", shop, "--orders=0").wait() == 0
    await wait_until("select not exists (select from relay_outbox)")

    orders = [order for (order,) in query("select id from orders")]
    await installation.wait_until_delivered(3 * len(orders), WAIT_SECONDS)
    history = defaultdict(list)
    for order, event_type in query("select order_id, type from order_history order by id"):
        history[order].append(event_type)
    assert history == {order: ["order.created", "order.paid", "order.shipped"] for order in orders}
    assert len(orders) < max(orders), "no order was rolled back"
    forwarder.signal(signal.SIGTERM)
    assert forwarder.wait() == 0
