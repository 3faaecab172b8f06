"""Relay does not send to the addresses on which its own processes listen."""

from ipaddress import ip_address

import pytest

from relay.domain.egress.policy import EgressPolicy, check_address
from tests.support.installation import Installation, Service, add_endpoint, api, eventually, free_port, post
from tests.support.network import OWN_ADDRESS
from tests.support.servers.receiver import Receiver
from tests.system.security.strict import PLACEHOLDER_URL, STRICT, endpoint_uuid

pytestmark = pytest.mark.slow

DEADLINE = 60.0

_OWN = check_address(EgressPolicy(own_addresses=frozenset({ip_address("127.0.0.1")})), "127.0.0.1")
OWN_ADDRESS_ERROR = f"refused: refused_address: {_OWN.detail}"


def try_create(gateway: Service, url: str) -> tuple[int, str]:
    with api(gateway) as client:
        response = client.post("/v1/endpoints", json={"url": url})
    return response.status_code, response.json().get("reason", "")


async def dead_letter_reason(installation: Installation, endpoint: str, url: str) -> str:
    """Point an endpoint at the URL without validation, post an event, and return why its delivery failed."""
    await installation.fetch("update endpoints set url = $2 where id = $1::uuid", endpoint_uuid(endpoint), url)
    post(installation.services[0], b"{}", relay_event_type="ring.closed")

    async def reason() -> str | None:
        rows = await installation.fetch(
            "select dead_reason::text, last_error from deliveries where endpoint_id = $1::uuid and status = 'dead'",
            endpoint_uuid(endpoint),
        )
        return f"{rows[0]['dead_reason']}: {rows[0]['last_error']}" if rows else None

    return await eventually(reason, DEADLINE, "the delivery is dead") or ""


@pytest.mark.isolated
async def test_own_port_is_rejected_even_inside_an_allowed_range(
    installation: Installation,
) -> None:
    own = OWN_ADDRESS
    installation.environment |= STRICT | {
        "RELAY_METRICS_BIND": f"{own}:{free_port()}",
        "RELAY_EGRESS_ALLOW_CIDRS": f"{own}/32",
    }
    bind = installation.environment["RELAY_METRICS_BIND"]
    installation.create_key()
    gateway = installation.gateway()
    dispatcher = installation.dispatcher(metrics_bind=bind)
    assert dispatcher.url == f"http://{bind}", "the dispatcher does not listen on the expected address"
    assert try_create(gateway, f"http://{bind}/metrics") == (422, "own_address")
    endpoint = add_endpoint(gateway, PLACEHOLDER_URL, event_types=["ring.closed"])
    assert await dead_letter_reason(installation, endpoint["id"], f"http://{bind}/metrics") == OWN_ADDRESS_ERROR
    assert try_create(gateway, f"http://[::ffff:{own}]:{free_port()}/") == (201, ""), "other ports are allowed"


async def test_own_port_is_rejected_when_loopback_is_allowed(installation: Installation, receiver: Receiver) -> None:
    bind = f"127.0.0.1:{free_port()}"
    installation.environment |= STRICT | {"RELAY_BIND": bind, "RELAY_EGRESS_ALLOW_CIDRS": "127.0.0.0/8"}
    installation.create_key()
    gateway = installation.gateway(bind=bind)
    installation.dispatcher()
    allowed = add_endpoint(gateway, receiver.url("/ok"), event_types=["ring.closed"])
    for host in ("127.0.0.1", "127.0.0.2", "localhost", "[::ffff:127.0.0.1]"):
        assert try_create(gateway, f"http://{host}:{bind.rpartition(':')[2]}/v1/events") == (422, "own_address"), host
    endpoint = add_endpoint(gateway, PLACEHOLDER_URL, event_types=["ring.closed"])
    assert await dead_letter_reason(installation, endpoint["id"], f"http://{bind}/v1/events") == OWN_ADDRESS_ERROR
    receiver.wait_for(1, DEADLINE)
    assert await installation.value("select count(*) from journal") == 1, "an event looped back into Relay"
    assert allowed["id"] != endpoint["id"]
