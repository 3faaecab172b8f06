"""Shift a Relay process's wall clock. Python imports this at startup if the directory is on `PYTHONPATH`.

`CLOCK_OFFSET_FILE` names a file with the current offset in seconds. Monotonic clocks are unaffected, as when a
machine's date is changed.
"""

import os
import time
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

_OFFSET = Path(os.environ["CLOCK_OFFSET_FILE"])
_real_time = time.time


def _offset_seconds() -> float:
    return float(_OFFSET.read_text())


time.time = lambda: _real_time() + _offset_seconds()

from relay.app.wiring import runtime  # noqa: E402 - must follow the patch, so that imports see the shifted clock
from relay.domain.runtime import Runtime  # noqa: E402 - as above

_real_runtime = runtime.system_runtime


def _shifted_runtime() -> Runtime:
    real = _real_runtime()
    return replace(real, now=lambda: real.now() + timedelta(seconds=_offset_seconds()))


runtime.system_runtime = _shifted_runtime
