"""The real clocks, randomness and sleep. Only this module and tests create an `Ambient`."""

from __future__ import annotations

import asyncio
import os
import random
import time
from datetime import UTC, datetime

from relay.domain.runtime import Ambient


def ambient() -> Ambient:
    """Return the system's clocks and random bytes, with a seeded non-cryptographic generator for jitter."""
    return Ambient(
        now=lambda: datetime.now(UTC),
        monotonic=time.monotonic,
        entropy=os.urandom,
        draw=random.Random(os.urandom(16)).random,  # noqa: S311 - Jitter is not security-sensitive.
        sleep=asyncio.sleep,
    )
