"""The base class of the ingest routes. They use plain ASGI to avoid framework overhead.

Unless the client disconnects, each request gets exactly one response and its duration is recorded.
"""

import logging
from abc import ABC, abstractmethod
from dataclasses import dataclass

from starlette.types import Receive, Scope, Send

from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, RejectReason, RequestFailed, RequestRefused, RequestServed
from relay.domain.vendors.handshakes import cloudevents_consent
from relay.gateway.ingest.append.appender import Appender
from relay.gateway.ingest.parsing.headers import (
    CONTENT_LENGTH,
    INGEST_HEADERS,
    TRANSFER_ENCODING,
    UNKNOWN,
    WEBHOOK_REQUEST_ORIGIN,
    Headers,
    read_headers,
)
from relay.gateway.ingest.routes.senders import IngestAuth
from relay.gateway.ingest.routes.tracing import ENTROPY_BYTES, RequestTracer
from relay.gateway.ingest.validation import PayloadValidator
from relay.web.anonymous import ACCOUNT
from relay.web.bodies import ARRIVED_BODY, BodyReader, Disconnected, RequestBody, send_response
from relay.web.errors import INTERNAL_ERROR, ErrorCode, Problem, ProblemError
from relay.web.responses import HttpResponse
from relay.web.route_hints import with_route_hint
from relay.web.unknown_headers import check_header_names

logger = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class IngestDeps:
    """The components and settings that all ingest routes use."""

    appender: Appender
    senders: IngestAuth
    validator: PayloadValidator
    runtime: Runtime
    emit: Listener
    max_payload_bytes: int
    traces: bool


class IngestHandler(ABC):
    """An ASGI app that accepts events, with bodies of up to `max_body_bytes`."""

    accepts_any_method = False
    masked_path: str | None = None
    """The path to report in traces, if the real one holds a credential."""
    accepts_any_header = False

    def __init__(self, deps: IngestDeps, max_body_bytes: int) -> None:
        self._appender = deps.appender
        self._senders = deps.senders
        self._validator = deps.validator
        self._runtime = deps.runtime
        self._emit = deps.emit
        self._body_reader = BodyReader(max_body_bytes)
        self._max_payload_bytes = deps.max_payload_bytes
        self._traces = deps.traces

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        arrived = self._runtime.monotonic()
        headers = read_headers(scope["headers"])
        is_post = scope["method"] == "POST"
        trace = RequestTracer(headers, self._runtime.entropy(ENTROPY_BYTES)) if self._traces and is_post else None
        request_body = RequestBody(
            receive,
            content_length=headers.get(CONTENT_LENGTH),
            chunked=TRANSFER_ENCODING in headers,
            arrived=scope.get(ARRIVED_BODY),
            account=scope.get(ACCOUNT),
        )
        try:
            if is_post or self.accepts_any_method:
                if UNKNOWN in headers and not self.accepts_any_header:
                    check_header_names(dict(scope["headers"]), INGEST_HEADERS)
                response = await self.accept(scope, headers, request_body, arrived, trace)
            elif scope["method"] == "OPTIONS" and (origin := headers.get(WEBHOOK_REQUEST_ORIGIN)):
                response = _handshake_response(origin)
            else:
                response = _wrong_method_response(scope)
        except ProblemError as error:
            self._count_problem(error.problem)
            response = error.problem.to_response()
        except Disconnected:
            return
        except Exception:
            logger.exception("event_met_bug")
            self._count_problem(INTERNAL_ERROR)
            response = INTERNAL_ERROR.to_response()
        await send_response(response, request_body, send)
        path = self.masked_path or scope["path"]
        served = None if trace is None else trace.finish(scope["scheme"], path, response.status)
        self._emit(RequestServed(self._runtime.monotonic() - arrived, served))

    @abstractmethod
    async def accept(
        self,
        scope: Scope,
        headers: Headers,
        request_body: RequestBody,
        arrived: float,
        trace: RequestTracer | None,
    ) -> HttpResponse:
        """Validate and append the request's events. Raise `ProblemError` or `Disconnected`.

        `arrived` is the request's arrival time, in monotonic seconds.
        """

    def _count_problem(self, problem: Problem) -> None:
        counted_as = problem.kind.counted_as
        if isinstance(counted_as, RejectReason):
            self._emit(RequestRefused(counted_as))
        elif counted_as is not None:
            self._emit(RequestFailed(counted_as))


def _wrong_method_response(scope: Scope) -> HttpResponse:
    detail = with_route_hint("This path accepts only POST requests.", scope["method"], scope["path"])
    return Problem(ErrorCode.METHOD_NOT_ALLOWED, detail, headers=((b"allow", b"POST"),)).to_response()


def _handshake_response(origin: bytes) -> HttpResponse:
    headers = tuple((name.encode(), value.encode()) for name, value in cloudevents_consent(origin).headers)
    return HttpResponse(200, b"text/plain", b"", headers)
