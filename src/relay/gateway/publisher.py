"""Publish events for the service layer, through the same validation and append path as the ingest routes."""

from __future__ import annotations

from dataclasses import dataclass
from uuid import UUID

from relay.domain.events.idempotency import InvalidKey, check_key
from relay.domain.events.routing import InvalidEventType, check_event_type
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import IdempotentReplay, Listener
from relay.gateway.append.appender import Appender
from relay.gateway.append.submission import UNCHECKED, Checked, Replayed
from relay.gateway.parsing.envelope import CHANCE_BYTES, Origin, Posted, wrap
from relay.gateway.parsing.headers import CONTENT_TYPE, read_any_content_type
from relay.gateway.routes.senders import Senders
from relay.gateway.validation import Asked, Checks
from relay.services.fields import Idempotent
from relay.services.publisher import EventAccepted, NewEvent
from relay.web.auth.caller import Caller
from relay.web.problems import ErrorCode, Problem, Refused, refuse


@dataclass(frozen=True, slots=True)
class JournalPublisher:
    """The gateway's implementation of `Publisher`."""

    appender: Appender
    senders: Senders
    checks: Checks
    runtime: Ambient
    emit: Listener
    max_payload_bytes: int

    async def publish(self, caller: Caller, event: NewEvent) -> Idempotent[EventAccepted]:
        if len(event.payload) > self.max_payload_bytes:
            detail = f"The payload can be at most {self.max_payload_bytes} bytes."
            raise refuse(ErrorCode.PAYLOAD_TOO_LARGE, detail, limit_bytes=self.max_payload_bytes)
        posted = _parse(event)
        checked = await self.checks.check(
            Asked(caller.tenant, caller.source, posted.key, event.type, event.schema, event.payload)
        )
        if isinstance(checked, Problem):
            await self.senders.check_again(caller)
            raise Refused(checked)
        return await self._append(caller, posted, checked, None)

    async def publish_to(self, caller: Caller, event: NewEvent, endpoint: UUID) -> Idempotent[EventAccepted]:
        """Raise `Refused` (`not_found`) and store nothing if the endpoint has just been removed."""
        return await self._append(caller, _parse(event), UNCHECKED, endpoint)

    async def _append(
        self, caller: Caller, posted: Posted, checked: Checked, only: UUID | None
    ) -> Idempotent[EventAccepted]:
        arrived = self.runtime.monotonic()
        origin = Origin(caller, self.runtime.now(), arrived, arrived, 0)
        submission = wrap(origin, posted, checked, self.runtime.entropy(CHANCE_BYTES), self.runtime)
        submission.only = only
        self.appender.take(submission)
        outcome = await submission.outcome
        if isinstance(outcome, Problem):
            raise Refused(outcome)
        replayed = isinstance(outcome, Replayed)
        if replayed:
            self.emit(IdempotentReplay())
        return Idempotent(EventAccepted, outcome.body, replayed)


def _parse(event: NewEvent) -> Posted:
    content_type = read_any_content_type({CONTENT_TYPE: event.content_type.encode()})
    try:
        key = None if event.idempotency_key is None else check_key(event.idempotency_key)
        return Posted(check_event_type(event.type), key, key, content_type, event.payload, (), event.schema)
    except (InvalidKey, InvalidEventType) as error:
        raise refuse(ErrorCode.MALFORMED, f"Invalid event: {error}.") from None
