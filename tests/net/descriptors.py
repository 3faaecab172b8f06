"""Limit the process's file descriptors."""

import os
import resource
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from tests.net.conftest import DESCRIPTORS

STANDARD_STREAMS = 3


@contextmanager
def limit_descriptors(free: int) -> Iterator[None]:
    """Let this process open only `free` more descriptors. With 0, closed descriptors cannot be reused either."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    last = max(int(each.name) for each in DESCRIPTORS.iterdir())
    resource.setrlimit(resource.RLIMIT_NOFILE, (last + 1 + free if free else STANDARD_STREAMS, hard))
    taken: list[int] = []
    try:
        with suppress(OSError):
            while True:
                taken.append(os.dup(0))
        for fd in taken[len(taken) - free :]:
            os.close(fd)
        del taken[len(taken) - free :]
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
        for fd in taken:
            os.close(fd)
