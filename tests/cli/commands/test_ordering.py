"""Test the commands for ordered delivery against a running Relay."""

import asyncio

import pytest

from tests.support.installation import eventually

pytestmark = pytest.mark.slow


def test_blocked_key_is_listed_and_explained(relay, shell):
    url = f"{relay.started['receiver']}/status/400"
    shell.run_json("endpoints", "add", url, "--name", "ordered", "--type", "ordered.event", "--ordering", "key")
    first, second = [shell.run_json("send", "ordered.event", "--ordering-key", "order-7") for _ in range(2)]

    async def blocked_keys():
        return await asyncio.to_thread(shell.run_json, "endpoints", "blocked-keys", "ordered")

    (blocked,) = asyncio.run(eventually(blocked_keys, 60, "the key is blocked"))

    assert (blocked["ordering_key"], blocked["receipt_id"], blocked["waiting"]) == ("order-7", first["receipt_id"], 1)
    assert b"order-7" in shell.run("endpoints", "show", "ordered").stdout
    assert first["receipt_id"].encode() in shell.run("receipt", second["receipt_id"]).stdout
