"""Rotate signing secrets under load while receivers switch to the new secret at different times.

Each receiver trusts exactly one secret at a time. The first switches immediately, while requests signed before the
rotation are still in transit. The last switches just before the overlap ends.
"""

import asyncio
import hashlib
import hmac
import threading
from collections import Counter

from tests.support.installation import Service, add_endpoint, api, eventually
from tests.support.producer import Event
from tests.support.raw_http import RawConnection
from tests.support.servers.scripted_server import Peer, ScriptedServer
from tests.system.conftest import SharedRelay

RECEIVERS = 3
BETWEEN_EVENTS_SECONDS = 0.02
TRANSIT_SECONDS = 0.2
"""Simulated delay between signing a request and verifying it."""
DEADLINE = 60.0
DELIVERED_SECONDS = 120.0


class SingleSecretReceivers:
    """A server script with one receiver per path. Each accepts only its current secret."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._secrets: dict[str, str] = {}
        self.verified: Counter[str] = Counter()

    def set_secret(self, path: str, secret: str) -> None:
        with self._lock:
            self._secrets[path] = secret

    async def wait_for_more(self, path: str) -> None:
        """Wait until this receiver has accepted five more deliveries."""
        target = self.verified[path] + 5

        async def accepted() -> bool:
            return self.verified[path] >= target

        await eventually(accepted, DEADLINE, f"{path} accepts deliveries")

    def __call__(self, peer: Peer) -> None:
        while (request := peer.read_request()) is not None:
            path = request.line.split()[1]
            peer.pause(TRANSIT_SECONDS)
            (timestamp,), (signatures,) = request.values("Relay-Timestamp"), request.values("Relay-Signature")
            with self._lock:
                key = self._secrets[path].encode()
                signed = hmac.new(key, timestamp.encode() + b"." + request.body, hashlib.sha256).hexdigest()
                is_valid = f"v1={signed}" in signatures.split(",")
                self.verified[path] += is_valid
            peer.respond(200 if is_valid else 401)


class Load:
    """Posts events at a steady rate."""

    def __init__(self, gateway: Service) -> None:
        self._gateway = gateway
        self._stop = asyncio.Event()
        self.accepted = 0

    async def post(self) -> None:
        """Post until `stop` is called."""
        async with await RawConnection.connect(self._gateway.url) as connection:
            while not self._stop.is_set():
                reply = await connection.exchange(
                    Event(f"rotation-{self.accepted}", b'{"number": %d}' % self.accepted).bytes
                )
                assert reply.status == 202, reply
                self.accepted += 1
                await asyncio.sleep(BETWEEN_EVENTS_SECONDS)

    async def wait_for_progress(self) -> None:
        """Wait until five more events have been accepted."""
        target = self.accepted + 5

        async def accepted() -> bool:
            return self.accepted >= target

        await eventually(accepted, DEADLINE, "more events are accepted")

    def stop(self) -> None:
        self._stop.set()


def rotate(gateway: Service, endpoint: str) -> str:
    """Rotate an endpoint's secret, and return the new one."""
    with api(gateway) as client:
        response = client.post(f"/v1/endpoints/{endpoint}/rotate-secret", json={})
    assert response.status_code == 200, response.text
    return str(response.json()["secret"])


async def test_receivers_can_switch_secrets_at_any_time_during_the_overlap(
    running: SharedRelay,
) -> None:
    gateway = running.gateway
    receivers = SingleSecretReceivers()
    with ScriptedServer(receivers) as server:
        endpoints = {f"/r{number}": add_endpoint(gateway, server.url(f"/r{number}")) for number in range(RECEIVERS)}
        for path, created in endpoints.items():
            receivers.set_secret(path, created["secret"])
        load = Load(gateway)
        posting = asyncio.create_task(load.post())
        await load.wait_for_progress()

        items = list(endpoints.items())
        path, endpoint = items[0]
        receivers.set_secret(path, await asyncio.to_thread(rotate, gateway, endpoint["id"]))
        new_secrets = {path: await asyncio.to_thread(rotate, gateway, each["id"]) for path, each in items[1:]}
        for path, secret in new_secrets.items():
            await receivers.wait_for_more(path)
            receivers.set_secret(path, secret)
        await receivers.wait_for_more(items[0][0])
        await running.installation.fetch(
            "update endpoints set previous_secret_expires_at = now() where previous_secret_expires_at > now()"
        )
        before = receivers.verified.copy()
        await load.wait_for_progress()
        load.stop()
        await posting
        await running.wait_until_delivered(load.accepted, DELIVERED_SECONDS)
    assert await running.value("select count(*) from deliveries where status <> 'delivered'") == 0
    assert receivers.verified == Counter(dict.fromkeys(endpoints, load.accepted))
    assert all(receivers.verified[path] > before[path] for path in endpoints)
