"""Run the dispatcher and the gateway on the command's own event loop, for `relay up --single-process`."""

import asyncio
import socket
import sys
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial

from relay.app.dispatcher import run_dispatcher
from relay.app.gateway import run_gateway
from relay.dispatcher import Dispatcher
from relay.portability.resources import open_file_limit
from relay.process.context import WorkerMain
from relay.process.freeze_guard import exit_if_frozen
from relay.process.in_process import InProcessWorker
from relay.process.roles import Role
from relay.process.worker import prepare_process
from relay.settings import Settings
from relay.web.anonymous import AnonymousLimits

SWITCH_SECONDS = 0.001
"""How long a thread, such as one that renders the dispatcher's metrics, may keep ingest waiting for the GIL."""


@asynccontextmanager
async def run_in_process(
    settings: Settings,
    listeners: Mapping[Role, socket.socket],
    *,
    log: Callable[[str], None],
    warn: Callable[[str], None],
    force_stop: asyncio.Event,
) -> AsyncIterator[tuple[InProcessWorker, ...]]:
    """Run both roles during the block. The gateway starts last and stops first. May raise `CannotRun`."""
    prepare_process()
    sys.setswitchinterval(SWITCH_SECONDS)
    async with AsyncExitStack() as stack:

        async def start(role: Role, main: WorkerMain) -> InProcessWorker:
            log(f"Starting the {role}")
            worker = InProcessWorker(role, main, settings, listener=listeners[role], warn=warn, force_stop=force_stop)
            await stack.enter_async_context(worker)
            stack.callback(log, f"Stopping the {role}")
            return worker

        stack.enter_context(exit_if_frozen())
        created: asyncio.Future[Dispatcher] = asyncio.Future()
        dispatcher = await start(Role.DISPATCHER, partial(run_dispatcher, on_created=created.set_result))
        serve = partial(run_gateway, local_dispatcher=created.result(), anonymous=_anonymous_limits())
        yield dispatcher, await start(Role.GATEWAY, serve)


def _anonymous_limits() -> AnonymousLimits:
    """Give anonymous clients a quarter of the file descriptors instead of half, because deliveries share them."""
    return AnonymousLimits(connections=min(AnonymousLimits().connections, open_file_limit() // 4))
