"""Tests for values that are built in a thread on first use."""

import asyncio
import errno
import gc
from collections.abc import Iterator

import pytest

from relay.web.lazy_app import LazyValue


@pytest.fixture(autouse=True)
def unfreeze() -> Iterator[None]:
    yield
    gc.unfreeze()


async def test_failed_build_is_repeated_and_successful_build_is_shared() -> None:
    builds = 0

    def build() -> int:
        nonlocal builds
        builds += 1
        if builds == 1:
            raise OSError(errno.EMFILE, "Too many open files")
        return builds

    value = LazyValue(build)
    with pytest.raises(OSError, match="open files"):
        await value.get()
    assert await asyncio.gather(value.get(), value.get()) == [2, 2]
    assert await value.get() == 2
