"""Deliver to Pub/Sub with the guide's commands."""

import shlex
from base64 import b64decode

import pytest

from tests.support.doc_blocks import block
from tests.support.installation import LOOPBACK, post
from tests.support.servers.pubsub import key_file, new_topic

DEADLINE = 60


def run(installation, *args):
    result = installation.run(*args)
    assert result.returncode == 0, result.stderr
    return result.stdout


async def assert_keeps_bytes_and_keys(installation, gateway, read):
    sent = {bytes(range(256)): "order 1", b"": "k" * 255, b"no key": None}
    for body, key in sent.items():
        headers = {"content_type": "application/octet-stream"} | ({"relay_ordering_key": key} if key else {})
        post(gateway, body, relay_event_type="order.paid", **headers).raise_for_status()
    await installation.wait_until_delivered(len(sent), DEADLINE)
    assert {b64decode(each.get("data", "")): each.get("orderingKey") for each in read()} == sent


@pytest.mark.slow
async def test_downloaded_key_works_and_rotates(pubsub_stub, installation):
    installation.environment["RELAY_PUBSUB_URL"] = f"http://{LOOPBACK}:{pubsub_stub.port}"
    gateway, (url, read) = installation.gateway(), new_topic(pubsub_stub)
    installation.dispatcher()
    installation.environment["RELAY_URL"] = gateway.url
    (installation.directory / "key.json").write_text(key_file())
    command = block("docs/guides/queues-and-buckets.md", "relay endpoints create pubsub:").text
    run(installation, *shlex.split(command.replace("pubsub://PROJECT/TOPIC", url))[1:])
    await assert_keeps_bytes_and_keys(installation, gateway, read)

    (installation.directory / "key.json").write_text(key_file("new"), encoding="utf-8-sig", newline="\r\n")
    run(installation, "endpoints", "update", "orders", "--gcp-service-account-key-file", "key.json")
    pubsub_stub.key_id = "new"
    post(gateway, b"{}", relay_event_type="order.paid").raise_for_status()
    await installation.wait_until_delivered(4, DEADLINE)

    (installation.directory / "relay.yaml").write_text(run(installation, "export"))
    for key_id in ("new", "newest"):  # The first apply never replaces a key that was set elsewhere.
        installation.environment["ENDPOINT_ORDERS_GCP_SERVICE_ACCOUNT_KEY"] = key_file(key_id)
        run(installation, "apply", "relay.yaml")
    pubsub_stub.key_id = "newest"
    post(gateway, b"{}", relay_event_type="order.paid").raise_for_status()
    await installation.wait_until_delivered(5, DEADLINE)


@pytest.mark.slow
async def test_emulator_needs_no_key(pubsub_emulator, installation):
    gateway, (url, read) = installation.gateway(), new_topic(pubsub_emulator)
    installation.dispatcher()
    installation.environment["RELAY_URL"] = gateway.url
    run(installation, "endpoints", "create", url, "--gcp-endpoint-url", f"http://{LOOPBACK}:{pubsub_emulator.port}")
    await assert_keeps_bytes_and_keys(installation, gateway, read)
