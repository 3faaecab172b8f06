"""`POST /v1/events`: accept one event whose payload is the request body."""

from __future__ import annotations

from typing import assert_never

from relay.domain.telemetry.events import IdempotentReplay
from relay.gateway.append.submission import Checked, Outcome, Replayed, Stored
from relay.gateway.parsing.cloudevents import read_cloudevent, read_cloudevents_content_type, read_mode
from relay.gateway.parsing.envelope import CHANCE_BYTES, Origin, Posted, wrap
from relay.gateway.parsing.headers import Headers, read_content_type, read_context, read_hops, read_key, read_schema
from relay.gateway.parsing.payload import read_type
from relay.gateway.routes import responses
from relay.gateway.routes.handler import Route
from relay.gateway.routes.senders import named
from relay.gateway.routes.tracing import RequestTrace
from relay.gateway.validation import Asked
from relay.web.auth.caller import Caller
from relay.web.auth.certificates import Peer
from relay.web.bodies import Intake
from relay.web.problems import Problem, Refused
from relay.web.responses import Answer

PATH = "/v1/events"


class Ingest(Route):
    """The ASGI app for `POST /v1/events`."""

    async def _accept(
        self, peer: Peer | None, headers: Headers, intake: Intake, arrived: float, trace: RequestTrace | None
    ) -> Answer:
        now = self._ambient.now()
        sent = await self._senders.identify(peer, headers, intake, self._bodies)
        mode = read_mode(headers)
        content_type = read_content_type(headers) if mode is None else read_cloudevents_content_type(mode, headers)
        hops = read_hops(headers)
        key = read_key(headers)
        wanted = read_schema(headers)
        payload = await self._bodies.read(intake) if sent.body is None else sent.body
        forwarded = read_context(headers) if trace is None else trace.carried(read_context(headers))
        if mode is None:
            posted = Posted(read_type(headers, payload), key, key, content_type, payload, forwarded, wanted)
        else:
            event, own = read_cloudevent(mode, headers, payload)
            # An explicit Idempotency-Key takes precedence. The event keeps its CloudEvents id.
            posted = Posted(event.type, event.id, key or event.key, content_type, payload, forwarded + own, wanted)
        posted = posted._replace(key=named(sent, posted.key))
        checked = await self._check(sent.caller, posted)
        # This check comes last because it writes to the database.
        await self._senders.take_once(sent, PATH, posted.key, posted.type, [posted.key] if posted.key else [])
        origin = Origin(sent.caller, now, arrived, self._ambient.monotonic(), hops)
        submission = wrap(origin, posted, checked, self._ambient.entropy(CHANCE_BYTES), self._ambient)
        self._appender.take(submission)
        outcome = await submission.outcome
        if trace is not None and isinstance(outcome, Stored):
            trace.published(origin.checked - arrived, self._ambient.monotonic() - arrived, sent.caller, 1)
            stored = submission.envelope
            trace.named(stored.type, stored.event_id, stored.receipt_id, stored.forwarded)
        return self._answer(outcome)

    async def _check(self, caller: Caller, posted: Posted) -> Checked:
        """Validate the payload against its schema. Raises `Refused`."""
        asked = Asked(caller.tenant, caller.source, posted.key, posted.type, posted.wanted, posted.payload)
        checked = await self._checks.check(asked)
        if isinstance(checked, Problem):
            await self._senders.check_again(caller)
            raise Refused(checked)
        return checked

    def _answer(self, outcome: Outcome) -> Answer:
        match outcome:
            case Stored(body):
                return responses.accepted(body)
            case Replayed(body):
                self._emit(IdempotentReplay())
                return responses.replayed(body)
            case Problem():
                raise Refused(outcome)
            case _:
                assert_never(outcome)
