"""Publish events for the service layer, through the same validation and append path as the ingest routes."""

from dataclasses import dataclass
from uuid import UUID

from relay.domain import ids
from relay.domain.events.idempotency import InvalidIdempotencyKey, check_key, message_key
from relay.domain.events.ordering_key import nearest_ordering_key, with_ordering_key
from relay.domain.events.routing import EXAMPLE_SOURCE_PREFIX, InvalidEventType, check_event_type
from relay.domain.events.subject import nearest_subject, subject_digest
from relay.domain.runtime import Runtime
from relay.domain.svix.tags import tags_as_headers
from relay.domain.telemetry.events import IdempotentReplay, Listener
from relay.domain.transformations.params import params_as_headers
from relay.gateway.ingest.append.appender import Appender
from relay.gateway.ingest.append.submission import NOT_VALIDATED, AlreadyStored, Stored, Submission, Validated
from relay.gateway.ingest.parsing.envelope import PostedEvent, RequestInfo, build_submission
from relay.gateway.ingest.parsing.headers import (
    CONTENT_TYPE,
    HOPS,
    read_any_content_type,
    read_headers,
    read_hops,
    read_trace_context,
)
from relay.gateway.ingest.routes.responses import receipt_of
from relay.gateway.ingest.routes.senders import IngestAuth
from relay.gateway.ingest.validation import PayloadValidator, validation_request
from relay.services.fields import Idempotent
from relay.services.publisher import EventAccepted, NewEvent, NewMessage, Published
from relay.web.auth.caller import Caller
from relay.web.errors import ErrorCode, Problem, ProblemError, reject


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
        self._check_size(event.payload)
        posted = _parse(event)
        return await self._accept(self._build(caller, posted, await self._validate(caller, posted)))

    async def publish_message(self, caller: Caller, message: NewMessage) -> Published:
        """Publish an event from the Svix-compatible API, which calls it a message."""
        self._check_size(message.payload)
        hops = 0 if message.hops is None else read_hops({HOPS: message.hops})
        # This API accepts any subject or ordering key, so an invalid one is converted instead of rejected.
        subject = nearest_subject(message.subject) if message.subject else None
        ordering_key = nearest_ordering_key(message.ordering_key) if message.ordering_key else None
        forwarded = read_trace_context(read_headers(message.trace_headers)) if message.trace_headers else ()
        if message.script_params or message.tags:
            forwarded += params_as_headers(message.script_params) + tags_as_headers(message.tags)
        posted = PostedEvent(
            message.type,
            message.event_id,
            None if message.idempotency_key is None else message_key(message.idempotency_key),
            message.content_type,
            message.payload,
            with_ordering_key(forwarded, ordering_key),
            subject_digest=subject_digest(subject) if subject else None,
            payload_retention_seconds=message.payload_retention_seconds,
            deliver_at=message.deliver_at,
            channels=message.channels,
            has_unique_id=message.event_id is not None,
            compares_content=False,
        )
        submission = self._build(caller, posted, await self._validate(caller, posted), hops)
        outcome = await self._append(submission)
        if isinstance(outcome, Stored) and not outcome.is_revived:
            return Published(submission.envelope.receipt_id, is_earlier=False)
        receipt_id = receipt_of(outcome.body)
        is_duplicate = receipt_id != submission.envelope.receipt_id
        return Published(receipt_id, is_duplicate)

    async def publish_to(self, caller: Caller, event: NewEvent, endpoint: UUID) -> Idempotent[EventAccepted]:
        """Publish a test event to one endpoint, without schema validation.

        If the endpoint has been removed, store nothing and raise `ProblemError` (`not_found`).
        """
        submission = self._build(caller, _parse(event), NOT_VALIDATED)
        submission.target_endpoint = endpoint
        submission.envelope = submission.envelope._replace(source=EXAMPLE_SOURCE_PREFIX + caller.source)
        return await self._accept(submission)

    def _check_size(self, payload: bytes) -> None:
        if len(payload) > self.max_payload_bytes:
            detail = f"The payload can be at most {self.max_payload_bytes} bytes."
            raise reject(ErrorCode.PAYLOAD_TOO_LARGE, detail, limit_bytes=self.max_payload_bytes)

    async def _validate(self, caller: Caller, posted: PostedEvent) -> Validated:
        validated = await self.validator.validate(validation_request(caller, posted))
        if isinstance(validated, Problem):
            await self.senders.recheck(caller)
            raise ProblemError(validated)
        return validated

    def _build(self, caller: Caller, posted: PostedEvent, validated: Validated, hops: int = 0) -> Submission:
        arrived = self.runtime.monotonic()
        request = RequestInfo(caller, received_at=self.runtime.now(), arrived=arrived, validated=arrived, hops=hops)
        return build_submission(request, posted, validated, self.runtime.entropy(ids.ENTROPY_BYTES), self.runtime)

    async def _accept(self, submission: Submission) -> Idempotent[EventAccepted]:
        outcome = await self._append(submission)
        return Idempotent(EventAccepted, outcome.body, isinstance(outcome, AlreadyStored))

    async def _append(self, submission: Submission) -> Stored | AlreadyStored:
        self.appender.submit(submission)
        outcome = await submission.outcome
        if isinstance(outcome, Problem):
            raise ProblemError(outcome)
        if isinstance(outcome, AlreadyStored):
            self.emit(IdempotentReplay())
        return outcome


def _parse(event: NewEvent) -> PostedEvent:
    content_type = read_any_content_type({CONTENT_TYPE: event.content_type.encode()})
    try:
        key = None if event.idempotency_key is None else check_key(event.idempotency_key)
        return PostedEvent(
            type=check_event_type(event.type),
            event_id=key,
            key=key,
            content_type=content_type,
            payload=event.payload,
            forwarded=(),
            requested_schema=event.schema,
        )
    except (InvalidIdempotencyKey, InvalidEventType) as error:
        raise reject(ErrorCode.MALFORMED, f"Invalid event: {error}.") from None
