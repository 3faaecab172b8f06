"""A site is a host that several customers share: its servers, its handler, and the oracle for its deliveries."""

import asyncio
import json
import subprocess
import time
from collections import Counter
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

import asyncpg
import httpx

from tests.support.certificates import ServerCertificate
from tests.support.installation import NO_CA_CONTEXT, TEST_SETTINGS, api, eventually
from tests.support.servers.manual_receiver import ManualReceiver
from tests.system.delivery.real_servers.servers import HTTP1, HTTP2, Servers, require_programs
from tests.system.ingest.vendor_installation import new_key

DEADLINE = 120.0
HANDLER_SECONDS = 0.1

_ATTEMPTS = """
select a.outcome_class = 'success' as succeeded, a.error_class, a.status_code, a.connect_ms
from deliveries d join all_attempts a on a.delivery_id = d.id join endpoints e on e.id = d.endpoint_id
where e.name = any($1) and a.outcome_class <> 'deferred'
"""


def use_default_settings(installation, certificate):
    """Undo the tests' short timeouts and fast retries."""
    for name in TEST_SETTINGS.keys() - {"RELAY_ALLOW_PRIVATE_ENDPOINTS"}:
        del installation.environment[name]
    installation.environment["RELAY_CA_FILE"] = str(certificate.ca_file)


@dataclass(frozen=True)
class Organization:
    client: httpx.AsyncClient
    database: asyncpg.Pool
    directory: Path
    certificate: ServerCertificate


@asynccontextmanager
async def new_organization(installation, gateway, certificate):
    require_programs()
    with api(gateway) as operator:
        operator.headers["authorization"] = new_key(operator, scopes=["operator"])
        tenant = operator.post("/v1/tenants", json={"name": "Acme", "kind": "organization"}).json()["id"]
        headers = {"authorization": new_key(operator, scopes=["admin"], tenant=tenant)}
    async with (
        httpx.AsyncClient(base_url=gateway.url, headers=headers, timeout=DEADLINE, verify=NO_CA_CONTEXT) as client,
        asyncpg.create_pool(installation.dsn, min_size=1, max_size=2, command_timeout=DEADLINE) as database,
    ):
        yield Organization(client, database, installation.directory, certificate)


class Customer:
    """A customer with one endpoint, and the requests that reached its handler."""

    def __init__(self, client, name, url):
        self.name = name
        self.url = url
        self.published = 0
        self.handled = Counter()  # Requests, by event number.
        self.protocols = Counter()
        self.last_request_at = None
        self.is_hanging = False
        self.held = []
        self._client = client

    async def publish(self, count=1, size=0):
        events = []
        for number in range(self.published, self.published + count):
            events.append({"type": "order.paid", "payload": {"customer": self.name, "n": number, "text": "x" * size}})
        self.published += count
        response = await self._client.post("/v1/events/batch", json=events, headers={"relay-tenant": self.name})
        assert response.is_success, response.text
        for result in response.json()["data"]:
            assert "error" not in result

    def handle(self, request, number):
        self.handled[number] += 1
        self.last_request_at = time.monotonic()
        self.protocols[request.headers["x-protocol"]] += 1
        if self.is_hanging:
            self.held.append(request)
        else:
            asyncio.get_running_loop().call_later(HANDLER_SECONDS, request.respond)

    def resume(self):
        self.is_hanging = False
        while self.held:
            self.held.pop().respond()


class Site:
    """A shared host. A case declares the expected effects of its fault in `dead_connections` and `falling_back`."""

    def __init__(self, organization, name, protocol, stack, servers):
        self.protocol = protocol
        self.stack = stack
        self.servers = servers
        self.dead_connections = 0
        self.falling_back = []  # The customers whose URLs return a header that HTTP/2 forbids.
        self._organization = organization
        self._name = name
        self._customers = {}

    async def add_customer(self, role, port, host="127.0.0.1"):
        client = self._organization.client
        name = f"{self._name}-{role}"
        customer = self._customers[name] = Customer(client, name, f"https://{host}:{port}/{role}")
        response = await client.put(f"/v1/tenants/{name}", json={"name": name})
        assert response.is_success, response.text
        endpoint = {"name": name, "url": customer.url}
        response = await client.post("/v1/endpoints", json=endpoint, headers={"relay-tenant": name})
        assert response.is_success, response.text
        return customer

    async def deliver(self, customer, count=1):
        await customer.publish(count)
        await self.wait_until_delivered(customer)

    async def wait_until_delivered(self, *customers):
        """Wait for a success for each event. Fail as soon as these customers have too many failed attempts."""

        async def all_succeeded():
            attempts = await self._attempts(customers)
            failures = [each for each in attempts if not each["succeeded"]]
            assert len(failures) <= self.dead_connections, failures[-1]
            return len(attempts) - len(failures) == published

        published = sum(each.published for each in customers)
        await eventually(all_succeeded, DEADLINE, "every event is delivered")

    async def failures(self, *customers):
        return [each for each in await self._attempts(customers) if not each["succeeded"]]

    async def check(self):
        """Apply the oracle to every customer whose handler responds."""
        healthy = [each for each in self._customers.values() if not each.is_hanging]
        for customer in healthy:
            assert await self._curl(customer) == "200"
        await self.wait_until_delivered(*healthy)
        # Fewer failures would mean that the fault missed Relay.
        assert len(await self.failures(*healthy)) == self.dead_connections
        for customer in healthy:
            assert customer.handled == Counter(range(customer.published))
            if customer in self.falling_back:
                assert customer.protocols == {HTTP2: 1, HTTP1: customer.published - 1}
            else:
                assert customer.protocols == {self.protocol: customer.published}

    async def serve(self, receiver):
        while True:
            request = await receiver.next_request(2 * DEADLINE)
            if request.body == b"curl":
                request.respond()
            else:
                event = json.loads(request.body)
                self._customers[event["customer"]].handle(request, event["n"])

    async def _attempts(self, customers):
        return await self._organization.database.fetch(_ATTEMPTS, [each.name for each in customers])

    async def _curl(self, customer):
        """Post on a new connection, and return the status."""
        version = "--http1.1" if customer in self.falling_back else "--http2"
        command = ["curl", "--disable", "--silent", "--show-error", version, "--write-out", "%{http_code}"]
        command += ["--cacert", self._organization.certificate.ca_file, "--data", "curl", customer.url]
        return await asyncio.to_thread(subprocess.check_output, command, text=True, timeout=DEADLINE)


@asynccontextmanager
async def new_site(organization, name, protocol):
    directory = organization.directory / name
    directory.mkdir()
    async with ManualReceiver() as receiver, asyncio.TaskGroup() as tasks, AsyncExitStack() as stack:
        servers = Servers(stack, directory, organization.certificate, protocol, receiver.url)
        site = Site(organization, name, protocol, stack, servers)
        handler = tasks.create_task(site.serve(receiver))
        yield site
        handler.cancel()


async def wait_until(condition, description):
    async def check():
        return condition()

    await eventually(check, DEADLINE, description)
