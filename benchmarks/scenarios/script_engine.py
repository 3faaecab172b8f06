"""A 2 KB transformation's CPU time against bare QuickJS, its memory over 100,000 calls, and its wait behind runaways.

This measures the working tree's script pool alone, without a dispatcher.
"""

import asyncio
import json
import time
from datetime import UTC, datetime
from pathlib import Path

import quickjs

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures
from relay.domain.transformations.script import Script, ScriptInput, Transformed
from relay.sandbox.scripts import ScriptPool, script_pool

SCRIPT = Script("""function handler(webhook) {
  const { id, items } = webhook.payload;
  webhook.payload = { id, lines: items.map((item) => ({ text: `${item.quantity} x ${item.name}`, sku: item.sku })) };
  return webhook;
}""")
RUNAWAY = Script("function handler() { for (;;); }")
ITEMS = [{"sku": f"sku-{n:04}", "name": f"Product {n}", "quantity": n, "price": 19.5} for n in range(27)]
PAYLOAD = json.dumps({"id": "order-1", "items": ITEMS}).encode()
INPUT = ScriptInput(payload=PAYLOAD, event_type="order.paid", url="http://127.0.0.1/", now=datetime.now(UTC), seed="1")
ROUNDS = 20
MAX_BODY_BYTES = 1 << 20


async def measure(relay: Deployment) -> Figures:
    calls = max(1, relay.count(100_000) // ROUNDS)
    others = _children()
    bare, pooled, memory = 0.0, 0.0, []
    async with script_pool() as pool:
        await _transform(pool, 1000)
        for _ in range(ROUNDS):
            bare += _bare_seconds(max(1, calls // 10)) / ROUNDS
            start = _cpu_seconds(_children() - others)
            await _transform(pool, calls)
            pooled += (_cpu_seconds(_children() - others) - start) / calls / ROUNDS
            memory.append(_resident_mib("self") + max(map(_resident_mib, _children() - others)))
        wait = await _wait_behind_runaways(pool)
    return {
        "bare engine, CPU µs": bare * 1e6,
        "parent and worker, CPU µs": pooled * 1e6,
        "CPU ratio": pooled / bare,
        "memory after the first round, MiB": memory[0],
        "memory after the last round, MiB": memory[-1],
        "wait behind 20 new runaways, ms": wait * 1000,
    }


async def _transform(pool: ScriptPool, calls: int) -> None:
    for _ in range(calls):
        result = await pool.run("healthy", SCRIPT, INPUT, max_body_bytes=MAX_BODY_BYTES)
        if not isinstance(result.outcome, Transformed):
            raise RuntimeError(f"the script failed: {result.outcome}")  # noqa: TRY004 - not a caller's error


def _bare_seconds(calls: int) -> float:
    """Return the mean CPU time to parse, map and serialize the payload in a fresh context."""
    start = time.process_time()
    for _ in range(calls):
        context = quickjs.Context()
        context.eval(SCRIPT.code)
        context.eval("(text) => JSON.stringify(handler({ payload: JSON.parse(text) }).payload)")(PAYLOAD.decode())
    return (time.process_time() - start) / calls


async def _wait_behind_runaways(pool: ScriptPool) -> float:
    runaways = [asyncio.create_task(pool.run(str(n), RUNAWAY, INPUT, max_body_bytes=MAX_BODY_BYTES)) for n in range(20)]
    start = time.monotonic()
    await asyncio.create_task(_transform(pool, 1))
    seconds = time.monotonic() - start
    for task in runaways:
        task.cancel()
    await asyncio.wait(runaways)
    return seconds


def _children() -> set[str]:
    return set(Path("/proc/thread-self/children").read_text().split())


def _cpu_seconds(workers: set[str]) -> float:
    return (
        time.process_time() + sum(int(Path(f"/proc/{pid}/schedstat").read_text().split()[0]) for pid in workers) / 1e9
    )


def _resident_mib(pid: str) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().partition("VmRSS:")[2].split()[0]) / 1024
