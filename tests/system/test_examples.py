"""Run the programs in `examples/` against a live Relay."""

import asyncio
import re
import socket
import subprocess
import sys
from contextlib import asynccontextmanager
from uuid import uuid4

import pytest

from tests.docs.tree import ROOT
from tests.support.installation import add_endpoint, api, eventually

SECRET = "the example receiver's secret"
PAYLOAD = '{"order": 1042}'
WAIT_SECONDS = 60


@asynccontextmanager
async def run_receiver(program, secret):
    """Yield the receiver's URL, and a function that stops it and returns the lines that it printed."""
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        ROOT / "examples" / program,
        "--port=0",
        env={"WEBHOOK_SECRET": secret},
        stdout=subprocess.PIPE,
    )

    async def stop():
        if process.returncode is None:
            process.terminate()
        output, _ = await process.communicate()
        return output.decode().splitlines()

    try:
        banner = await asyncio.wait_for(process.stdout.readline(), WAIT_SECONDS)
        (url,) = re.findall(r"http://\S+", banner.decode())
        yield url, stop
    finally:
        await stop()


@pytest.fixture
async def example_receiver():
    async with run_receiver("receiver.py", SECRET) as receiver:
        yield receiver


def produce(running, key, payload=PAYLOAD):
    return subprocess.run(
        [sys.executable, ROOT / "examples/producer.py", "order.paid", payload, "--key", key],
        env={"RELAY_URL": running.gateway.url},
        capture_output=True,
        text=True,
        timeout=WAIT_SECONDS,
        check=False,
    )


def publish(running, key):
    result = produce(running, key)
    assert result.returncode == 0, result.stderr
    return result.stdout.strip()


async def wait_for_attempts(running, expected):
    async def recorded():
        rows = await running.fetch("select status_code from all_attempts where status_code is not null")
        return [row["status_code"] for row in rows] == expected

    await eventually(recorded, WAIT_SECONDS, f"the receiver has returned {expected}")


async def test_a_redriven_event_is_processed_once(running, example_receiver):
    url, stop = example_receiver
    add_endpoint(running.gateway, url, secret=SECRET)
    receipt_id = publish(running, str(uuid4()))
    await running.wait_until_delivered(1, WAIT_SECONDS)

    with api(running.gateway) as client:
        (delivery,) = client.get(f"/v1/receipts/{receipt_id}").raise_for_status().json()["deliveries"]
        client.post(f"/v1/deliveries/{delivery['id']}/redrive").raise_for_status()
    await wait_for_attempts(running, [204, 204])

    assert await stop() == [f"order.paid {PAYLOAD}"]


async def test_the_receiver_rejects_a_wrong_signature(running, example_receiver):
    url, stop = example_receiver
    add_endpoint(running.gateway, url, secret="a different signing secret")
    publish(running, str(uuid4()))

    await wait_for_attempts(running, [401])

    assert await stop() == []


async def test_the_customers_receiver_rejects_a_wrong_signature(running):
    async with run_receiver("customer_receiver.py", "whsec_" + "A" * 32) as (url, stop):
        add_endpoint(running.gateway, url, signature="standard", secret="whsec_" + "B" * 32)
        publish(running, str(uuid4()))

        await wait_for_attempts(running, [401])

        assert PAYLOAD not in await stop()


@pytest.mark.parametrize("program", ["customer_receiver.py", "stripe_handler.py"])
def test_a_receiver_reports_a_port_that_is_in_use(program):
    secret = "whsec_" + "A" * 32
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        result = subprocess.run(
            [sys.executable, ROOT / "examples" / program, f"--port={port}"],
            env={"WEBHOOK_SECRET": secret, "STRIPE_WEBHOOK_SECRET": secret},
            capture_output=True,
            text=True,
            timeout=WAIT_SECONDS,
            check=False,
        )

    assert result.returncode == 1
    assert result.stderr.startswith(f"Cannot use port {port}")


def test_the_producer_gets_the_same_receipt_when_it_retries(running):
    key = str(uuid4())
    receipt_id = publish(running, key)

    assert receipt_id.startswith("rcp_")
    assert publish(running, key) == receipt_id


def test_the_producer_reports_a_rejected_event(running):
    key = str(uuid4())
    publish(running, key)

    result = produce(running, key, '{"order": 1043}')

    assert (result.returncode, result.stdout) == (1, "")
    assert "idempotency_key_reused" in result.stderr
