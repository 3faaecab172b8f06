"""`POST /v1/events`: accept one event whose payload is the request body."""

from __future__ import annotations

from typing import assert_never

from relay.domain import ids
from relay.domain.telemetry.events import IdempotentReplay
from relay.gateway.append.submission import Replayed, Stored, SubmissionOutcome, Validated
from relay.gateway.parsing.cloudevents import read_cloudevent, read_cloudevents_content_type, read_mode
from relay.gateway.parsing.envelope import PostedEvent, RequestInfo, build_submission
from relay.gateway.parsing.headers import (
    Headers,
    read_content_type,
    read_hops,
    read_idempotency_key,
    read_schema,
    read_trace_context,
)
from relay.gateway.parsing.payload import read_event_type
from relay.gateway.routes.handler import IngestHandler
from relay.gateway.routes.senders import effective_key
from relay.gateway.routes.tracing import RequestTracer
from relay.gateway.validation import ValidationRequest
from relay.web.auth.caller import Caller
from relay.web.auth.certificates import Peer
from relay.web.bodies import RequestBody
from relay.web.problems import Problem, ProblemError
from relay.web.responses import JSON, HttpResponse

PATH = "/v1/events"


class EventHandler(IngestHandler):
    """The ASGI app for `POST /v1/events`."""

    async def _accept(
        self,
        peer: Peer | None,
        headers: Headers,
        request_body: RequestBody,
        arrived: float,
        trace: RequestTracer | None,
    ) -> HttpResponse:
        now = self._runtime.now()
        authenticated = await self._senders.authenticate(peer, headers, request_body, self._body_reader)
        mode = read_mode(headers)
        content_type = read_content_type(headers) if mode is None else read_cloudevents_content_type(mode, headers)
        hops = read_hops(headers)
        key = read_idempotency_key(headers)
        requested_schema = read_schema(headers)
        payload = await self._body_reader.read(request_body) if authenticated.body is None else authenticated.body
        forwarded = (
            read_trace_context(headers) if trace is None else trace.forwarded_context(read_trace_context(headers))
        )
        if mode is None:
            posted = PostedEvent(
                read_event_type(headers, payload), key, key, content_type, payload, forwarded, requested_schema
            )
        else:
            event, event_headers = read_cloudevent(mode, headers, payload)
            # An explicit Idempotency-Key takes precedence. The event keeps its CloudEvents id.
            posted = PostedEvent(
                event.type,
                event.id,
                key or event.key,
                content_type,
                payload,
                forwarded + event_headers,
                requested_schema,
            )
        posted = posted._replace(key=effective_key(authenticated, posted.key))
        validated = await self._validate(authenticated.caller, posted)
        # This check comes last because it writes to the database.
        await self._senders.check_replay(
            authenticated, PATH, posted.key, posted.type, [posted.key] if posted.key else []
        )
        request = RequestInfo(authenticated.caller, now, arrived, self._runtime.monotonic(), hops)
        submission = build_submission(
            request, posted, validated, self._runtime.entropy(ids.ENTROPY_BYTES), self._runtime
        )
        self._appender.submit(submission)
        outcome = await submission.outcome
        if trace is not None and isinstance(outcome, Stored):
            trace.record_publish(
                request.validated - arrived, self._runtime.monotonic() - arrived, authenticated.caller, 1
            )
            stored = submission.envelope
            trace.record_event(stored.type, stored.event_id, stored.receipt_id, stored.forwarded)
        return self._response(outcome)

    async def _validate(self, caller: Caller, posted: PostedEvent) -> Validated:
        request = ValidationRequest(
            caller.tenant, caller.source, posted.key, posted.type, posted.requested_schema, posted.payload
        )
        validated = await self._validator.validate(request)
        if isinstance(validated, Problem):
            await self._senders.recheck(caller)
            raise ProblemError(validated)
        return validated

    def _response(self, outcome: SubmissionOutcome) -> HttpResponse:
        match outcome:
            case Stored(body):
                return HttpResponse(202, JSON, body)
            case Replayed(body):
                self._emit(IdempotentReplay())
                return HttpResponse(202, JSON, body, ((b"relay-idempotent-replay", b"true"),))
            case Problem():
                raise ProblemError(outcome)
            case _:
                assert_never(outcome)
