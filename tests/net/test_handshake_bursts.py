"""A sender that is too slow for its own burst of handshakes blames only the hosts that do not respond."""

import asyncio
import contextlib
import time
from dataclasses import replace

from relay.domain.delivery.request import ErrorClass
from tests.net.certificate_authority import CertificateAuthority
from tests.net.conftest import LONG_TIMEOUTS, SWEEP_SECONDS, request, sending
from tests.support.servers.scripted_server import OK, ScriptedServer, never_accepting, responding

CA = CertificateAuthority()
BURST = 40
ONE_SOCKET_PER_WAKEUP = replace(LONG_TIMEOUTS, busy_seconds=-1.0, private_cas=CA.identity.certificate_pem)


@contextlib.contextmanager
def slow_event_loop(seconds_per_iteration):
    loop = asyncio.get_running_loop()

    def block():
        nonlocal handle
        time.sleep(seconds_per_iteration)
        handle = loop.call_soon(block)

    handle = loop.call_soon(block)
    try:
        yield
    finally:
        handle.cancel()


async def test_burst_costs_only_unresponsive_hosts_an_attempt():
    limits = replace(ONE_SOCKET_PER_WAKEUP, connect_seconds=2.0)
    hellos = []

    def ignore_hello(peer):
        hellos.append(peer.socket.recv(1))
        peer.server.notify()
        peer.server.stopping.wait(60)

    with (
        ScriptedServer(responding(OK), tls=CA.issue("127.0.0.1").context()) as healthy,
        ScriptedServer(ignore_hello) as mute,
        never_accepting() as dropping_url,
    ):
        async with sending(limits=limits) as harness:
            unresponsive = harness.submit(request(f"https://127.0.0.1:{mute.port}/"), request(dropping_url))
            await mute.wait_until_async(lambda: bool(hellos))
            with slow_event_loop(2 * limits.connect_seconds / BURST):
                results = await harness.send_all(*[request(healthy.url())] * BURST)
            failures = await asyncio.gather(*unresponsive)
    assert {each.error_class for each in results if each.status_code != 200} == {ErrorClass.LOCAL}
    assert {each.error_class for each in failures} == {ErrorClass.CONNECT_TIMEOUT}


async def test_delayed_handshake_excuses_a_total_timeout():
    """The host might have responded in the time that the sender used up."""

    def hang(peer):
        peer.read_request()
        peer.wait_for_close()

    with ScriptedServer(hang, tls=CA.issue("127.0.0.1").context()) as hanging:
        async with sending(limits=replace(ONE_SOCKET_PER_WAKEUP, sweep_seconds=SWEEP_SECONDS)) as harness:
            with slow_event_loop(SWEEP_SECONDS):
                results = harness.submit(*[request(hanging.url(), seconds=5.0)] * 5)
                await hanging.wait_until_async(lambda: len(hanging.requests) == len(results))
            failures = await asyncio.gather(*results)
    assert ErrorClass.CUT_SHORT in {each.error_class for each in failures}


async def test_reused_connection_overtakes_new_ones():
    responses = []

    def script(peer):
        while peer.read_request() is not None:
            peer.respond()
            responses.append(True)
            peer.server.notify()

    with ScriptedServer(script) as known, ScriptedServer(responding(OK)) as unknown:
        async with sending(limits=ONE_SOCKET_PER_WAKEUP) as harness:
            await harness.post(known.url())
            # These waits block the event loop, so that the reused socket is the last to become ready.
            burst = harness.submit(*[request(unknown.url())] * BURST)
            unknown.wait_until(lambda: unknown.connections == BURST)
            (reused,) = harness.submit(request(known.url()))
            known.wait_until(lambda: len(responses) == 2)
            assert (await reused).status_code == 200
            assert len(unknown.requests) < BURST / 2
            assert {each.status_code for each in await asyncio.gather(*burst)} == {200}
