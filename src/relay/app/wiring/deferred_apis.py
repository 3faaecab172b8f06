"""Load a gateway's APIs and pages in a thread, so that it accepts events and passes health checks sooner.

Loading starts at once instead of on first use. A broken installation therefore still fails at startup, and upgrading
the package cannot leave a running gateway with modules of two versions.
"""

from __future__ import annotations

import asyncio
import gc
import sys
from collections.abc import Callable

from starlette.types import ASGIApp, Receive, Scope, Send

from relay.services import ServiceDeps
from relay.services.status import check_readiness
from relay.web.bodies import RequestBody, send_response
from relay.web.responses import JSON, HttpResponse

SWITCH_SECONDS = 0.0002
"""How long the loading thread may keep the event loop waiting for the GIL. Python's default is 5 ms."""


class DeferredApis:
    """An ASGI app that forwards to the app that `build` returns. Until then, all but health checks wait."""

    def __init__(self, build: Callable[[], ASGIApp], deps: ServiceDeps) -> None:
        self._build = build
        self._deps = deps
        self._app: asyncio.Future[ASGIApp] = asyncio.get_running_loop().create_future()

    def load(self, *, on_loaded: Callable[[], None], on_failure: Callable[[], None]) -> None:
        """Start loading. After `on_failure` is called, `loaded` raises the error."""

        def finish(done: asyncio.Future[ASGIApp]) -> None:
            if (error := done.exception()) is None:
                self._app.set_result(done.result())
                on_loaded()
            else:
                self._app.set_exception(error)
                on_failure()

        asyncio.get_running_loop().run_in_executor(None, self._build_in_background).add_done_callback(finish)

    async def loaded(self) -> ASGIApp:
        return await asyncio.shield(self._app)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if not self._app.done() and (response := await self._health_check(scope)) is not None:
            await send_response(response, RequestBody.from_scope(scope, receive), send)
        else:
            await (await self.loaded())(scope, receive, send)

    async def _health_check(self, scope: Scope) -> HttpResponse | None:
        """Return the API's response to a valid health check, or None for any other request."""
        match scope["method"], scope["path"], scope["query_string"]:
            case "GET", "/healthz", _:
                return HttpResponse(200, JSON, b'{"status":"ok"}')
            case "GET", "/readyz", (b"" | b"for=intake") as query:
                shown = await check_readiness(self._deps, ingest_only=bool(query))
                return HttpResponse(
                    200 if shown.ready else 503, JSON, shown.model_dump_json(exclude_none=True).encode()
                )
            case _:
                return None

    def _build_in_background(self) -> ASGIApp:
        interval = sys.getswitchinterval()
        sys.setswitchinterval(SWITCH_SECONDS)
        gc.disable()  # A collection would hold the GIL, and free almost nothing.
        try:
            return self._build()
        finally:
            gc.freeze()
            gc.enable()
            sys.setswitchinterval(interval)
