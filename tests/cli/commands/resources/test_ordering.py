"""Test the commands for ordered delivery against a running Relay."""

import asyncio

import pytest

from tests.cli.conftest import run_on_terminal
from tests.support.installation import eventually

pytestmark = pytest.mark.slow


def test_blocked_key_is_listed_and_explained(relay, shell):
    url = f"{relay.started['receiver']}/status/400"
    shell.run_json("endpoints", "create", url, "--name", "ordered", "--type", "ordered.event", "--ordering", "key")
    first, second = [shell.run_json("send", "ordered.event", "--ordering-key", "order-7") for _ in range(2)]

    async def blocked_keys():
        return await asyncio.to_thread(shell.run_json, "endpoints", "blocked-keys", "ordered")

    (blocked,) = asyncio.run(eventually(blocked_keys, 60, "the key is blocked"))

    assert (blocked["ordering_key"], blocked["receipt_id"], blocked["waiting"]) == ("order-7", first["receipt_id"], 1)
    assert "order-7" in run_on_terminal(shell, "endpoints", "show", "ordered")
    assert first["receipt_id"] in run_on_terminal(shell, "events", "show", second["receipt_id"])
    assert "relay dlq discard --endpoint ordered" in run_on_terminal(shell, "endpoints", "blocked-keys", "ordered")
