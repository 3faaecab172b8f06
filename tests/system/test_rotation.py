"""Rotate signing secrets under load while receivers switch to the new secret at different times.

Each receiver trusts exactly one secret at a time. The first switches immediately, while requests signed before the
rotation are still in transit. The last switches just before the overlap ends.
"""

from __future__ import annotations

import asyncio
import hashlib
import hmac
import threading
from collections import Counter

from tests.support.installation import Service, add_endpoint, api, eventually
from tests.support.producer import Event
from tests.support.scripted_server import Peer, ScriptedServer
from tests.support.wire import Wire
from tests.system.conftest import Running

RECEIVERS = 3
BETWEEN_EVENTS_SECONDS = 0.02
ON_ITS_WAY_SECONDS = 0.2
"""Simulated delay between signing a request and verifying it."""
SOON = 60.0
DELIVERED_SECONDS = 120.0


class Strict:
    """A server script with one receiver per path. Each accepts only its current secret."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._secrets: dict[str, str] = {}
        self.taken: Counter[str] = Counter()

    def hold(self, path: str, secret: str) -> None:
        with self._lock:
            self._secrets[path] = secret

    async def accepts_more(self, path: str) -> None:
        """Wait until this receiver has accepted five more deliveries."""
        until = self.taken[path] + 5

        async def accepted() -> bool:
            return self.taken[path] >= until

        await eventually(accepted, SOON, f"{path} accepts deliveries")

    def __call__(self, peer: Peer) -> None:
        while (request := peer.read_request()) is not None:
            path = request.line.split()[1]
            peer.pause(ON_ITS_WAY_SECONDS)
            (timestamp,), (signatures,) = request.values("Relay-Timestamp"), request.values("Relay-Signature")
            with self._lock:
                key = self._secrets[path].encode()
                signed = hmac.new(key, timestamp.encode() + b"." + request.body, hashlib.sha256).hexdigest()
                is_right = f"v1={signed}" in signatures.split(",")
                self.taken[path] += is_right
            peer.answer(200 if is_right else 401)


class Load:
    """Posts events at a steady rate."""

    def __init__(self, gateway: Service) -> None:
        self._gateway = gateway
        self._stop = asyncio.Event()
        self.accepted = 0

    async def post(self) -> None:
        """Post until `stop` is called."""
        async with await Wire.connect(self._gateway.url) as wire:
            while not self._stop.is_set():
                reply = await wire.ask(Event(f"rotation-{self.accepted}", b'{"number": %d}' % self.accepted).bytes)
                assert reply.status == 202, reply
                self.accepted += 1
                await asyncio.sleep(BETWEEN_EVENTS_SECONDS)

    async def goes_on(self) -> None:
        """Wait until five more events have been accepted."""
        until = self.accepted + 5

        async def accepted() -> bool:
            return self.accepted >= until

        await eventually(accepted, SOON, "more events are accepted")

    def stop(self) -> None:
        self._stop.set()


def rotate(gateway: Service, endpoint: str) -> str:
    """Rotate an endpoint's secret, and return the new one."""
    with api(gateway) as client:
        answer = client.post(f"/v1/endpoints/{endpoint}/rotate-secret", json={})
    assert answer.status_code == 200, answer.text
    return str(answer.json()["secret"])


async def test_no_delivery_fails_at_a_receiver_that_goes_over_at_any_moment_of_the_overlap(
    running: Running,
) -> None:
    gateway = running.gateway
    strict = Strict()
    with ScriptedServer(strict) as server:
        endpoints = {f"/r{number}": add_endpoint(gateway, server.url(f"/r{number}")) for number in range(RECEIVERS)}
        for path, made in endpoints.items():
            strict.hold(path, made["secret"])
        load = Load(gateway)
        posting = asyncio.create_task(load.post())
        await load.goes_on()

        every = list(endpoints.items())
        path, endpoint = every[0]
        strict.hold(path, await asyncio.to_thread(rotate, gateway, endpoint["id"]))
        fresh = {path: await asyncio.to_thread(rotate, gateway, each["id"]) for path, each in every[1:]}
        for path, secret in fresh.items():
            await strict.accepts_more(path)
            strict.hold(path, secret)
        await strict.accepts_more(every[0][0])
        await running.installation.fetch(
            "update endpoints set previous_secret_expires_at = now() where previous_secret_expires_at > now()"
        )
        before = strict.taken.copy()
        await load.goes_on()
        load.stop()
        await posting
        await running.all_closed(load.accepted, DELIVERED_SECONDS)
    assert await running.value("select count(*) from deliveries where status <> 'delivered'") == 0
    assert strict.taken == Counter(dict.fromkeys(endpoints, load.accepted))
    assert all(strict.taken[path] > before[path] for path in endpoints)
