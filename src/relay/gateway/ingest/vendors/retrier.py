"""Retry the rejected vendor requests that Relay has stored, for example after the source's secret was corrected.

Each request is verified again with the source's current settings, but at its original arrival time. If it passes, its
event is appended. A vendor may have sent the same body several times, so one rejection holds several copies, each with
its own headers.

The result for an event is a `Retried` value, or the cause for which it is still rejected.
"""

from collections.abc import Sequence
from datetime import datetime
from functools import partial
from uuid import UUID

from relay.domain.auth.credential_set import CredentialSet
from relay.domain.auth.vendor_sources import LastDuplicate, VendorSource
from relay.domain.runtime import Runtime
from relay.domain.vendors.options import VendorOptions
from relay.domain.vendors.outcomes import Outcome, Rejection, Reply
from relay.domain.vendors.rejections import KeptRequest, Retried
from relay.domain.vendors.repeats import RequestCopy, event_headers, repeat_fingerprint, shown_cause
from relay.domain.vendors.request import VendorRequest
from relay.gateway.ingest.append.problems import STALE
from relay.gateway.ingest.parsing.headers import read_headers
from relay.gateway.ingest.vendors.events import MAX_TRIES, Arrival, VendorEvents
from relay.gateway.ingest.vendors.responses import UNSUPPORTED_SOURCE
from relay.store.sources.rejections import Result, Results, Verify
from relay.web.auth.caller import CredentialCache
from relay.web.errors import ErrorCode, Problem, ProblemError

_REMOVED = Problem(ErrorCode.NOT_FOUND, "The source was removed.")

_ERRORS_OF_ONE_REQUEST = (
    ErrorCode.MALFORMED,
    ErrorCode.PAYLOAD_TOO_LARGE,
    ErrorCode.RELAY_LOOP,
    ErrorCode.UNSTORABLE,
)
"""The errors after which the retry continues. Any other ends it, so that no event overtakes an earlier one."""


class RejectionRetrier:
    """The gateway's implementation of `relay.services.publisher.Retrier`."""

    def __init__(self, events: VendorEvents, cache: CredentialCache, runtime: Runtime) -> None:
        self._events = events
        self._cache = cache
        self._runtime = runtime

    async def for_source(self, source_id: UUID, base_url: str) -> Verify:
        """Return a function that retries one of the source's rejections, given its copies."""
        await self._cache.latest()  # The source may have been corrected through another gateway.
        return partial(self._retry, source_id, base_url)

    async def _retry(self, source_id: UUID, base_url: str, copies: Sequence[RequestCopy]) -> Results:
        """Group the copies by event, and retry each event.

        There is usually one. There are several if the source's options have changed so that headers now tell them
        apart.
        """
        _, options = _find_source(await self._cache.cached(), source_id)
        events: dict[object, list[RequestCopy]] = {}
        for copy in copies:
            events.setdefault(event_headers(options, copy.request), []).append(copy)
        return [await self._retry_event(source_id, base_url, event_copies) for event_copies in events.values()]

    async def _retry_event(self, source_id: UUID, base_url: str, copies: Sequence[RequestCopy]) -> Result:
        """Try the copies until one passes. If none does, return the most informative cause."""
        causes = []
        for copy in copies:
            try:
                result = await self._append(source_id, base_url, copy.request, copy.received_at)
            except ProblemError as error:
                if error.problem.code not in _ERRORS_OF_ONE_REQUEST:
                    raise
                result = str(error.problem.code)
            if isinstance(result, Retried):
                return result
            causes.append(result)
            await self._runtime.sleep(0)  # Many copies must not stall other requests.
        return shown_cause(causes)

    async def _append(self, source_id: UUID, base_url: str, kept: KeptRequest, at: datetime) -> Result:
        """Verify one copy and append its event. Start again if the source changes in between."""
        credentials = await self._cache.cached()
        for _ in range(MAX_TRIES):
            source, options = _find_source(credentials, source_id)
            outcome = self._verify(source, kept.origin, kept, at)
            if outcome is Rejection.URL_SIGNATURE_MISMATCH and base_url != kept.origin:
                # The mistake may have been in RELAY_PUBLIC_URL.
                outcome = self._verify(source, base_url, kept, at)
            if isinstance(outcome, Rejection):
                return outcome
            if isinstance(outcome, Reply):  # The vendor only wanted a response, so there is no event.
                return Retried.HANDSHAKE
            # This key deduplicates an event without an ID whose copies are in several rejections. It includes the
            # secret's ID, so the same content is a new event after a later change of the secret.
            key = repeat_fingerprint(options, kept, str(source.revision.secret_id))
            arrival = Arrival(
                read_headers(kept.headers),
                arrived=self._runtime.monotonic(),
                trace=None,
                credentials=credentials,
                private_key=f"rejection {key.hex()}",
                rejected_at=at,
                is_kept_duplicate=kept.verified is not None,
            )
            appended = await self._events.append(arrival, source, outcome)
            if appended:
                return Retried.DUPLICATE if isinstance(appended, LastDuplicate) else Retried.ACCEPTED
            credentials = await self._cache.latest()  # The source has changed, so nothing was stored.
        raise ProblemError(STALE)

    def _verify(self, source: VendorSource, origin: str, kept: KeptRequest, at: datetime) -> Outcome:
        sent = VendorRequest("POST", origin + kept.target, kept.headers, kept.body, kept.header_names)
        outcome = self._events.verify(source, sent, at, kept.verified)
        if isinstance(outcome, Problem):
            raise ProblemError(outcome)
        return outcome


def _find_source(credentials: CredentialSet, source_id: UUID) -> tuple[VendorSource, VendorOptions]:
    source = credentials.vendor_by_id(source_id)
    if source is None:
        raise ProblemError(_REMOVED)
    if source.options is None:
        raise ProblemError(UNSUPPORTED_SOURCE)
    return source, source.options
