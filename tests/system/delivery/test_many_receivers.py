"""The image's default command, with its embedded PostgreSQL, serves 1,000 TLS receivers within 512 MiB.

Relay sizes itself by `RLIMIT_DATA`, as it would by a container's limit. The test samples the proportional set size of
all its processes.
"""

import asyncio
import itertools
import random
import shutil
from concurrent.futures import ThreadPoolExecutor

import psutil
import pytest

from benchmarks.load import Load
from benchmarks.payloads import order_event
from relay.extras.loadtest.generator.client import encode_request
from relay.extras.loadtest.measurement.memory import tree_mib
from relay.extras.loadtest.sink import Behavior, start_sink
from tests.net.certificate_authority import CertificateAuthority
from tests.support.installation import LOOPBACK, Service, api, eventually, free_port
from tests.system.conftest import LONG_TIMEOUTS
from tests.system.ingest.vendor_installation import new_key

pytestmark = [
    pytest.mark.slow,
    pytest.mark.real_start,
    pytest.mark.skipif(not shutil.which("prlimit"), reason="needs prlimit"),
]

LIMIT_MIB = 512
CUSTOMERS = 1_000
EVENTS = 10_000
DEADLINE = 600.0


def start_under_limit(installation, ca_file):
    binds = {name: f"{LOOPBACK}:{free_port()}" for name in ("RELAY_BIND", "RELAY_METRICS_BIND")}
    environment = installation.environment | LONG_TIMEOUTS | binds | {"RELAY_CA_FILE": str(ca_file)}
    log, limit = installation.directory / "up.log", ("prlimit", f"--data={LIMIT_MIB * 2**20}")
    relay = Service("up", ("up", "--single-process"), environment, log, limit)
    installation.services.append(relay)
    relay.start()
    return relay


def add_customers(relay, sink):
    """Give each of the sink's ports a customer with one endpoint, and return their organization's key."""

    def add(number):
        client.put(f"/v1/tenants/c{number}", json={"name": f"Customer {number}"}).raise_for_status()
        endpoint = {"url": sink.url(Behavior(delay=0.1), number)}
        client.post("/v1/endpoints", json=endpoint, headers={"relay-tenant": f"c{number}"}).raise_for_status()

    with api(relay) as client, ThreadPoolExecutor(4) as pool:
        client.timeout = DEADLINE
        client.headers["authorization"] = new_key(client, scopes=["operator"])
        tenant = client.post("/v1/tenants", json={"name": "Acme", "kind": "organization"}).json()["id"]
        client.headers["authorization"] = key = new_key(client, scopes=["admin"], tenant=tenant)
        list(pool.map(add, range(CUSTOMERS)))
    return key


def requests(url, key):
    """Yield an event for every customer, and then events for customers that follow Zipf's law."""
    rng, numbers = random.Random(0), range(CUSTOMERS)
    for number in itertools.chain(numbers, rng.choices(numbers, [1 / (each + 10) for each in numbers], k=EVENTS)):
        headers = [("Content-Type", "application/json"), ("Authorization", key), ("Relay-Tenant", f"c{number}")]
        yield encode_request(f"{url}/v1/events", headers, order_event(rng, 2_048))


async def test_default_command_serves_1000_tls_receivers_within_512_mib(embedded_installation, tmp_path):
    async def all_arrived():
        samples.append(tree_mib(relay.pid))
        return sink.counts().arrived == EVENTS

    ca, samples = CertificateAuthority(), []
    with start_sink(ports=CUSTOMERS, pem_file=ca.server_file(tmp_path)) as sink:
        relay = start_under_limit(embedded_installation, ca.bundle(tmp_path))
        events = requests(relay.url, add_customers(relay, sink))
        async with asyncio.timeout(DEADLINE), asyncio.TaskGroup() as tasks:
            tasks.create_task(Load(relay.url, events.__next__).closed_loop(events=EVENTS))
            await eventually(all_arrived, DEADLINE, "every event has arrived")
        assert sink.counts().requests == EVENTS
    assert "postgres" in {each.name() for each in psutil.Process(relay.pid).children(recursive=True)}
    assert max(samples) < LIMIT_MIB
