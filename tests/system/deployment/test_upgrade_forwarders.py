"""Forwarders and gateways upgrade in any order, also while a batch has a rejected event."""

import asyncio
import subprocess
import sys
from contextlib import nullcontext

import psycopg
import pytest

from relay_client import outbox
from tests.support.forwarding import SqsQueue, item, payloads, start, stop, wait_for
from tests.support.installation import api
from tests.support.outbox import count_rows, drop_tables
from tests.support.releases import PREVIOUS, ROOT, ReleasedCode

pytestmark = pytest.mark.slow

FORWARD_ONCE = """
import sys
from relay_client import Relay, outbox
assert outbox.__file__.startswith(sys.argv[3])
print(outbox.forward(sys.argv[1], Relay(sys.argv[2]), once=True))
"""


def start_gateway(installation):
    """Start a gateway that rejects the payload 2."""
    gateway = installation.gateway()
    with api(gateway) as client:
        client.put("/v1/schemas/order.paid/v1", json={"not": {"const": 2}}).raise_for_status()
    return gateway


async def test_broker_forwarder(installation, moto, tmp_path):
    gateway = start_gateway(installation)
    source, rejected = SqsQueue(moto), SqsQueue(moto, fifo=False)
    messages = [item(1), item(2), item(3), item(4, type="not a type"), item(5)]
    source.send((f"order-{number}", body) for number, body in enumerate(messages))

    with ReleasedCode(PREVIOUS, tmp_path).running_in(installation):
        older = start(installation, gateway, source, "--dead-letter", rejected.url)
    wait_for(older, forwarded=3, dead_lettered=2)
    stop(older)
    assert (sorted(await payloads(installation, 3)), source.backlog()) == ([b"1", b"3", b"5"], 0)
    assert {body for body, _ in rejected.read()} == {messages[1], messages[3]}


@pytest.mark.parametrize("older", ["forwarder", "gateway"])
async def test_outbox_forwarder(installation, shared_dsn, tmp_path, older):
    with ReleasedCode(PREVIOUS, tmp_path).running_in(installation) if older == "gateway" else nullcontext():
        gateway = start_gateway(installation)
    ReleasedCode(PREVIOUS, tmp_path, "clients/python")
    client = str((tmp_path if older == "forwarder" else ROOT) / "clients/python/src")
    with psycopg.connect(shared_dsn, autocommit=True) as db:
        drop_tables(db)
        outbox.create_table(db)
        with db.transaction():
            for payload in (1, 2, 3):
                outbox.enqueue(db, "order.paid", payload)

        command = [sys.executable, "-c", FORWARD_ONCE, shared_dsn, gateway.url, client]
        for expected in ("2", "0"):
            forwarded = await asyncio.to_thread(
                subprocess.check_output, command, env={"PYTHONPATH": client}, text=True, timeout=120
            )
            assert forwarded.strip() == expected
            assert (sorted(await payloads(installation, 2)), count_rows(db)) == ([b"1", b"3"], 1)
            await installation.fetch("update idempotency_keys set expires_at = now()")
        drop_tables(db)


async def test_this_forwarder_works_with_the_previous_gateway(installation, moto, tmp_path):
    with ReleasedCode(PREVIOUS, tmp_path).running_in(installation):
        gateway = installation.gateway()
    source, rejected = SqsQueue(moto), SqsQueue(moto, fifo=False)
    source.send([("a", item(1)), ("b", item(2, type="not a type"))])
    forwarder = start(installation, gateway, source, "--dead-letter", rejected.url)
    wait_for(forwarder, forwarded=1, dead_lettered=1)
    stop(forwarder)
    assert (await payloads(installation, 1), source.backlog()) == ([b"1"], 0)
