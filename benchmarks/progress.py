"""Show progress on stderr, so that stdout has only the results."""

import asyncio
import contextlib
import itertools
import sys
from collections.abc import Iterator

INTERVAL_SECONDS = 30


def progress(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


@contextlib.contextmanager
def announced(title: str) -> Iterator[None]:
    """Print the title, and repeat it with the elapsed time until the block ends."""

    async def repeat() -> None:
        for number in itertools.count(1):
            await asyncio.sleep(INTERVAL_SECONDS)
            progress(f"{title} ({number * INTERVAL_SECONDS} s so far)")

    progress(title)
    task = asyncio.create_task(repeat())
    try:
        yield
    finally:
        task.cancel()
