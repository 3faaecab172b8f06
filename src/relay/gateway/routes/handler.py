"""The base class of the ingest routes. They use plain ASGI to avoid framework overhead.

Each request gets exactly one response and is timed, unless its client disconnects.
"""

from __future__ import annotations

import logging
from abc import ABC, abstractmethod

from starlette.types import Receive, Scope, Send

from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, RejectReason, RequestFailed, RequestRefused, RequestServed
from relay.gateway.append.appender import Appender
from relay.gateway.parsing.headers import CONTENT_LENGTH, TRANSFER_ENCODING, Headers, read_headers
from relay.gateway.routes.senders import Senders
from relay.gateway.routes.tracing import ENTROPY_BYTES, RequestTrace
from relay.gateway.validation import Checks
from relay.web.auth.certificates import Peer, peer_in
from relay.web.bodies import BodyReader, Disconnected, Intake, send_answer
from relay.web.middleware import BUG
from relay.web.problems import ErrorCode, Problem, Refused
from relay.web.responses import Answer

NOT_POST = Problem(
    ErrorCode.METHOD_NOT_ALLOWED, "This path accepts only POST requests.", headers=((b"allow", b"POST"),)
)

logger = logging.getLogger(__name__)


class Route(ABC):
    """An ASGI app that accepts events, with bodies of up to `max_body_bytes`."""

    def __init__(
        self,
        *,
        appender: Appender,
        senders: Senders,
        checks: Checks,
        ambient: Ambient,
        emit: Listener,
        max_body_bytes: int,
        traces: bool,
    ) -> None:
        self._appender = appender
        self._senders = senders
        self._checks = checks
        self._ambient = ambient
        self._emit = emit
        self._bodies = BodyReader(max_body_bytes)
        self._traces = traces

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        arrived = self._ambient.monotonic()
        headers = read_headers(scope["headers"])
        is_post = scope["method"] == "POST"
        trace = RequestTrace(headers, self._ambient.entropy(ENTROPY_BYTES)) if self._traces and is_post else None
        intake = Intake(receive, declared=headers.get(CONTENT_LENGTH), chunked=TRANSFER_ENCODING in headers)
        try:
            accepting = self._accept(peer_in(scope), headers, intake, arrived, trace) if is_post else None
            answer = NOT_POST.answer() if accepting is None else await accepting
        except Refused as refused:
            self._count(refused.problem)
            answer = refused.problem.answer()
        except Disconnected:
            return
        except Exception:
            logger.exception("event_met_bug")
            self._count(BUG)
            answer = BUG.answer()
        await send_answer(answer, intake, send)
        served = None if trace is None else trace.served(scope["scheme"], scope["path"], answer.status)
        self._emit(RequestServed(self._ambient.monotonic() - arrived, served))

    @abstractmethod
    async def _accept(
        self, peer: Peer | None, headers: Headers, intake: Intake, arrived: float, trace: RequestTrace | None
    ) -> Answer:
        """Validate and append the request's events. Raises `Refused` or `Disconnected`."""

    def _count(self, problem: Problem) -> None:
        counted_as = problem.kind.counted_as
        if isinstance(counted_as, RejectReason):
            self._emit(RequestRefused(counted_as))
        elif counted_as is not None:
            self._emit(RequestFailed(counted_as))
