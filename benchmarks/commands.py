"""Run a Relay command to its end, and measure it."""

import asyncio
import os
from collections.abc import Container
from typing import NamedTuple

import psutil

from benchmarks.deployment import Deployment


class CommandUsage(NamedTuple):
    """The CPU time of a command and the programs that it ran, its own highest resident memory, and its output."""

    cpu_seconds: float
    peak_mib: float
    output: str


async def run_command(
    relay: Deployment, *arguments: str, statuses: Container[int] = (0,), **settings: str
) -> CommandUsage:
    """Raise `RuntimeError` if the command prints nothing, or its exit status is not among `statuses`."""
    with relay.env.command(*arguments, **settings) as command:
        process, peak = psutil.Process(command.pid), 0
        reading = asyncio.create_task(asyncio.to_thread(command.process.stdout.read))
        while not reading.done():  # `ru_maxrss` would include the memory of this process at the fork.
            peak = max(peak, process.memory_info().rss)
            await asyncio.wait([reading], timeout=0.1)
        _, status, usage = await asyncio.to_thread(os.wait4, command.pid, 0)
        command.process.returncode = os.waitstatus_to_exitcode(status)
    if command.process.returncode not in statuses or not reading.result():
        raise RuntimeError(f"relay {' '.join(arguments)} failed with status {command.process.returncode}")
    return CommandUsage(usage.ru_utime + usage.ru_stime, peak / 2**20, reading.result())
