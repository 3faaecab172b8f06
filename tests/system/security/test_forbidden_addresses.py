"""SSRF protection: Relay never connects to a forbidden address, whatever triggers the send.

A trap counts connections to one port on the loopback addresses. The installation allows plain HTTP and any port, so
only the address check protects the trap. Every host here is this machine. Other hosts are tested against the pure
policy.
"""

import socket
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.forbidden import SPELLINGS, ConnectionTrap, own_address
from tests.support.installation import (
    Installation,
    Service,
    add_endpoint,
    api,
    eventually,
    free_port,
    metrics,
    post,
)
from tests.support.network import OWN_ADDRESS
from tests.system.conftest import shared_installation
from tests.system.security.strict import DEADLINE, PLACEHOLDER_URL, STRICT, endpoint_uuid

DELIVERIES = """
    select d.status::text, d.dead_reason::text, d.generation, d.attempts,
           a.outcome_class::text, a.reason, a.error_class, a.status_code
    from deliveries d join all_attempts a on a.delivery_id = d.id
    where d.endpoint_id = any($1::uuid[])
"""


HOSTS = [
    pytest.param("plain", ["127.0.0.1", "127.0.0.2", "[::1]", "localhost", "user@127.0.0.1"], id="plain"),
    # A broken URL parser could look some of these up as hostnames.
    pytest.param(
        "odd",
        [*SPELLINGS, OWN_ADDRESS, f"[::ffff:{OWN_ADDRESS}]"],
        id="odd",
        marks=[pytest.mark.isolated, pytest.mark.slow],
    ),
]


@pytest.fixture(scope="module")
def trap() -> Iterator[ConnectionTrap]:
    with ConnectionTrap() as running:
        yield running


@pytest.fixture(autouse=True)
def no_connections(trap: ConnectionTrap) -> Iterator[None]:
    """Assert after every test that nothing connected to the trap."""
    before = trap.connections
    yield
    assert trap.connections == before


class StrictRelay:
    """A gateway and a dispatcher with the default egress policy, except that HTTP and all ports are allowed."""

    def __init__(self, installation: Installation, gateway: Service, dispatcher: Service) -> None:
        self.installation = installation
        self.gateway = gateway
        self.dispatcher = dispatcher

    async def create_unchecked(self, urls: list[str], event_type: str) -> list[dict[str, Any]]:
        """Create endpoints with URLs that validation would reject, as if the policy had changed since."""
        endpoints = [add_endpoint(self.gateway, PLACEHOLDER_URL, event_types=[event_type]) for _ in urls]
        await self.installation.fetch(
            "update endpoints e set url = w.url from unnest($1::uuid[], $2::text[]) w (id, url) where e.id = w.id",
            [endpoint_uuid(each["id"]) for each in endpoints],
            urls,
        )
        return endpoints

    async def wait_until_dead(self, endpoints: list[dict[str, Any]], attempts: int) -> list[Any]:
        """Wait until these endpoints have this many attempts and all their deliveries are dead. Return the attempts."""
        ids = [endpoint_uuid(each["id"]) for each in endpoints]

        async def all_dead() -> list[Any] | None:
            rows = await self.installation.fetch(DELIVERIES, ids)
            return rows if len(rows) == attempts and {row["status"] for row in rows} == {"dead"} else None

        return await eventually(all_dead, DEADLINE, f"there are {attempts} attempts and all deliveries are dead") or []

    async def wait_for_blocked_count(self, blocked_count: float) -> None:
        """Wait until the metric has counted this many dead letters with the reason `refused`."""

        async def is_reached() -> bool:
            return self.blocked_count() == blocked_count

        await eventually(is_reached, DEADLINE, f"{blocked_count:g} dead letters are counted as refused")

    def blocked_count(self) -> float:
        """Return the metric's count of dead letters with the reason `refused`."""
        wait_for_blocked_count = metrics(self.dispatcher).items()
        return sum(
            value
            for name, value in wait_for_blocked_count
            if name.startswith("dlq_inflow_total{") and '"refused"' in name
        )


@pytest.fixture(scope="module")
def strict(request: pytest.FixtureRequest, trap: ConnectionTrap) -> Iterator[StrictRelay]:
    # These entries share only a host or only a port with the trap's URLs, so they must allow none of them.
    other = free_port()
    entries = f"127.0.0.1:{other},[::1]:{other},localhost:{other},listed.localhost:{trap.port}"
    for installation in shared_installation(request, STRICT | {"RELAY_EGRESS_ALLOW_HOSTS": entries}):
        installation.create_key()
        yield StrictRelay(installation, installation.gateway(), installation.dispatcher())


def test_trap_detects_connections_to_these_hosts() -> None:
    """Without this control, the other tests could pass vacuously."""
    with ConnectionTrap() as control:
        reached = ["127.0.0.1", "127.0.0.2", "127.255.255.254", "127.1", "2130706433", "0x7f.1", "0", "0.0.0.0"]
        reached += ["::1", "::ffff:127.0.0.1", "::", "localhost"] + ([own] if (own := own_address()) else [])
        for number, host in enumerate(reached, start=1):
            with socket.create_connection((host, control.port), timeout=DEADLINE):
                control.wait_for(number)


def test_create_rejects_every_loopback_spelling(strict: StrictRelay, trap: ConnectionTrap) -> None:
    with api(strict.gateway) as client:
        for host in SPELLINGS:
            response = client.post("/v1/endpoints", json={"url": trap.url(host)})
            assert (response.status_code, response.json()["code"]) == (422, "url_refused"), host


def test_update_rejects_every_loopback_spelling(strict: StrictRelay, trap: ConnectionTrap) -> None:
    endpoint = add_endpoint(strict.gateway, PLACEHOLDER_URL, event_types=["trap.unused"])
    with api(strict.gateway) as client:
        for host in SPELLINGS:
            response = client.patch(f"/v1/endpoints/{endpoint['id']}", json={"url": trap.url(host)})
            assert (response.status_code, response.json()["code"]) == (422, "url_refused"), host
        assert client.get(f"/v1/endpoints/{endpoint['id']}").json()["url"] == PLACEHOLDER_URL


@pytest.mark.parametrize(("event_type", "hosts"), HOSTS)
async def test_delivery_redrive_and_test_event_never_connect(
    strict: StrictRelay, trap: ConnectionTrap, event_type: str, hosts: list[str]
) -> None:
    """Each delivery becomes its own dead letter and is not retried."""
    urls = [trap.url(host) for host in hosts]
    before = strict.blocked_count()
    endpoints = await strict.create_unchecked(urls, event_type)

    receipt = post(strict.gateway, b"{}", relay_event_type=event_type).json()
    first = await strict.wait_until_dead(endpoints, len(urls))
    assert {(row["dead_reason"], row["outcome_class"], row["reason"][:8]) for row in first} == {
        ("refused", "permanent", "refused_")
    }
    assert {row["error_class"] for row in first} == {"refused_url", "refused_address"}
    assert {(row["attempts"], row["generation"], row["status_code"]) for row in first} == {(1, 0, None)}

    with api(strict.gateway) as client:
        assert client.post(f"/v1/receipts/{receipt['receipt_id']}/redrive", json={}).status_code == 202
    again = await strict.wait_until_dead(endpoints, 2 * len(urls))
    assert {(row["dead_reason"], row["generation"]) for row in again} == {("refused", 1)}

    with api(strict.gateway) as client:
        for delivery in receipt["deliveries"]:
            assert client.post(f"/v1/deliveries/{delivery['id']}/redrive", json={}).status_code == 202
    await strict.wait_until_dead(endpoints, 3 * len(urls))

    with api(strict.gateway) as client:
        for endpoint in endpoints:
            assert client.post(f"/v1/endpoints/{endpoint['id']}/test").status_code == 202
    await strict.wait_until_dead(endpoints, 4 * len(urls))
    await strict.wait_for_blocked_count(before + 4 * len(urls))


async def test_blocked_delivery_names_the_range_but_not_the_address(strict: StrictRelay, trap: ConnectionTrap) -> None:
    before = strict.blocked_count()
    (endpoint,) = await strict.create_unchecked([trap.url("localhost")], "trap.reported")
    delivery = post(strict.gateway, b"{}", relay_event_type="trap.reported").json()["deliveries"][0]
    await strict.wait_until_dead([endpoint], 1)
    await strict.wait_for_blocked_count(before + 1)
    with api(strict.gateway) as client:
        view = client.get(f"/v1/deliveries/{delivery['id']}").json()
        (dead_letter,) = client.get("/v1/dead-letters", params={"type": "trap.reported"}).json()["data"]
    assert (view["status"], view["reason"], dead_letter["reason"]) == ("dead", "refused", "refused")
    assert view["last_error"].startswith("refused_address")
    assert "127.0.0.0/8" in view["last_error"]
    assert "127.0.0.1" not in view["last_error"] + dead_letter["last_error"]
