"""Operations that kill Relay's processes."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial

import httpx

from tests.system.chaos import consumers
from tests.system.chaos.model import SHORT_WAIT
from tests.system.chaos.operations import events, publishing, steps
from tests.system.chaos.operations.registry import endpoint_operation, operation
from tests.system.chaos.responses import OK
from tests.system.chaos.timeline import now

_DISPATCHER_SESSIONS = """
    select pid from pg_stat_activity where datname = current_database() and application_name like '%dispatcher%'
"""
_LEASES = """
    select e.name, 'rcp_' || replace(d.receipt_id::text, '-', ''), d.lease_token
    from deliveries d join endpoints e on e.id = d.endpoint_id
    where d.lease_token is not null and not is_pulled(e.transport)
"""
_END_LEASES = """
    with keys as (update order_marks set held_until = now() where held_until is not null),
         probes as (update endpoint_state set probe_until = now() where probe_until is not null)
    update deliveries d set lease_until = now() from endpoints e
    where e.id = d.endpoint_id and d.lease_token is not null and not is_pulled(e.transport)
    returning e.name, 'rcp_' || replace(d.receipt_id::text, '-', '')
"""


@endpoint_operation(times=0, races=[(OK, {"ordering": "key", "is_latest_only": True})])
def kill_dispatcher(world, endpoint, _):
    """Kill every dispatcher while it has work."""
    _wait_for_earlier_leases(world)
    steps.post(world, endpoint.customer, steps.burst(world, endpoint, wait_seconds=SHORT_WAIT))
    events.publish(world)
    assert world.fetch(_DISPATCHER_SESSIONS), "the query must find a running dispatcher"
    _restart_dispatchers(world)


def _wait_for_earlier_leases(world):
    """A restart ends every lease, and must not rescue a delivery that a dispatcher had leased and forgotten."""
    hold = world.receiver.hold
    held = hold.endpoint and (hold.endpoint.name, hold.event.receipt)
    earlier = [row for row in world.fetch(_LEASES) if row[:2] != held]
    world.wait_for_no("forgotten leases", lambda: [row for row in world.fetch(_LEASES) if row in earlier])


def _restart_dispatchers(world):
    """Kill the dispatchers that still run, and start all of them again.

    Their leases would outlast the test, so end them in the database. That also names the only attempts that may repeat.
    """
    for dispatcher in world.dispatchers:
        if dispatcher.is_running():
            dispatcher.kill()
    world.wait_for_no("sessions of the killed dispatcher", lambda: world.fetch(_DISPATCHER_SESSIONS))
    world.flush_receivers()
    world.receiver.hold.release()
    world.killed_at = now()
    for name, receipt in world.fetch(_END_LEASES):
        endpoint = world.all_endpoints[name]
        consumers.read_broker(world, endpoint)
        for latest in (endpoint.latest(event) for event in endpoint.deliveries if event.receipt == receipt):
            latest.lost_attempts += 1
            for arrival in latest.arrivals[-1:]:
                arrival.may_be_lost = True
    for dispatcher in world.dispatchers:
        dispatcher.start()
    assert world.gateway.started


@operation(times=1)
def kill_gateway(world):
    """Kill the gateway before, during or after an append, and then post the same events again."""
    _wait_for_earlier_leases(world)
    send = partial(publishing.send, world, events.accept_random_events(world), is_repeatable=True)
    with ThreadPoolExecutor(1) as pool:
        posting = pool.submit(send)
        time.sleep(world.rng.uniform(0, 0.01))
        world.gateway.kill()
        with suppress(httpx.TransportError):
            posting.result()
    if world.gateway in world.dispatchers:
        # The model needs the events' receipts before it can account for the attempts that the kill lost.
        gateway = world.start_gateway_only()
        send()
        gateway.kill()
        _restart_dispatchers(world)
    else:
        world.gateway.start()
        assert world.gateway.started
        send()
