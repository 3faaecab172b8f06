"""Each key's events first arrive in order, although the receiver fails and processes are killed at random.

`RELAY_ORDERING_SEED` selects the faults.
"""

import asyncio
import json
import os
import random
import signal
from collections import defaultdict

import httpx
import pytest

from tests.support.installation import SHORT_LEASE, add_endpoint, eventually, kill, metrics, wait_for_new_worker
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.stream_server import StreamServer, valkey

pytestmark = pytest.mark.slow

SEED = int(os.environ.get("RELAY_ORDERING_SEED", "1"))
KEYS = [f"key-{number}" for number in range(100)]
ROUNDS, EVENTS_PER_ROUND = 6, 3
FAILURE_RATE = 0.2
DEADLINE = 180.0
RETRY = {"max_attempts": 1000, "base_seconds": 0.05, "max_seconds": 0.2}
SETTINGS = SHORT_LEASE | {"breaker_cooldown_secs": "0.1", "breaker_max_cooldown_secs": "0.3"}


class FlakyReceiver:
    """Fails some requests, and records each key's accepted events and any event that arrived before its turn."""

    def __init__(self):
        self.accepted = defaultdict(list)
        self.early = []
        self._random = random.Random(SEED)

    async def serve(self, receiver):
        while True:
            request = await receiver.next_request(DEADLINE)
            key, number = request.headers["relay-ordering-key"], json.loads(request.body)["number"]
            if number > len(self.accepted[key]):
                self.early.append((key, number))
            is_failure = self._random.random() < FAILURE_RATE
            if not is_failure and number not in self.accepted[key]:
                self.accepted[key].append(number)
            request.respond(500 if is_failure else 200)

    async def has_accepted(self, count):
        return sum(map(len, self.accepted.values())) >= count


async def produce(client, urls, key, numbers, choices):
    """Post a key's events one after another, each until a gateway accepts it."""
    for number in numbers:
        headers = {"relay-event-type": "a", "relay-ordering-key": key, "idempotency-key": f"{key}-{number}"}
        while True:
            try:
                response = await client.post(
                    f"{choices.choice(urls)}/v1/events", json={"number": number}, headers=headers
                )
            except httpx.TransportError:
                pass  # The gateway was killed.
            else:
                if response.status_code == 202:
                    break
                assert response.status_code == 503, response.text
            await asyncio.sleep(0.2)


async def kill_worker(service):
    killed = service.worker()
    kill(killed, signal.SIGKILL)
    await wait_for_new_worker(service, killed)


async def run_with_faults(installation, halfway):
    """Run the load with a kill in each round, and call `halfway` with the dispatchers in the middle one."""
    faults, choices, flaky = random.Random(SEED), random.Random(SEED), FlakyReceiver()
    gateways = [installation.gateway(console="false") for _ in range(2)]
    dispatchers = [installation.dispatcher(**SETTINGS) for _ in range(2)]
    victims = faults.sample([*gateways, *dispatchers, *dispatchers], ROUNDS)
    urls = [gateway.url for gateway in gateways]
    assert all(dispatcher.started for dispatcher in dispatchers)
    async with ManualReceiver() as receiver, httpx.AsyncClient(timeout=30) as client, asyncio.TaskGroup() as tasks:
        add_endpoint(gateways[0], receiver.url, ordering="key", retry=RETRY)
        serving = tasks.create_task(flaky.serve(receiver))
        for index, victim in enumerate(victims):
            numbers = range(index * EVENTS_PER_ROUND, (index + 1) * EVENTS_PER_ROUND)
            async with asyncio.timeout(DEADLINE), asyncio.TaskGroup() as producers:
                for key in KEYS:
                    producers.create_task(produce(client, urls, key, numbers, choices))
                count = numbers.start * len(KEYS) + faults.randrange(1, len(KEYS))
                await eventually(lambda count=count: flaky.has_accepted(count), DEADLINE, "the round is in progress")
                if index == ROUNDS // 2:
                    await halfway(dispatchers)
                await kill_worker(victim)
        await installation.wait_until_delivered(len(KEYS) * ROUNDS * EVENTS_PER_ROUND, DEADLINE)
        serving.cancel()

    assert flaky.early == []
    assert flaky.accepted == {key: list(range(ROUNDS * EVENTS_PER_ROUND)) for key in KEYS}
    assert installation.run("admin", "verify").returncode == 0


async def test_order_survives_kills(installation):
    async def kill_all(dispatchers):
        await asyncio.gather(*map(kill_worker, dispatchers))

    await run_with_faults(installation, kill_all)


async def test_order_survives_failover(cluster_installation, cluster):
    async def fail_over(_):
        cluster.destroy(cluster.primary)
        await cluster.promote_furthest()

    await run_with_faults(cluster_installation, fail_over)


async def test_order_holds_with_the_broker(installation, tmp_path):
    async def assert_broker_is_used(dispatchers):
        async def is_used():
            return any(metrics(dispatcher)["relay_broker_mode"] == 1 for dispatcher in dispatchers)

        await eventually(is_used, DEADLINE, "a dispatcher uses the broker")

    with StreamServer(valkey(), tmp_path / "broker") as broker:
        installation.environment |= {"RELAY_BROKER_URL": broker.url, "RELAY_BROKER_SWEEP_SECS": "2"}
        await run_with_faults(installation, assert_broker_is_used)
