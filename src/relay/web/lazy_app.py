"""Import and build an app in a thread, so that the event loop keeps serving other requests."""

import asyncio
import gc
import sys
import threading
from collections.abc import Awaitable, Callable

from starlette.types import ASGIApp, Receive, Scope, Send

SWITCH_SECONDS = 0.0002
"""How long the building thread may keep the event loop waiting for the GIL. Python's default is 5 ms."""

_building = threading.Lock()
"""Allows one build at a time, because a build changes settings of the whole process."""


class LazyValue[T]:
    """A value that is built on first use. If that fails, as it may without file descriptors, the next use retries."""

    def __init__(self, build: Callable[[], T]) -> None:
        self._build = build
        self._built: asyncio.Future[T] | None = None

    @property
    def built(self) -> asyncio.Future[T]:
        """The current build. Reading this starts one if necessary."""
        if self._built is None or (self._built.done() and self._built.exception() is not None):
            self._built = _build_in_thread(self._build)
        return self._built

    async def get(self) -> T:
        return await asyncio.shield(self.built)


class LazyApp(LazyValue[ASGIApp]):
    """An ASGI app that forwards requests to the app that `build` returns. `app` is None until a request has got it."""

    app: ASGIApp | None = None

    def __call__(self, scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        return (self.app or self._serve_when_built)(scope, receive, send)

    async def _serve_when_built(self, scope: Scope, receive: Receive, send: Send) -> None:
        self.app = await self.get()
        await self.app(scope, receive, send)


def _build_in_thread[T](build: Callable[[], T]) -> asyncio.Future[T]:
    """Start CPU-bound work that runs once per process and creates long-lived objects."""

    def run() -> T:
        with _building:
            interval = sys.getswitchinterval()
            sys.setswitchinterval(SWITCH_SECONDS)
            gc.disable()  # A collection would hold the GIL and free almost nothing.
            try:
                return build()
            finally:
                gc.freeze()
                gc.enable()
                sys.setswitchinterval(interval)

    return asyncio.get_running_loop().run_in_executor(None, run)
