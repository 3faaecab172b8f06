"""Verify Relay's signatures with the vendors' own libraries, using the secret that the API returns.

Each receiver (`tests/support/vendors.py`) returns 204 if its library verifies the request, and 401 otherwise. A closed
receipt therefore means that the library accepted the signature.
"""

import asyncio
import base64
import hashlib
from dataclasses import dataclass
from itertools import count
from typing import Any

import pytest

from tests.support.doc_blocks import block
from tests.support.installation import add_endpoint, api, eventually, post
from tests.support.servers.receiver import Receiver
from tests.support.vendors import (
    GITHUB_DOCUMENTED,
    GITHUB_NPM,
    RELAY_DOCUMENTED,
    STANDARD_PYPI,
    STRIPE_PYPI,
    VENDORS,
    Library,
    SeenDelivery,
    VendorHook,
    VendorReceivers,
)
from tests.system.conftest import SharedRelay

DEADLINE = 60.0

RETRY = {"max_attempts": 3, "base_seconds": 1.5, "max_seconds": 1.5, "window_seconds": 600}
"""Attempts are more than a second apart despite the jitter, so their timestamps differ."""

LIBRARIES = (RELAY_DOCUMENTED, GITHUB_DOCUMENTED, *VENDORS)
ONE_PER_PROFILE = (RELAY_DOCUMENTED, GITHUB_DOCUMENTED, STANDARD_PYPI, STRIPE_PYPI)


def parametrize(libraries, fast=ONE_PER_PROFILE):
    """Parametrize a test by library. CI runs only the libraries in `fast`."""
    cases = [pytest.param(each, marks=() if each in fast else pytest.mark.slow) for each in libraries]
    return pytest.mark.parametrize("library", cases, ids=str)


each_library = parametrize(LIBRARIES)
each_overlapping_library = parametrize(library for library in LIBRARIES if library.profile != "github")
each_standard_library = parametrize(library for library in LIBRARIES if library.profile == "standard")

BODY = rb"""{"b":1.0,"a":0.0,"esc":"\u001B","sl":"\/","e":1E400,"big":12345678901234567890123,"dup":1,"dup":2,
  "u":"\u00e9""" + 'é", "pretty": [\r\n\t1,\n\t2\n]\n}\n'.encode()
"""A body that would change if it were parsed and serialized again."""

_endpoint_counter = count(1)


@dataclass(frozen=True, slots=True)
class Subscription:
    """An endpoint, its vendor receiver, and an event type that only this endpoint subscribes to."""

    running: SharedRelay
    hook: VendorHook
    endpoint: dict[str, Any]
    type: str

    @property
    def secret(self) -> str:
        """The secret that the API returned when the endpoint was created."""
        return str(self.endpoint["secret"])

    def post(self) -> str:
        """Post an event, and return the id of its only delivery."""
        response = post(self.running.gateway, BODY, relay_event_type=self.type)
        assert response.status_code == 202, response.text
        (delivery,) = response.json()["deliveries"]
        return str(delivery["id"])

    async def delivery(self, delivery_id: str, status: str) -> dict[str, Any]:
        """Wait until the delivery has this status, and return it."""

        async def with_status() -> dict[str, Any]:
            with api(self.running.gateway) as client:
                found = dict(client.get(f"/v1/deliveries/{delivery_id}").json())
            return found if found["status"] == status else {}

        try:
            return await eventually(with_status, DEADLINE, f"{delivery_id} is {status}")
        except AssertionError as error:
            raise AssertionError(f"{error}; seen: {self.hook.seen()}") from None

    async def deliver(self) -> SeenDelivery:
        """Post an event that the receiver must accept, and return the receiver's record of it."""
        await self.delivery(self.post(), "delivered")
        return self.hook.seen()[-1]

    async def deliver_rejected(self) -> dict[str, Any]:
        """Post an event that the receiver must reject, and return the dead delivery."""
        return await self.delivery(self.post(), "dead")

    def rotate(self) -> str:
        """Rotate the secret, and return the new one."""
        with api(self.running.gateway) as client:
            response = client.post(f"/v1/endpoints/{self.endpoint['id']}/rotate-secret")
        assert response.status_code == 200, response.text
        return str(response.json()["secret"])

    async def end_overlap(self) -> None:
        """Expire the previous secret now."""
        sql = "update endpoints set previous_secret_expires_at = now() where name = $1 returning 1"
        await self.running.installation.value(sql, self.endpoint["name"])


def subscribe(running: SharedRelay, vendors: VendorReceivers, library: Library, **fields: object) -> Subscription:
    """Create an endpoint with the library's profile. Its receiver trusts the secret exactly as the API returns it."""
    name = f"vendor-{next(_endpoint_counter)}"
    hook = vendors.hook(library, name)
    body: dict[str, Any] = {"name": name, "signature": library.profile, "event_types": [f"proof.{name}"], **fields}
    endpoint = add_endpoint(running.gateway, hook.url, **body)
    hook.trust(endpoint["secret"])
    return Subscription(running, hook, endpoint, f"proof.{name}")


@pytest.mark.parametrize("library", LIBRARIES, ids=str)
async def test_library_verifies_delivery_with_the_issued_secret(
    running: SharedRelay, vendors: VendorReceivers, library: Library
) -> None:
    seen = await subscribe(running, vendors, library).deliver()
    assert (seen.status, seen.sha256) == (204, hashlib.sha256(BODY).hexdigest())


@parametrize(LIBRARIES, fast=[RELAY_DOCUMENTED])
async def test_wrong_secret_dead_letters_the_delivery(
    running: SharedRelay, vendors: VendorReceivers, library: Library
) -> None:
    subscription = subscribe(running, vendors, library)
    subscription.hook.trust("whsec_" + base64.b64encode(bytes(32)).decode())
    dead = await subscription.deliver_rejected()
    assert [attempt["status_code"] for attempt in dead["attempts"]] == [401]
    assert dead["reason"] == "permanent_failure"


@parametrize(LIBRARIES, fast=[RELAY_DOCUMENTED])
async def test_flipped_bit_fails_verification(running: SharedRelay, vendors: VendorReceivers, library: Library) -> None:
    subscription = subscribe(running, vendors, library)
    seen = await subscription.deliver()
    offsets = [0, len(BODY) // 2, len(BODY) - 1]
    flipped = [BODY[:offset] + bytes([BODY[offset] ^ 1]) + BODY[offset + 1 :] for offset in offsets]
    statuses = [subscription.hook.deliver(seen.headers, body) for body in (BODY, *flipped)]
    assert statuses == [204, 401, 401, 401]


@each_overlapping_library
async def test_old_secret_verifies_only_during_the_overlap(
    running: SharedRelay, vendors: VendorReceivers, library: Library
) -> None:
    subscription = subscribe(running, vendors, library)
    new = subscription.rotate()
    assert (await subscription.deliver()).status == 204, "the old secret must verify during the overlap"
    subscription.hook.trust(new)
    assert (await subscription.deliver()).status == 204, "the new secret must verify during the overlap"
    await subscription.end_overlap()
    assert (await subscription.deliver()).status == 204, "the new secret must verify after the overlap"
    subscription.hook.trust(subscription.secret)
    assert (await subscription.deliver_rejected())["last_error"] is not None, (
        "the old secret must fail after the overlap"
    )


@each_overlapping_library
async def test_second_rotation_invalidates_the_first_secret(
    running: SharedRelay, vendors: VendorReceivers, library: Library
) -> None:
    subscription = subscribe(running, vendors, library)
    second, third = subscription.rotate(), subscription.rotate()
    for secret in (second, third):
        subscription.hook.trust(secret)
        assert (await subscription.deliver()).status == 204
    subscription.hook.trust(subscription.secret)
    await subscription.deliver_rejected()


@pytest.mark.parametrize("library", [GITHUB_NPM], ids=str)
async def test_github_profile_switches_to_the_new_secret_immediately(
    running: SharedRelay, vendors: VendorReceivers, library: Library
) -> None:
    subscription = subscribe(running, vendors, library)
    subscription.hook.trust("the-next-secret-is-not-known-yet", subscription.secret)
    assert (await subscription.deliver()).status == 204
    new = subscription.rotate()
    await subscription.deliver_rejected()
    subscription.hook.trust(new, subscription.secret)
    assert (await subscription.deliver()).status == 204


@pytest.mark.parametrize("registry", ["none", "pypi", pytest.param("npm", marks=pytest.mark.slow)])
async def test_retry_has_a_new_timestamp_and_the_same_delivery_id(
    running: SharedRelay, vendors: VendorReceivers, registry: str
) -> None:
    async def retry(library: Library, subscription: Subscription) -> None:
        subscription.hook.trust(subscription.secret, busy=1)
        delivery_id = subscription.post()
        await subscription.delivery(delivery_id, "delivered")
        first, second = subscription.hook.seen()
        assert (first.status, second.status) == (503, 204)
        assert [seen.headers["relay-delivery-id"] for seen in (first, second)] == [delivery_id, delivery_id]
        assert [seen.headers["relay-attempt"] for seen in (first, second)] == ["1", "2"]
        if library.profile != "github":
            assert timestamp(first) <= first.at < timestamp(second) <= second.at

    # Subscribe outside the task group, which would turn a skip for a missing tool into an error.
    subscribed = [
        (library, subscribe(running, vendors, library, retry=RETRY))
        for library in LIBRARIES
        if library.registry == registry
    ]
    async with asyncio.TaskGroup() as group:
        for library, subscription in subscribed:
            group.create_task(retry(library, subscription))


@parametrize(LIBRARIES, fast=[RELAY_DOCUMENTED])
async def test_redrive_keeps_the_delivery_id_and_body(
    running: SharedRelay, vendors: VendorReceivers, library: Library
) -> None:
    subscription = subscribe(running, vendors, library)
    delivery_id = subscription.post()
    await subscription.delivery(delivery_id, "delivered")
    with api(running.gateway) as client:
        assert client.post(f"/v1/deliveries/{delivery_id}/redrive").status_code == 202

    async def redelivered() -> list[SeenDelivery]:
        return list(subscription.hook.seen()[1:])

    (replay,) = await eventually(redelivered, DEADLINE, "the replay arrives")
    assert (replay.status, replay.sha256) == (204, hashlib.sha256(BODY).hexdigest())
    headers = {name: replay.headers[name] for name in ("relay-delivery-id", "relay-generation", "relay-attempt")}
    assert headers == {"relay-delivery-id": delivery_id, "relay-generation": "1", "relay-attempt": "2"}


@each_standard_library
async def test_webhook_id_is_the_delivery_id_and_has_no_dot(
    running: SharedRelay, vendors: VendorReceivers, library: Library
) -> None:
    subscription = subscribe(running, vendors, library)
    seen = await subscription.deliver()
    assert seen.headers["webhook-id"] == seen.headers["relay-delivery-id"]
    assert "." not in seen.headers["webhook-id"]


async def test_readme_receiver_accepts_only_valid_deliveries(running: SharedRelay, vendors: VendorReceivers) -> None:
    program = block("docs/guides/verify-webhooks.md", "def receive(headers").text
    subscription = subscribe(running, vendors, RELAY_DOCUMENTED)
    processed: list[bytes] = []
    readme: dict[str, Any] = {"work": processed.append}
    exec(program, readme)  # noqa: S102 - runs the documented example as written
    readme["SECRET"] = subscription.secret.encode()
    headers = {name.title(): value for name, value in (await subscription.deliver()).headers.items()}
    assert [readme["receive"](headers, body) for body in (BODY, BODY, BODY + b" ")] == [204, 204, 401]
    assert {headers["Relay-Delivery-Id"]} == readme["SEEN"]
    assert processed == [BODY]


CUSTOM_SECRETS = {
    "standard": [f"whsec_{base64.b64encode(bytes(range(size))).decode()}" for size in (24, 25, 64)],
    "relay": ["It's a Secret to Everybody", "whsec_not base64 at all", "x" * 256],
    "stripe": ["It's a Secret to Everybody", "whsec_not base64 at all", "x" * 256],
    "github": ["It's a Secret to Everybody", "whsec_not base64 at all", "x" * 256],
}


@each_library
async def test_custom_secret_verifies_with_the_library(
    running: SharedRelay, vendors: VendorReceivers, library: Library
) -> None:
    for secret in CUSTOM_SECRETS[library.profile]:
        subscription = subscribe(running, vendors, library, secret=secret)
        assert subscription.secret == secret
        assert (await subscription.deliver()).status == 204


KEY = base64.b64encode(bytes(range(231, 255))).decode()
INVALID_SECRETS = {
    "without the prefix": KEY,
    "with v1, pasted in": f"v1,whsec_{KEY}",
    "in the URL-safe alphabet": "whsec_" + base64.urlsafe_b64encode(b"\xfb" * 24).decode(),
    "without its padding": "whsec_" + base64.b64encode(bytes(25)).decode().rstrip("="),
    "non-ASCII": "pässword",
    "nothing": "",
    "one byte": "x",
    "10 kB": "x" * 10_000,
}


@pytest.mark.parametrize("secret", INVALID_SECRETS.values(), ids=INVALID_SECRETS.keys())
async def test_invalid_standard_webhooks_secret_is_rejected(
    running: SharedRelay, receiver: Receiver, secret: str
) -> None:
    body = {
        "url": receiver.url(),
        "signature": "standard",
        "secret": secret,
        "event_types": ["proof.none"],
    }
    with api(running.gateway) as client:
        response = client.post("/v1/endpoints", json=body)
    assert (response.status_code, response.json()["code"]) == (422, "invalid"), response.text
    assert [error["pointer"] for error in response.json()["errors"]] == ["/secret"]


def timestamp(seen: SeenDelivery) -> int:
    """Return the attempt's signature timestamp, in Unix seconds."""
    for name in ("relay-timestamp", "webhook-timestamp"):
        if name in seen.headers:
            return int(seen.headers[name])
    return int(seen.headers["stripe-signature"].partition(",")[0].removeprefix("t="))
