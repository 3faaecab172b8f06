"""A publisher learns which of its `Relay-` headers had no effect, and its event is still accepted."""

import re
from pathlib import Path

import pytest

import relay
from relay.domain.delivery.headers import OWN_HEADERS
from tests.gateway.ingest.harness import event
from tests.gateway.ingest.vendors.sender import Vendor


@pytest.mark.parametrize("name", ["Relay-Channel", "Relay-Idempotency-Key", "Relay_Channels"])
async def test_unknown_header_is_named_without_its_value(harness, name):
    header = (name.lower(), "private")
    for reply in (await harness.post(None, header), await harness.post_batch([event(payload=1)], header)):
        assert reply.status == 202
        assert name in reply.headers["relay-warning"]
        assert "private" not in reply.headers["relay-warning"]
    assert await harness.count("journal") == 2


async def test_repeated_and_rejected_requests_get_the_warning(harness):
    key = ("idempotency-key", "one")
    assert "relay-warning" not in (await harness.post(None, key, ("relay-channels", "v1"), ("related", "1"))).headers
    repeated = await harness.post(None, key, ("relay-channels", "v1"), ("relay-subjet", "a"))
    assert {"relay-idempotent-replay", "relay-warning"} <= set(repeated.headers)
    rejected = await harness.post(b"{}", ("relay-type", "a.b"))
    assert (rejected.status, "Relay-Type" in rejected.headers["relay-warning"]) == (400, True)


async def test_warning_is_bounded(harness):
    reply = await harness.post(None, *((f"relay-{number}-{'x' * 500}", "1") for number in range(50)))
    assert len(reply.headers["relay-warning"]) < 500
    assert "45 more" in reply.headers["relay-warning"]


async def test_headers_of_a_delivery_get_no_warning(harness):
    headers = [(name, "1") for name in OWN_HEADERS - {"relay-signature", "relay-timestamp"}]
    reply = await harness.post(None, *headers)
    assert (reply.status, reply.headers.get("relay-warning")) == (202, None)


def test_own_headers_include_all_that_transports_write():
    written = set()
    for path in Path(relay.__file__).with_name("transports").rglob("*.py"):
        written.update(re.findall(r'"(relay-[a-z-]+)"', path.read_text().lower()))
    assert "relay-attempt" in written
    assert written <= OWN_HEADERS


async def test_ingest_url_names_the_options_that_it_lacks(harness):
    vendor = await Vendor.create(harness)
    for name in ("Relay-Channel", "Relay-Channels"):
        reply = await vendor.send(headers={name: "v1"})
        assert (reply.status, name in reply.headers["relay-warning"]) == (200, True)
    assert "relay-warning" not in (await vendor.send(headers=dict.fromkeys(OWN_HEADERS, "1"))).headers
