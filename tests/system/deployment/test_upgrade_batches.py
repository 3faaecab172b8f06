"""Senders of batches and gateways upgrade in any order. No event is lost or doubled, even after its key expires."""

import asyncio
import json
import subprocess
import sys
from contextlib import nullcontext

import pytest

from tests.support.installation import api
from tests.support.releases import PREVIOUS, ROOT, ReleasedCode
from tests.support.tools import node
from tests.support.typescript import build_client, run

pytestmark = pytest.mark.slow

# Each program sends (payload, key) pairs as one batch, and prints each event's error code or null.
PYTHON = """
import json, sys, relay_client
from relay_client import BatchError, Event, Relay
assert relay_client.__file__.startswith(sys.argv[3])
events = [Event("a", payload, **({"idempotency_key": key} if key else {})) for payload, key in json.loads(sys.argv[2])]
try:
    results = Relay(sys.argv[1], max_retries=1).send_batch(events)
except BatchError as error:
    results = error.results
print(json.dumps([getattr(each, "code", None) for each in results]))
"""
TYPESCRIPT = """
import { Relay } from "./dist/index.js";
const events = JSON.parse(process.argv[2]).map(([payload, idempotencyKey]) => ({ type: "a", payload, idempotencyKey }));
const results = await new Relay(process.argv[1], undefined, { maxRetries: 1 }).sendBatch(events).catch((error) => {
  if (error.name !== "BatchError") throw error;
  return error.results;
});
console.log(JSON.stringify(results.map((each) => each.error?.code ?? null)));
"""
INVALID = 0
MAX_CALLS = 10


@pytest.fixture
def released(tmp_path):
    return ReleasedCode(PREVIOUS, tmp_path)


def start_gateway(installation, released, older):
    with released.running_in(installation) if older == "gateway" else nullcontext():
        gateway = installation.gateway()
    with api(gateway) as client:
        client.put("/v1/schemas/a/v1", json={"not": {"const": INVALID}}).raise_for_status()
    return gateway


def python_sender(root, url, _):
    source = str(root / "clients/python/src")
    return lambda events: subprocess.check_output(
        [sys.executable, "-c", PYTHON, url, events, source], env={"PYTHONPATH": source}, timeout=120
    )


def typescript_sender(root, url, directory):
    client = build_client(root, directory)
    return lambda events: run(client, node(), "--input-type=module", "-e", TYPESCRIPT, url, events)


async def take_stored(installation, seen):
    """Return the payloads that were stored since the last call with this list."""
    stored = [int(row[0]) for row in await installation.fetch("select payload from journal order by partition, number")]
    added, seen[:] = stored[len(seen) :], stored
    return sorted(added)


@pytest.mark.parametrize("older", ["client", "gateway", "neither"])
async def test_clients(installation, released, tmp_path, older):
    url, root, seen = start_gateway(installation, released, older).url, ROOT, []
    if older == "client":
        ReleasedCode(PREVIOUS, tmp_path, "clients")
        root = tmp_path

    async def send_all(send, events):
        """Send the retryable events again with new keys, as a program without its own keys does."""
        for calls in range(1, MAX_CALLS):
            codes = json.loads(await asyncio.to_thread(send, json.dumps(events)))
            results = list(zip(events, codes, strict=True))
            assert await take_stored(installation, seen) == [event[0] for event, code in results if code is None]
            events = [event for event, code in results if code in ("overloaded", "rate_limited")]
            if not events:
                return calls
            await installation.fetch("update idempotency_keys set expires_at = now()")
        pytest.fail("The batch was never completed.")

    for sender in (python_sender, typescript_sender):
        send, start = sender(root, url, tmp_path / "built"), len(seen)
        await installation.fetch("update tenants set events_per_second = null")
        await send_all(send, [(1, None), (INVALID, None), (2, None)])
        await send_all(send, [(3, sender.__name__), (INVALID - 1, sender.__name__), (4, None)])
        await installation.fetch("update tenants set events_per_second = 2")
        calls = await send_all(send, [(payload, None) for payload in range(5, 12)])
        assert seen[start:] == list(range(1, 12))
        assert calls == 1 or older == "client"


@pytest.mark.parametrize("older", ["command", "gateway"])
async def test_send_command(installation, released, older):
    gateway = start_gateway(installation, released, older)
    file = installation.directory / "events.json"
    file.write_text(json.dumps([{"type": "a", "payload": payload} for payload in (1, INVALID, 2)]))
    installation.environment["RELAY_URL"] = gateway.url

    with released.running_in(installation) if older == "command" else nullcontext():
        result = await asyncio.to_thread(installation.run, "send", "--batch", str(file), "--json")
    failed = ["error" in each for each in json.loads(result.stdout)["data"]]
    assert (result.returncode, failed, await take_stored(installation, [])) == (1, [False, True, False], [1, 2])
