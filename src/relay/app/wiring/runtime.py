"""Build the production `Runtime`, with real clocks, randomness and sleep. Only this module and tests create one."""

from __future__ import annotations

import asyncio
import os
import random
import time
from datetime import UTC, datetime

from relay.domain.runtime import Runtime


def system_runtime() -> Runtime:
    """Return a `Runtime` that uses the system's clocks and secure random bytes. Jitter comes from a non-cryptographic
    generator.
    """
    return Runtime(
        now=lambda: datetime.now(UTC),
        monotonic=time.monotonic,
        entropy=os.urandom,
        draw=random.Random(os.urandom(16)).random,  # noqa: S311 - Jitter is not security-sensitive.
        sleep=asyncio.sleep,
    )
