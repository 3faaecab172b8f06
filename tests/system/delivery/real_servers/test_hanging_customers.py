"""A hundred customers hang on one HTTP/2 host, with more pending events than Relay has request slots."""

import statistics
import time

import psutil
import pytest

from relay.extras.loadtest.measurement.memory import tree_mib
from relay.net.limits import SendLimits
from tests.support.certificates import issue
from tests.support.installation import LOOPBACK, Service, eventually, free_port
from tests.system.delivery.real_servers.servers import HTTP2
from tests.system.delivery.real_servers.sites import (
    DEADLINE,
    new_organization,
    new_site,
    use_default_settings,
    wait_until,
)

pytestmark = [pytest.mark.slow, pytest.mark.real_start, pytest.mark.requires_tool("curl", "prlimit")]

CUSTOMERS = 100
BACKLOG = 20
SLOTS = 512  # The default of RELAY_GLOBAL_CONCURRENCY.
LIMIT_MIB = 512
OPEN_FILES = 1024
OTHER_DESCRIPTORS = 100  # For the database, the API's clients and the event loop.


def start_under_limits(installation):
    binds = {name: f"{LOOPBACK}:{free_port()}" for name in ("RELAY_BIND", "RELAY_METRICS_BIND")}
    limits = ("prlimit", f"--data={LIMIT_MIB * 2**20}", f"--nofile={OPEN_FILES}")
    log = installation.directory / "up.log"
    relay = Service("up", ("up", "--single-process"), installation.environment | binds, log, limits)
    installation.services.append(relay)
    relay.start()
    return relay


def open_descriptors(relay):
    parent = psutil.Process(relay.pid)
    return max(each.num_fds() for each in [parent, *parent.children()])


def is_excused(failure):
    """Return whether Relay took the blame for a timeout because its burst of handshakes delayed the request."""
    is_delayed = (failure["connect_ms"] or 0) > SendLimits().sweep_seconds * 1000
    return failure["error_class"] == "cut_short" and is_delayed


async def test_hanging_customers_leave_a_healthy_one_served(installation, tmp_path, record_property):
    async def serve_healthy_customer():
        published_at = time.monotonic()
        await site.deliver(healthy)
        delays.append(healthy.last_request_at - published_at)
        memory.append(tree_mib(relay.pid))
        descriptors.append(open_descriptors(relay))

    async def slots_were_reused():
        await serve_healthy_customer()
        return len(await site.failures(*hanging)) > SLOTS

    delays, memory, descriptors = [], [], []
    certificate = issue(tmp_path, LOOPBACK)
    use_default_settings(installation, certificate)
    relay = start_under_limits(installation)
    async with (
        new_organization(installation, relay, certificate) as organization,
        new_site(organization, "shared", HTTP2) as site,
    ):
        nginx = await site.servers.nginx()
        healthy = await site.add_customer("healthy", nginx.port)
        hanging = [await site.add_customer(f"hanging-{number}", nginx.port) for number in range(CUSTOMERS)]
        # Successes raise the concurrency of each endpoint, so that together they can ask for every slot.
        for customer in [healthy, *hanging]:
            await customer.publish(BACKLOG)
        await site.wait_until_delivered(healthy, *hanging)
        for customer in hanging:
            customer.is_hanging = True
            await customer.publish(BACKLOG)
        await wait_until(lambda: all(each.held for each in hanging), "every customer hangs")
        await wait_until(lambda: sum(len(each.held) for each in hanging) > SLOTS / 2, "they hold most of the slots")

        for _ in range(3):
            await serve_healthy_customer()
        assert not await site.failures(*hanging), "a customer waited for the others' timeouts"
        await eventually(slots_were_reused, DEADLINE, "more requests have timed out than Relay has slots")
        await site.check()
        errors = {each["error_class"] for each in await site.failures(*hanging) if not is_excused(each)}

    record_property("median_delay_seconds", statistics.median(delays))
    record_property("max_delay_seconds", max(delays))
    record_property("max_memory_mib", max(memory))
    record_property("max_descriptors", max(descriptors))
    assert errors
    assert errors <= {"silence_timeout", "total_timeout"}
    assert max(memory) < LIMIT_MIB
    assert max(descriptors) < SLOTS + OTHER_DESCRIPTORS
