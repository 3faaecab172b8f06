"""Let several store calls commit together.

Inside `sharing`, every connection that the same task borrows is the given one. There are no savepoints, so an error
from a store must end the whole block.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field

from relay.store.db.calls import Connection, execute_many, on

Step = Callable[[], Awaitable[object]]

Calls = dict[str, list[tuple[object, ...]]]
"""The arguments of each postponed call, by the statement's name."""


@dataclass(frozen=True, slots=True)
class SharedTransaction:
    """A transaction's connection, and the steps that are postponed so that locks are taken in the standard order.

    The transaction ends with `checks`, `version_calls` (see `bump_version`) and `last_calls` (see `run_last`).
    `later_steps` run after the commit.
    """

    connection: Connection
    task: asyncio.Task[object] | None = field(default_factory=asyncio.current_task)
    checks: list[Step] = field(default_factory=list)
    version_calls: Calls = field(default_factory=dict)
    last_calls: Calls = field(default_factory=dict)
    later_steps: list[Step] = field(default_factory=list)

    async def finish(self) -> None:
        """Run the steps before the commit. Publishers wait for their locks, so each statement gets one round trip."""
        for check in self.checks:
            await check()
        for calls in (self.version_calls, self.last_calls):
            for statement, arguments in calls.items():
                await execute_many(self.connection, statement, arguments)
        await self.connection.execute("select")  # This raises in an aborted transaction. A commit would only roll back.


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


async def bump_version(connection: Connection, statement: str, *args: object) -> None:
    """Run a statement that increments a version. In a shared transaction, postpone it until the end.

    The counters in the `versions` row tell gateways that their cached configuration is outdated. Every tenant's
    configuration changes wait for the lock on that row, so it is taken as late as possible.
    """
    if shared := current_shared():
        shared.version_calls.setdefault(statement, []).append(args)
    else:
        await on(connection).execute(statement, *args)


async def run_last(connection: Connection, statement: str, *args: object) -> None:
    """Run a transaction's last statement now, or at the end of the shared transaction if there is one."""
    if shared := current_shared():
        shared.last_calls.setdefault(statement, []).append(args)
    else:
        await on(connection).execute(statement, *args)


async def run_after_commit(step: Step) -> None:
    """Run a step now, or after the shared transaction commits if there is one."""
    if shared := current_shared():
        shared.later_steps.append(step)
    else:
        await step()
