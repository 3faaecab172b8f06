"""Relay does not send to the addresses on which its own processes listen."""

from __future__ import annotations

from ipaddress import ip_address

import pytest

from relay.domain.egress.policy import EgressPolicy, judge_address
from tests.support.installation import Installation, Service, add_endpoint, api, eventually, free_port, post
from tests.support.network import OWN_ADDRESS
from tests.support.receiver import Receiver
from tests.system.test_forbidden_addresses import HARMLESS, STRICT, uuid_of

WITHIN = 60.0

_OWN = judge_address(EgressPolicy(own_addresses=frozenset({ip_address("127.0.0.1")})), "127.0.0.1")
REFUSED_AS_OWN = f"refused: refused_address: {_OWN.detail}"


def refusal(gateway: Service, url: str) -> tuple[int, str]:
    with api(gateway) as client:
        answer = client.post("/v1/endpoints", json={"url": url})
    return answer.status_code, answer.json().get("reason", "")


async def died(installation: Installation, endpoint: str, url: str) -> str:
    """Point an endpoint at the URL without validation, post an event, and return why its delivery failed."""
    await installation.fetch("update endpoints set url = $2 where id = $1::uuid", uuid_of(endpoint), url)
    post(installation.services[0], b"{}", relay_event_type="ring.closed")

    async def why() -> str | None:
        rows = await installation.fetch(
            "select dead_reason::text, last_error from deliveries where endpoint_id = $1::uuid and status = 'dead'",
            uuid_of(endpoint),
        )
        return f"{rows[0]['dead_reason']}: {rows[0]['last_error']}" if rows else None

    return await eventually(why, WITHIN, "the delivery is dead") or ""


@pytest.mark.slow
@pytest.mark.isolated
async def test_an_address_that_relay_listens_on_is_refused_even_inside_an_allowed_range(
    installation: Installation,
) -> None:
    own = OWN_ADDRESS
    installation.environment |= STRICT | {
        "RELAY_METRICS_BIND": f"{own}:{free_port()}",
        "RELAY_EGRESS_ALLOW_CIDRS": f"{own}/32",
    }
    bind = installation.environment["RELAY_METRICS_BIND"]
    gateway = installation.gateway()
    dispatcher = installation.dispatcher(metrics_bind=bind)
    assert dispatcher.url == f"http://{bind}", "the dispatcher does not listen on the expected address"
    assert refusal(gateway, f"http://{bind}/metrics") == (422, "own_address")
    assert refusal(gateway, f"http://[::ffff:{own}]:{free_port()}/") == (422, "own_address"), (
        "other ports on the same address must be rejected too"
    )
    endpoint = add_endpoint(gateway, HARMLESS, event_types=["ring.closed"])
    assert await died(installation, endpoint["id"], f"http://{bind}/metrics") == REFUSED_AS_OWN


async def test_relays_own_port_is_refused_where_loopback_is_opened_for_others(
    installation: Installation, receiver: Receiver
) -> None:
    bind = f"127.0.0.1:{free_port()}"
    installation.environment |= STRICT | {"RELAY_BIND": bind, "RELAY_EGRESS_ALLOW_CIDRS": "127.0.0.0/8"}
    gateway = installation.gateway(bind=bind)
    installation.dispatcher()
    beside = add_endpoint(gateway, receiver.url("/ok"), event_types=["ring.closed"])
    for host in ("127.0.0.1", "127.0.0.2", "localhost", "[::ffff:127.0.0.1]"):
        assert refusal(gateway, f"http://{host}:{bind.rpartition(':')[2]}/v1/events") == (422, "own_address"), host
    endpoint = add_endpoint(gateway, HARMLESS, event_types=["ring.closed"])
    assert await died(installation, endpoint["id"], f"http://{bind}/v1/events") == REFUSED_AS_OWN
    receiver.wait_for(1, WITHIN)
    assert await installation.value("select count(*) from journal") == 1, "an event looped back into Relay"
    assert beside["id"] != endpoint["id"]
