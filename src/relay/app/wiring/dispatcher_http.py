"""The dispatcher's `/metrics`, `/healthz` and `/readyz` routes.

None of them queries the database, so they respond even when everything else is stuck.
"""

from __future__ import annotations

import asyncio
import json
import logging
from collections.abc import Callable

from starlette.types import ASGIApp, Receive, Scope, Send

from relay.web.bodies import Intake, send_answer
from relay.web.middleware import BUG
from relay.web.problems import ErrorCode, Problem
from relay.web.responses import JSON, Answer

logger = logging.getLogger(__name__)

Expose = Callable[[str], tuple[str, bytes]]
"""Maps an `Accept` header to a content type and the rendered metrics. It may be slow, so it runs in a thread."""


Trouble = Callable[[], str | None]
"""Returns the reason that the broker is not in use, or None if it works."""


def dispatcher_http(expose: Expose, draining: Callable[[], bool], trouble: Trouble | None = None) -> ASGIApp:
    """Create the ASGI application.

    `/healthz` and `/readyz` return 503 while the dispatcher drains. `/readyz` also does while the broker is
    unavailable. Omit `broker_check` if no broker is configured.
    """

    async def application(scope: Scope, receive: Receive, send: Send) -> None:
        try:
            answer = await _answer(scope, expose, draining, trouble)
        except Exception:
            logger.exception("request_met_bug")
            answer = BUG.answer()
        await send_answer(answer, Intake.of(scope, receive), send)

    return application


async def _answer(scope: Scope, expose: Expose, draining: Callable[[], bool], trouble: Trouble | None) -> Answer:
    if scope["path"] not in ("/metrics", "/healthz", "/readyz"):
        return Problem(ErrorCode.NOT_FOUND, "The dispatcher serves only /metrics, /healthz and /readyz.").answer()
    if scope["method"] not in ("GET", "HEAD"):
        return Problem(ErrorCode.METHOD_NOT_ALLOWED, "Use GET or HEAD.", headers=((b"allow", b"GET, HEAD"),)).answer()
    if scope["path"] == "/healthz":
        stopping = draining()
        body = json.dumps({"status": "draining" if stopping else "ok"}).encode()
        return Answer(503 if stopping else 200, JSON, body)
    if scope["path"] == "/readyz":
        return _readiness(draining(), trouble)
    accept = dict(scope["headers"]).get(b"accept", b"").decode("latin-1")
    media_type, text = await asyncio.to_thread(expose, accept)
    return Answer(200, media_type.encode(), text)


def _readiness(stopping: bool, trouble: Trouble | None) -> Answer:
    checks = {"dispatcher": "draining" if stopping else "ok"}
    if trouble is not None:
        told = trouble()
        checks["broker"] = "ok" if told is None else f"polling for deliveries: {told}"
    ready = all(outcome == "ok" for outcome in checks.values())
    return Answer(200 if ready else 503, JSON, json.dumps({"ready": ready, "checks": checks}).encode())
