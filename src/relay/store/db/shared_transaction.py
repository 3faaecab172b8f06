"""Let several store calls commit together.

Inside `sharing`, every connection that the same task borrows is the given one. There are no savepoints, so an error
from a store must end the whole block.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field

import asyncpg

Step = Callable[[], Awaitable[object]]


@dataclass(frozen=True, slots=True)
class SharedTransaction:
    """A transaction's connection, and the steps that are postponed so that locks are taken in the standard order.

    `version_steps` (see `bump_version`) run at the end of the transaction, followed by `last_steps` (see `run_last`).
    `later_steps` run after the commit.
    """

    connection: asyncpg.pool.PoolConnectionProxy | asyncpg.Connection
    task: asyncio.Task[object] | None = field(default_factory=asyncio.current_task)
    version_steps: list[Step] = field(default_factory=list)
    last_steps: list[Step] = field(default_factory=list)
    later_steps: list[Step] = field(default_factory=list)


_SHARED: ContextVar[SharedTransaction | None] = ContextVar("shared_transaction", default=None)


@contextmanager
def sharing(shared: SharedTransaction) -> Iterator[None]:
    token = _SHARED.set(shared)
    try:
        yield
    finally:
        _SHARED.reset(token)


def current_shared() -> SharedTransaction | None:
    """Return this task's shared transaction. Tasks that it starts inherit its context, but not its connection."""
    shared = _SHARED.get()
    return shared if shared is not None and shared.task is asyncio.current_task() else None


async def bump_version(step: Step) -> None:
    """Run a step that increments a version. In a shared transaction, postpone it until just before the last steps.

    The counters in the `versions` row tell gateways that their cached configuration is outdated. Every tenant's
    configuration changes wait for the lock on that row, so it is taken as late as possible.
    """
    if shared := current_shared():
        shared.version_steps.append(step)
    else:
        await step()


async def run_last(step: Step) -> None:
    """Run a transaction's last step now, or at the end of the shared transaction if there is one."""
    if shared := current_shared():
        shared.last_steps.append(step)
    else:
        await step()


async def run_after_commit(step: Step) -> None:
    """Run a step now, or after the shared transaction commits if there is one."""
    if shared := current_shared():
        shared.later_steps.append(step)
    else:
        await step()
