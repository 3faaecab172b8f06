"""Measure the CPU time and database statements of an idle installation: `python -m benchmarks.idle`.

Exits with 1 if a process or the statement rate exceeds its limit. The limits are several times the usual values.
"""

from __future__ import annotations

import asyncio
import sys
import tempfile
import time
from pathlib import Path

from tests.support.faulty_proxy import FaultyProxy
from tests.support.installation import Installation, add_endpoint, cpu_seconds
from tests.support.postgres import throwaway_server
from tests.support.producer import Producer, numbered_events
from tests.support.receiver import Receiver

GATEWAYS, DISPATCHERS = 2, 4
IDLE_SECONDS = 8.0
DEADLINE = 60.0
WARM_UP_EVENTS = 20

MAX_CORE_SHARE = 0.01
MAX_STATEMENTS_PER_SECOND = 2 * GATEWAYS + 8 * DISPATCHERS


async def measure(installation: Installation, link: FaultyProxy, receiver: Receiver) -> tuple[dict[str, float], float]:
    """Return each process's share of a core, and the statements per second of all processes together."""
    gateways = [installation.gateway(heartbeat_secs="5") for _ in range(GATEWAYS)]
    services = [*gateways, *(installation.dispatcher(heartbeat_secs="5") for _ in range(DISPATCHERS))]
    await asyncio.to_thread(lambda: [service.started for service in services])
    await asyncio.to_thread(add_endpoint, gateways[0], receiver.url())
    await Producer([gateway.url for gateway in gateways]).post(numbered_events(WARM_UP_EVENTS), DEADLINE)
    await installation.wait_until_delivered(WARM_UP_EVENTS, DEADLINE)

    pids = {
        f"{each} {role}": pid for each in services for role, pid in (("parent", each.pid), ("worker", each.worker()))
    }
    used = {name: cpu_seconds(pid) for name, pid in pids.items()}
    statements, started = link.statements, time.monotonic()
    await asyncio.sleep(IDLE_SECONDS)
    elapsed = time.monotonic() - started
    shares = {name: (cpu_seconds(pid) - used[name]) / elapsed for name, pid in pids.items()}
    return shares, (link.statements - statements) / elapsed


async def run(installation: Installation, dsn: str) -> tuple[dict[str, float], float]:
    """Measure through a proxy that counts statements, then stop the processes."""
    async with FaultyProxy(dsn) as link:
        installation.environment["DATABASE_URL"] = link.dsn
        with Receiver() as receiver:
            try:
                return await measure(installation, link, receiver)
            finally:
                await asyncio.to_thread(installation.close)


def main() -> int:
    """Print the measurements and compare them with the limits."""
    with throwaway_server() as server, tempfile.TemporaryDirectory() as directory:
        installation = Installation(Path(directory), server.dsn)
        installation.run("migrate").check_returncode()
        shares, rate = asyncio.run(run(installation, server.dsn))
    for name, share in shares.items():
        print(f"{name}: {share:.2%} of a core (limit {MAX_CORE_SHARE:.0%})")
    print(f"{rate:.1f} statements per second (limit {MAX_STATEMENTS_PER_SECOND})")
    return int(max(shares.values()) > MAX_CORE_SHARE or rate > MAX_STATEMENTS_PER_SECOND)


if __name__ == "__main__":
    sys.exit(main())
