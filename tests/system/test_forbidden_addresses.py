"""SSRF protection: Relay never connects to a forbidden address, whatever triggers the send.

A trap counts connections to one port on the loopback addresses. The installation allows plain HTTP and any port, so
only the address check protects the trap. Every host here is this machine. Other hosts are tested against the pure
policy.
"""

from __future__ import annotations

import socket
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.forbidden import SPELLINGS, Trap, own_address
from tests.support.installation import (
    UNRESOLVABLE_HOST,
    Installation,
    Service,
    add_endpoint,
    api,
    eventually,
    metrics,
    post,
)
from tests.support.network import OWN_ADDRESS
from tests.system.conftest import shared_installation

WITHIN = 60.0
STRICT = {
    "RELAY_ALLOW_PRIVATE_ENDPOINTS": "false",
    "RELAY_REQUIRE_HTTPS": "false",
    "RELAY_ALLOWED_PORTS": "*",
}
HARMLESS = f"http://{UNRESOLVABLE_HOST}/hook"

DELIVERIES = """
    select d.status::text, d.dead_reason::text, d.generation, d.attempts,
           a.outcome_class::text, a.reason, a.error_class, a.status_code
    from deliveries d join delivery_attempts a on a.delivery_id = d.id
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
def trap() -> Iterator[Trap]:
    with Trap() as running:
        yield running


@pytest.fixture(autouse=True)
def nobody_connects(trap: Trap) -> Iterator[None]:
    """Assert after every test that nothing connected to the trap."""
    before = trap.connections
    yield
    assert trap.connections == before


class Strict:
    """A gateway and a dispatcher with the default egress policy, except that HTTP and all ports are allowed."""

    def __init__(self, installation: Installation, gateway: Service, dispatcher: Service) -> None:
        self.installation = installation
        self.gateway = gateway
        self.dispatcher = dispatcher

    async def leading_to(self, urls: list[str], event_type: str) -> list[dict[str, Any]]:
        """Create endpoints with URLs that validation would reject, as if the policy had changed since."""
        made = [add_endpoint(self.gateway, HARMLESS, event_types=[event_type]) for _ in urls]
        await self.installation.fetch(
            "update endpoints e set url = w.url from unnest($1::uuid[], $2::text[]) w (id, url) where e.id = w.id",
            [uuid_of(each["id"]) for each in made],
            urls,
        )
        return made

    async def dead(self, endpoints: list[dict[str, Any]], attempts: int) -> list[Any]:
        """Wait until these endpoints have this many attempts and all their deliveries are dead. Return the attempts."""
        ids = [uuid_of(each["id"]) for each in endpoints]

        async def all_dead() -> list[Any] | None:
            rows = await self.installation.fetch(DELIVERIES, ids)
            return rows if len(rows) == attempts and {row["status"] for row in rows} == {"dead"} else None

        return await eventually(all_dead, WITHIN, f"there are {attempts} attempts and all deliveries are dead") or []

    async def counted(self, refused: float) -> None:
        """Wait until the metric has counted this many dead letters with the reason `refused`."""

        async def is_reached() -> bool:
            return self.refused() == refused

        await eventually(is_reached, WITHIN, f"{refused:g} dead letters are counted as refused")

    def refused(self) -> float:
        """Return the metric's count of dead letters with the reason `refused`."""
        counted = metrics(self.dispatcher).items()
        return sum(value for name, value in counted if name.startswith("dlq_inflow_total{") and '"refused"' in name)


def uuid_of(endpoint: str) -> str:
    return endpoint.removeprefix("ep_")


@pytest.fixture(scope="module")
def strict(request: pytest.FixtureRequest) -> Iterator[Strict]:
    for installation in shared_installation(request, STRICT):
        yield Strict(installation, installation.gateway(), installation.dispatcher())


def test_the_trap_is_where_these_spellings_lead() -> None:
    """Without this control, the other tests could pass vacuously."""
    with Trap() as control:
        reached = ["127.0.0.1", "127.0.0.2", "127.255.255.254", "127.1", "2130706433", "0x7f.1", "0", "0.0.0.0"]
        reached += ["::1", "::ffff:127.0.0.1", "::", "localhost"] + ([own] if (own := own_address()) else [])
        for number, host in enumerate(reached, start=1):
            with socket.create_connection((host, control.port), timeout=WITHIN):
                control.wait_for(number)


def test_no_spelling_is_taken_when_an_endpoint_is_created(strict: Strict, trap: Trap) -> None:
    with api(strict.gateway) as client:
        for host in SPELLINGS:
            answer = client.post("/v1/endpoints", json={"url": trap.url(host)})
            assert (answer.status_code, answer.json()["code"]) == (422, "url_refused"), host


def test_no_spelling_is_taken_when_an_endpoint_is_changed(strict: Strict, trap: Trap) -> None:
    endpoint = add_endpoint(strict.gateway, HARMLESS, event_types=["trap.unused"])
    with api(strict.gateway) as client:
        for host in SPELLINGS:
            answer = client.patch(f"/v1/endpoints/{endpoint['id']}", json={"url": trap.url(host)})
            assert (answer.status_code, answer.json()["code"]) == (422, "url_refused"), host
        assert client.get(f"/v1/endpoints/{endpoint['id']}").json()["url"] == HARMLESS


@pytest.mark.parametrize(("event_type", "hosts"), HOSTS)
async def test_no_spelling_is_dialled_by_a_first_try_a_replay_or_a_test(
    strict: Strict, trap: Trap, event_type: str, hosts: list[str]
) -> None:
    """Each delivery becomes its own dead letter and is not retried."""
    urls = [trap.url(host) for host in hosts]
    before = strict.refused()
    endpoints = await strict.leading_to(urls, event_type)

    receipt = post(strict.gateway, b"{}", relay_event_type=event_type).json()
    first = await strict.dead(endpoints, len(urls))
    assert {(row["dead_reason"], row["outcome_class"], row["reason"][:8]) for row in first} == {
        ("refused", "permanent", "refused_")
    }
    assert {row["error_class"] for row in first} == {"refused_url", "refused_address"}
    assert {(row["attempts"], row["generation"], row["status_code"]) for row in first} == {(1, 0, None)}

    with api(strict.gateway) as client:
        assert client.post(f"/v1/receipts/{receipt['receipt_id']}/redrive", json={}).status_code == 202
    again = await strict.dead(endpoints, 2 * len(urls))
    assert {(row["dead_reason"], row["generation"]) for row in again} == {("refused", 1)}

    with api(strict.gateway) as client:
        for delivery in receipt["deliveries"]:
            assert client.post(f"/v1/deliveries/{delivery['id']}/redrive", json={}).status_code == 202
    await strict.dead(endpoints, 3 * len(urls))

    with api(strict.gateway) as client:
        for endpoint in endpoints:
            assert client.post(f"/v1/endpoints/{endpoint['id']}/test").status_code == 202
    await strict.dead(endpoints, 4 * len(urls))
    await strict.counted(before + 4 * len(urls))


async def test_a_refused_delivery_says_so_and_names_no_address(strict: Strict, trap: Trap) -> None:
    before = strict.refused()
    (endpoint,) = await strict.leading_to([trap.url("127.1.2.3")], "trap.told")
    delivery = post(strict.gateway, b"{}", relay_event_type="trap.told").json()["deliveries"][0]
    await strict.dead([endpoint], 1)
    await strict.counted(before + 1)
    with api(strict.gateway) as client:
        shown = client.get(f"/v1/deliveries/{delivery['id']}").json()
        (letter,) = client.get("/v1/dead-letters", params={"type": "trap.told"}).json()["data"]
    assert (shown["status"], shown["reason"], letter["reason"]) == ("dead", "refused", "refused")
    assert shown["last_error"].startswith("refused_address")
    assert "127.0.0.0/8" in shown["last_error"]
    assert "127.1.2.3" not in shown["last_error"] + letter["last_error"]
