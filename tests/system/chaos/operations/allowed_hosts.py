"""Operations on `RELAY_EGRESS_ALLOW_HOSTS`. Every URL is one of the test's two receivers.

Relay starts with every port allowed. After a restart, only the entry allows `world.own_server`. The organization's
endpoints there must then keep working through all other operations, and a customer's must get nothing.
"""

from tests.support.installation import LOOPBACK
from tests.system.chaos.operations import redrives, steps, vendors
from tests.system.chaos.responses import OK, RETRY
from tests.system.chaos.settling import settle
from tests.system.chaos.violation import expect

_TYPE = "host.moved"


def restrict_ports(world):
    """Create a customer's endpoint on the organization's server, and let the next restarts forbid that."""
    ports = ",".join(str(port) for port in (world.receiver.port, *world.queue_ports))
    world.configure_next_starts(allowed_ports=ports, egress_allow_hosts=f"{LOOPBACK}:{world.own_server.port}")
    customer = steps.create_customer(world, uses_ordering=False)
    world.all_customers.remove(customer)  # The model cannot tell when the restarts take effect, so it gets no events.
    world.outsider = steps.create_endpoint(world, customer, consumer="push", types=[_TYPE], is_on_own_server=True)


def use_allowed_host(world):
    """The customer's events are refused, even after an update or in a replay. A recovery to a new URL sends them."""
    endpoint, customer = world.outsider, world.outsider.customer
    world.all_customers.append(customer)
    vendors.post_to_own_source(world, (RETRY, OK))
    erased, _ = steps.post(world, customer, [steps.event_for(world, endpoint) for _ in range(2)])
    settle(world, endpoint)
    steps.erase(world, customer, erased)
    with endpoint.header.changing("bulk"):
        world.update_all([endpoint], "--where", f"event_types={_TYPE}", "--header", "X-Custom:bulk")
    redrives.replay_since(world, endpoint, "failed", erased)
    settle(world, endpoint)
    endpoint.is_on_own_server = False
    world.edit(endpoint, url=steps.url_of(world, endpoint))
    with redrives.recovering(world, [endpoint]) as (body, jobs):
        jobs.append(world.call(customer, "POST", "recoveries", body))
    _save_urls(world, endpoint)


def _save_urls(world, endpoint):
    """Only the organization can save a URL on its server, and only with exactly the listed host."""
    listed = {"url": f"{world.own_server.url}/unused", "event_types": ["never.sent"]}
    unlisted = listed | {"url": f"http://localhost:{world.own_server.port}/unused"}
    customer = endpoint.customer
    for acting_in, method, path, body, status in (
        (customer, "POST", "endpoints", listed, 422),
        (customer, "PATCH", f"endpoints/{endpoint.id}", listed, 422),
        (None, "POST", "endpoints", unlisted, 422),
        (None, "POST", "config/apply", {"config": {"endpoints": {"web": unlisted}}, "dry_run": True}, 422),
        (None, "POST", "config/apply", {"config": {"endpoints": {"web": listed}}, "dry_run": True}, 200),
    ):
        response = world.request(acting_in, method, path, body)
        expect("only_the_organization_uses_its_hosts", response.status_code, status, f"{method} {path} with {body}")
