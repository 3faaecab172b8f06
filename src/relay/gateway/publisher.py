"""Publish events for the service layer, through the same validation and append path as the ingest routes."""

from __future__ import annotations

from dataclasses import dataclass
from uuid import UUID

from relay.domain import ids
from relay.domain.events.idempotency import InvalidIdempotencyKey, check_key
from relay.domain.events.routing import InvalidEventType, check_event_type
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import IdempotentReplay, Listener
from relay.gateway.append.appender import Appender
from relay.gateway.append.submission import NOT_VALIDATED, Replayed, Validated
from relay.gateway.parsing.envelope import PostedEvent, RequestInfo, build_submission
from relay.gateway.parsing.headers import CONTENT_TYPE, read_any_content_type
from relay.gateway.routes.senders import IngestAuth
from relay.gateway.validation import PayloadValidator, ValidationRequest
from relay.services.fields import Idempotent
from relay.services.publisher import EventAccepted, NewEvent
from relay.web.auth.caller import Caller
from relay.web.problems import ErrorCode, Problem, ProblemError, reject


@dataclass(frozen=True, slots=True)
class JournalPublisher:
    """The gateway's implementation of `Publisher`."""

    appender: Appender
    senders: IngestAuth
    validator: PayloadValidator
    runtime: Runtime
    emit: Listener
    max_payload_bytes: int

    async def publish(self, caller: Caller, event: NewEvent) -> Idempotent[EventAccepted]:
        if len(event.payload) > self.max_payload_bytes:
            detail = f"The payload can be at most {self.max_payload_bytes} bytes."
            raise reject(ErrorCode.PAYLOAD_TOO_LARGE, detail, limit_bytes=self.max_payload_bytes)
        posted = _parse(event)
        validated = await self.validator.validate(
            ValidationRequest(
                caller.tenant, caller.source, posted.key, event.type, event.schema, event.payload, caller.organization
            )
        )
        if isinstance(validated, Problem):
            await self.senders.recheck(caller)
            raise ProblemError(validated)
        return await self._append(caller, posted, validated, None)

    async def publish_to(self, caller: Caller, event: NewEvent, endpoint: UUID) -> Idempotent[EventAccepted]:
        """Publish an event to one endpoint, without schema validation.

        If the endpoint has been removed, store nothing and raise `ProblemError` (`not_found`).
        """
        return await self._append(caller, _parse(event), NOT_VALIDATED, endpoint)

    async def _append(
        self, caller: Caller, posted: PostedEvent, validated: Validated, target_endpoint: UUID | None
    ) -> Idempotent[EventAccepted]:
        arrived = self.runtime.monotonic()
        request = RequestInfo(caller, self.runtime.now(), arrived, arrived, 0)
        submission = build_submission(request, posted, validated, self.runtime.entropy(ids.ENTROPY_BYTES), self.runtime)
        submission.target_endpoint = target_endpoint
        self.appender.submit(submission)
        outcome = await submission.outcome
        if isinstance(outcome, Problem):
            raise ProblemError(outcome)
        replayed = isinstance(outcome, Replayed)
        if replayed:
            self.emit(IdempotentReplay())
        return Idempotent(EventAccepted, outcome.body, replayed)


def _parse(event: NewEvent) -> PostedEvent:
    content_type = read_any_content_type({CONTENT_TYPE: event.content_type.encode()})
    try:
        key = None if event.idempotency_key is None else check_key(event.idempotency_key)
        return PostedEvent(check_event_type(event.type), key, key, content_type, event.payload, (), event.schema)
    except (InvalidIdempotencyKey, InvalidEventType) as error:
        raise reject(ErrorCode.MALFORMED, f"Invalid event: {error}.") from None
