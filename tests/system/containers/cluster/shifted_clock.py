"""Moves Patroni's wall clock ahead by the days in a file, because a host cannot set its own. Hosts import this."""

import time
from pathlib import Path

_DAYS = Path("/etc/days-ahead")
_real_time = time.time


def _shifted_time():
    days = int(_DAYS.read_text()) if _DAYS.exists() else 0
    return _real_time() + days * 86_400


time.time = _shifted_time
