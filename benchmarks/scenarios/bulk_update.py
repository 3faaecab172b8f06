"""Update 5,000 customers' endpoints with `--all`, interrupted once, against one command per endpoint."""

import asyncio
import json
import os
import signal
import time
from pathlib import Path

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from benchmarks.seed.customers import ORGANIZATION, add_customers
from relay.command_errors import INTERRUPTED

LOOP_SAMPLE = 10
DEADLINE_SECONDS = 900

_EXCEPTIONS = """
select 'ep_' || replace(id::text, '-', ''), tenant from endpoints where tenant <> $1 order by md5(tenant) limit $2
"""
_WITH_RATE = "select count(*) from endpoints where rate_per_second = $1"


async def measure(relay: Deployment) -> Figures:
    await relay.start()
    total, sample = max(relay.count(5_000), 200), relay.count(LOOP_SAMPLE)
    await add_customers(relay, total + sample, "http://127.0.0.1:9/unused", rate_per_second=10)
    async with asyncio.timeout(DEADLINE_SECONDS):
        # This loop does what `xargs -L1` does. Its endpoints become the exceptions that `--where` must keep.
        started = time.monotonic()
        for endpoint, tenant in await relay.sql.fetch(_EXCEPTIONS, ORGANIZATION, sample):
            await _update(relay, endpoint, "--tenant", tenant, "--rate", "3")
        loop_seconds = (time.monotonic() - started) / sample

        bulk = ("--all", "--where", "rate_per_second=10", "--rate", "50", "--yes", "--tenant", ORGANIZATION)
        started = time.monotonic()
        first = await _update(relay, *bulk, interrupt_after=total // 4)
        await _update(relay, *bulk)
        bulk_seconds = (time.monotonic() - started) / total
    counts = [await relay.sql.fetchval(_WITH_RATE, rate) for rate in (50, 3, 10)]
    if counts != [total, sample, 1]:
        raise RuntimeError(f"Wrong numbers of updated endpoints, exceptions and the organization's own: {counts}")
    return {
        "loop, ms per endpoint": loop_seconds * 1000,
        "--all, ms per endpoint": bulk_seconds * 1000,
        "times faster": loop_seconds / bulk_seconds,
        "updated before the interrupt": json.loads(first)["updated"],
    }


async def _update(relay: Deployment, *arguments: str, interrupt_after: int | None = None) -> bytes:
    process = await asyncio.create_subprocess_exec(
        *(Path(relay.version.python).with_name("relay"), "endpoints", "update", *arguments),
        env={"PATH": os.environ["PATH"], "RELAY_URL": relay.url, "RELAY_API_KEY": relay.key},
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
        # A shell's background job ignores SIGINT, and its children inherit that.
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    )
    try:
        output = asyncio.create_task(process.communicate())
        while interrupt_after is not None and not output.done():
            if await relay.sql.fetchval(_WITH_RATE, 50) >= interrupt_after:
                process.send_signal(signal.SIGINT)
                break
            await asyncio.wait([output], timeout=0.1)
        out, err = await output
    finally:
        if process.returncode is None:
            process.kill()
    if process.returncode != (0 if interrupt_after is None else INTERRUPTED):
        raise RuntimeError(f"The command exited with {process.returncode}: {err.decode()}")
    return out
