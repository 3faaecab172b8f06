"""The real clocks, randomness and background tasks of a worker process."""

import asyncio
import os
import random
import time
from collections.abc import AsyncIterator, Coroutine
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from typing import Any

from relay.domain.runtime import Runtime


def system_runtime() -> Runtime:
    return Runtime(
        now=lambda: datetime.now(UTC),
        monotonic=time.monotonic,
        entropy=os.urandom,
        draw=random.Random(os.urandom(16)).random,  # noqa: S311 - Jitter is not security-sensitive.
        sleep=asyncio.sleep,
    )


@asynccontextmanager
async def background_task(work: Coroutine[Any, Any, None], name: str) -> AsyncIterator[asyncio.Task[None]]:
    """Run `work` as a task during the block, then cancel the task and wait for it to end."""
    task = asyncio.create_task(work, name=name)
    try:
        yield task
    finally:
        task.cancel()
        await asyncio.wait([task])
