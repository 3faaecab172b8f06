"""Import and build an app in a thread, so that the event loop keeps serving other requests."""

from __future__ import annotations

import asyncio
import gc
import sys
import threading
from collections.abc import Callable
from functools import cached_property
from typing import TypeVar

from starlette.types import ASGIApp, Receive, Scope, Send

T = TypeVar("T")

SWITCH_SECONDS = 0.0002
"""How long the building thread may keep the event loop waiting for the GIL. Python's default is 5 ms."""

_building = threading.Lock()
"""Allows one build at a time, because a build changes settings of the whole process."""


class LazyApp:
    """An ASGI app that forwards requests to the app that `build` returns."""

    def __init__(self, build: Callable[[], ASGIApp]) -> None:
        self._build = build

    @cached_property
    def built(self) -> asyncio.Future[ASGIApp]:
        """The app. The first access, or else the first request, starts building it."""
        return build_in_thread(self._build)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        app = await asyncio.shield(self.built)
        await app(scope, receive, send)


def build_in_thread(build: Callable[[], T]) -> asyncio.Future[T]:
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
