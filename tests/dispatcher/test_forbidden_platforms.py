"""SSRF protection for chat platform URLs, for every spelling of a forbidden address.

A trap listens on one port of the loopback addresses and counts connections. The policy allows plain HTTP and any port,
so only the host check protects the trap. Each endpoint's chat number selects a spelling.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from dataclasses import replace
from uuid import UUID

import pytest

from relay.domain import ids
from relay.domain.egress.policy import EgressPolicy, Refusal, check_url
from relay.domain.endpoints.config import Destination
from relay.domain.telemetry.events import AttemptsRecorded, DeadLettered
from relay.services import ServiceDeps
from relay.transports.base import Platforms
from relay.transports.redaction import STARS
from tests.api.world import ENDPOINTS, World
from tests.support import network
from tests.support.dispatching import OPEN, House
from tests.support.forbidden import FOREIGN_SPELLINGS, SPELLINGS, Trap
from tests.support.variants import slow_after

STRICT = EgressPolicy(require_https=False, allowed_ports=None)
TOKENS = {"telegram": "110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw", "discord": "aB3-_xY0aB3-_xY0aB3-_xY0"}
SEND_WITHIN = 30.0

ATTEMPTS = """
    select e.url, d.generation, d.dead_reason::text as dead, a.reason, a.error_class, a.status_code, a.display_url
    from delivery_attempts a join deliveries d on d.id = a.delivery_id join endpoints e on e.id = d.endpoint_id
"""


@pytest.fixture
def trap() -> Iterator[Trap]:
    with Trap() as running:
        yield running


@pytest.fixture
async def world(database_dsn: str) -> AsyncIterator[World]:
    async with World.over(database_dsn) as made:
        deps: ServiceDeps = made.api.state.deps
        made.api.state.deps = replace(deps, egress=STRICT)
        yield made


OWN_HOSTS = [network.OWN_ADDRESS, f"[::ffff:{network.OWN_ADDRESS}]"]


def leading_to(trap: Trap, host: str) -> Platforms:
    """Return platform URLs that point at the trap through `host`."""
    base = trap.url(host).removesuffix("/hook")
    return Platforms(telegram=base, discord=f"{base}/api")


def by_number(trap: Trap, hosts: list[str], destination: Destination) -> Platforms:
    """Return the platform URLs for a destination, whose chat number is a 1-based index into `hosts`."""
    return leading_to(trap, hosts[int(destination.url.rpartition("/")[2]) - 1])


async def chats(house: House, count: int) -> list[UUID]:
    """Create `count` numbered chats on each platform, with the rate limits of an HTTP endpoint."""
    return [
        await house.chat(f"{transport}://{number}", secret=token)
        for number in range(1, count + 1)
        for transport, token in TOKENS.items()
    ]


def dead(house: House) -> int:
    return sum(each.count for each in house.heard(DeadLettered))


@pytest.mark.parametrize("transport", slow_after(1, TOKENS))
async def test_no_spelling_of_a_platforms_address_lets_a_chat_be_created_or_changed(
    world: World, trap: Trap, transport: str
) -> None:
    fields = {"url": f"{transport}://1", "secret": TOKENS[transport]}
    existing = await world.create(**fields)
    deps: ServiceDeps = world.api.state.deps
    for host in SPELLINGS:
        world.api.state.deps = replace(deps, platforms=leading_to(trap, host))
        for method, path, body in (
            ("POST", ENDPOINTS, fields),
            ("PATCH", f"{ENDPOINTS}/{existing['id']}", {"url": f"{transport}://2"}),
        ):
            reply = await world.send(method, path, body)
            assert (reply.status, reply.code) == (422, "url_refused"), (method, host)
            assert TOKENS[transport].encode() not in reply.body
    (kept,) = await world.sql("select url from endpoints")
    assert (kept["url"], trap.connections) == (f"{transport}://1", 0)


@pytest.mark.parametrize(
    "hosts",
    [
        pytest.param(SPELLINGS[::12], id="some spellings"),
        pytest.param(SPELLINGS, id="all spellings", marks=pytest.mark.slow),
        pytest.param(OWN_HOSTS, id="own address", marks=pytest.mark.isolated),
    ],
)
async def test_no_spelling_of_a_platforms_address_is_dialled_by_a_send_a_replay_or_a_test(
    world: World, house: House, trap: Trap, hosts: list[str]
) -> None:
    """The first send, a re-drive and a test event are each rejected, and none is retried."""
    endpoints = await chats(house, len(hosts))
    async with house.dispatching(policy=STRICT, platforms=lambda destination: by_number(trap, hosts, destination)):
        receipt = await house.event(*endpoints)
        await house.until(lambda: dead(house) == len(endpoints), SEND_WITHIN)
        for delivery in (await house.receipt(receipt)).deliveries:
            reply = await world.send("POST", f"/v1/deliveries/{delivery.id}/redrive", {})
            assert reply.status == 202, reply
        await house.until(lambda: dead(house) == 2 * len(endpoints), SEND_WITHIN)
        for endpoint in endpoints:
            reply = await world.send("POST", f"{ENDPOINTS}/{ids.write(ids.ENDPOINT, endpoint)}/test")
            assert reply.status == 202, reply
        await house.until(lambda: dead(house) == 3 * len(endpoints), SEND_WITHIN)
    assert trap.connections == 0
    rows = await world.sql(ATTEMPTS)
    assert len(rows) == 3 * len(endpoints)
    assert {(row["dead"], row["status_code"]) for row in rows} == {("refused", None)}
    assert "refused_address" in {row["error_class"] for row in rows} <= {"refused_url", "refused_address"}
    assert all(STARS in row["display_url"] for row in rows)


def test_the_policy_rejects_every_foreign_spelling() -> None:
    """These hosts are not on this machine, so the test never passes them to a sender."""
    allowed = [host for host in FOREIGN_SPELLINGS if not isinstance(check_url(STRICT, f"http://{host}/api"), Refusal)]
    assert allowed == []


async def test_the_trap_is_where_a_platforms_address_leads(house: House, trap: Trap) -> None:
    """This is the control for the other tests: without the policy, messages for both platforms reach the trap."""
    endpoints = await chats(house, 1)
    async with house.dispatching(policy=OPEN, platforms=leading_to(trap, "127.0.0.1")):
        await house.event(*endpoints)
        await house.until(lambda: sum(len(each.attempts) for each in house.heard(AttemptsRecorded)) >= 2)
    assert trap.connections >= 2
