"""Let time pass in Relay and its embedded PostgreSQL. Python imports this at startup if it is on `PYTHONPATH`.

`CLOCK_OFFSET_FILE` holds the offset in seconds as a 64-bit integer. PostgreSQL reads it through `CLOCK_LIBRARY`, which
is built from clock.c. Relay reads it through its runtime, so that periodic work comes due but network timeouts do not.
"""

import asyncio
import mmap
import os
import subprocess
import time
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

with Path(os.environ["CLOCK_OFFSET_FILE"]).open("rb") as _file:
    _OFFSET = memoryview(mmap.mmap(_file.fileno(), 0, access=mmap.ACCESS_READ)).cast("q")
_PRELOAD = {"LD_PRELOAD": os.environ["CLOCK_LIBRARY"], "CLOCK_OFFSET_FILE": os.environ["CLOCK_OFFSET_FILE"]}
_real_time = time.time
_largest_offset = [0]


class _Popen(subprocess.Popen):
    def __init__(self, args, **options):
        if any(str(each).endswith(("bin/postgres", "bin/pg_ctl")) for each in args):
            options["env"] = options["env"] | _PRELOAD
        super().__init__(args, **options)


def _monotonic():
    """Follow the largest offset so far, because setting the clock back does not affect a monotonic clock."""
    _largest_offset[0] = max(_largest_offset[0], _OFFSET[0])
    return time.monotonic() + _largest_offset[0]


async def _sleep(seconds):
    deadline = _monotonic() + seconds
    while True:
        await asyncio.sleep(min(deadline - _monotonic(), 0.1))
        if _monotonic() >= deadline:
            return


subprocess.Popen = _Popen
time.time = lambda: _real_time() + _OFFSET[0]

from relay.app.wiring import runtime  # noqa: E402 - must follow the patches, so that imports see them

_real_runtime = runtime.system_runtime
runtime.system_runtime = lambda: replace(
    _real_runtime(), now=lambda: datetime.fromtimestamp(time.time(), UTC), monotonic=_monotonic, sleep=_sleep
)
