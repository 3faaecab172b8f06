"""SSRF protection for chat platform URLs, for every spelling of a forbidden address.

A trap listens on one port of the loopback addresses and counts connections. The policy allows plain HTTP and any port,
so only the host check protects the trap. Each endpoint's chat number selects a spelling.
"""

from collections.abc import AsyncIterator, Iterator
from dataclasses import replace
from uuid import UUID

import pytest

from relay.domain import ids
from relay.domain.egress.masking import MASK
from relay.domain.egress.policy import EgressPolicy, EgressRejection, check_url
from relay.domain.endpoints.destination import Destination
from relay.domain.telemetry.events import AttemptsRecorded, DeadLettered
from relay.services import ServiceDeps
from relay.transports.interface import Platforms
from tests.gateway.api.harness import ENDPOINTS, Harness
from tests.support import network
from tests.support.dispatching import PERMISSIVE_POLICY, DispatchHarness
from tests.support.forbidden import FOREIGN_SPELLINGS, SPELLINGS, ConnectionTrap
from tests.support.variants import slow_after

STRICT = EgressPolicy(require_https=False, allowed_ports=None)
TOKENS = {"telegram": "110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw", "discord": "aB3-_xY0aB3-_xY0aB3-_xY0"}
SEND_TIMEOUT = 30.0

ATTEMPTS = """
    select e.url, d.generation, d.dead_reason::text as dead, a.reason, a.error_class, a.status_code, a.display_url
    from all_attempts a join deliveries d on d.id = a.delivery_id join endpoints e on e.id = d.endpoint_id
    where a.reason is distinct from 'shared_limit'
"""


@pytest.fixture
def trap() -> Iterator[ConnectionTrap]:
    with ConnectionTrap() as running:
        yield running


@pytest.fixture
async def api_harness(database_dsn: str) -> AsyncIterator[Harness]:
    async with Harness.start(database_dsn) as created:
        deps: ServiceDeps = created.api.state.deps
        created.api.state.deps = replace(deps, egress=STRICT)
        yield created


OWN_HOSTS = [network.OWN_ADDRESS, f"[::ffff:{network.OWN_ADDRESS}]"]


def platforms_at(trap: ConnectionTrap, host: str) -> Platforms:
    """Return platform URLs that point at the trap through `host`."""
    base = trap.url(host).removesuffix("/hook")
    return Platforms(telegram=base, discord=f"{base}/api")


def platforms_for(trap: ConnectionTrap, hosts: list[str], destination: Destination) -> Platforms:
    """Return the platform URLs for a destination, whose chat number is a 1-based index into `hosts`."""
    return platforms_at(trap, hosts[int(destination.url.rpartition("/")[2]) - 1])


async def create_chats(harness: DispatchHarness, count: int) -> list[UUID]:
    """Create `count` numbered chats on each platform, with the rate limits of an HTTP endpoint."""
    return [
        await harness.chat(f"{transport}://{number}", secret=token)
        for number in range(1, count + 1)
        for transport, token in TOKENS.items()
    ]


def dead(harness: DispatchHarness) -> int:
    return sum(each.count for each in harness.emitted(DeadLettered))


@pytest.mark.parametrize("transport", slow_after(1, TOKENS))
async def test_forbidden_platform_address_blocks_create_and_update(
    api_harness: Harness, trap: ConnectionTrap, transport: str
) -> None:
    fields = {"url": f"{transport}://1", "secret": TOKENS[transport]}
    existing = await api_harness.create(**fields)
    deps: ServiceDeps = api_harness.api.state.deps
    for host in SPELLINGS:
        api_harness.api.state.deps = replace(deps, platforms=platforms_at(trap, host))
        for method, path, body in (
            ("POST", ENDPOINTS, fields),
            ("PATCH", f"{ENDPOINTS}/{existing['id']}", {"url": f"{transport}://2"}),
        ):
            response = await api_harness.send(method, path, body)
            assert (response.status, response.code) == (422, "url_refused"), (method, host)
            assert TOKENS[transport].encode() not in response.body
    (stored,) = await api_harness.sql("select url from endpoints")
    assert (stored["url"], trap.connections) == (f"{transport}://1", 0)


@pytest.mark.parametrize(
    "hosts",
    [
        pytest.param(SPELLINGS[::12], id="some spellings"),
        pytest.param(SPELLINGS, id="all spellings", marks=pytest.mark.slow),
        pytest.param(OWN_HOSTS, id="own address", marks=pytest.mark.isolated),
    ],
)
async def test_forbidden_platform_address_is_never_dialed(
    api_harness: Harness, harness: DispatchHarness, trap: ConnectionTrap, hosts: list[str]
) -> None:
    """The first send, a re-drive and a test event are each rejected, and none is retried."""
    endpoints = await create_chats(harness, len(hosts))
    async with harness.dispatching(
        policy=STRICT, platforms=lambda destination: platforms_for(trap, hosts, destination)
    ):
        receipt = await harness.event(*endpoints)
        await harness.until(lambda: dead(harness) == len(endpoints), SEND_TIMEOUT)
        for delivery in (await harness.receipt(receipt)).deliveries:
            response = await api_harness.send("POST", f"/v1/deliveries/{delivery.id}/redrive", {})
            assert response.status == 202, response
        await harness.until(lambda: dead(harness) == 2 * len(endpoints), SEND_TIMEOUT)
        for endpoint in endpoints:
            response = await api_harness.send("POST", f"{ENDPOINTS}/{ids.write(ids.ENDPOINT, endpoint)}/test")
            assert response.status == 202, response
        await harness.until(lambda: dead(harness) == 3 * len(endpoints), SEND_TIMEOUT)
    assert trap.connections == 0
    rows = await api_harness.sql(ATTEMPTS)
    assert len(rows) == 3 * len(endpoints)
    assert {(row["dead"], row["status_code"]) for row in rows} == {("refused", None)}
    assert "refused_address" in {row["error_class"] for row in rows} <= {"refused_url", "refused_address"}
    assert all(MASK in row["display_url"] for row in rows)


def test_the_policy_rejects_every_foreign_spelling() -> None:
    """These hosts are not on this machine, so the test never passes them to a sender."""
    allowed = [
        host for host in FOREIGN_SPELLINGS if not isinstance(check_url(STRICT, f"http://{host}/api"), EgressRejection)
    ]
    assert allowed == []


async def test_trap_is_reachable_without_policy(harness: DispatchHarness, trap: ConnectionTrap) -> None:
    """This is the control for the other tests: without the policy, messages for both platforms reach the trap."""
    endpoints = await create_chats(harness, 1)
    async with harness.dispatching(policy=PERMISSIVE_POLICY, platforms=platforms_at(trap, "127.0.0.1")):
        await harness.event(*endpoints)
        await harness.until(lambda: sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded)) >= 2)
    assert trap.connections >= 2
