"""Requeue or dead-letter the deliveries that Relay could not send because of its own error, and log the cause."""

from relay.dispatcher.pipeline.endpoint_cache import CachedEndpoint, UnusableEndpoint
from relay.dispatcher.pipeline.recorder import Recorder
from relay.domain.delivery import internal_failure
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeadReason
from relay.domain.delivery.request import ErrorClass
from relay.domain.delivery.vendor_retries import event_policy
from relay.domain.endpoints.reference import EndpointRef
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import DeliveryCrashed, Listener, SendsFailedLocally

LOG_INTERVAL_SECONDS = 10.0
"""Minimum interval between log lines about local send failures, which can recur every second for each delivery."""


class InternalFailures:
    """Handles the internal failures of one dispatcher process."""

    def __init__(self, *, recorder: Recorder, runtime: Runtime, emit: Listener) -> None:
        self._recorder = recorder
        self._runtime = runtime
        self._emit = emit
        self._unlogged_failures = 0
        self._logged_at: float | None = None

    def add(
        self,
        claimed: ClaimedDelivery,
        endpoint: CachedEndpoint | UnusableEndpoint,
        cause: str,
        error: Exception | None = None,
        *,
        keep_waiting: bool = False,
        is_unsigned: bool = False,
    ) -> None:
        """Requeue an unsent delivery, or dead-letter it if it has failed for too long.

        `cause` becomes the delivery's last error, so it must not contain a credential. `error` is the unexpected
        exception to log, if there was one. With `keep_waiting`, the delivery is always requeued.
        `is_unsigned` means that Relay could not sign as the vendor, which counts toward the endpoint's health.
        """
        lease = (claimed.id, claimed.lease_token)
        last_error = f"{ErrorClass.LOCAL}: {cause}"
        delay = internal_failure.next_delay(event_policy(endpoint.retry, claimed.forwarded), claimed.internal_failures)
        if delay is None and keep_waiting:
            delay = internal_failure.DELAYS[-1]
        if delay is None:
            self._recorder.dead_letter_unsent([lease], DeadReason.INTERNAL_ERROR, last_error, is_unsigned=is_unsigned)
        else:
            self._recorder.release_failed(lease, delay, last_error, is_unsigned=is_unsigned)
        if error is None:
            self._log(claimed, endpoint.ref, cause)
        else:
            self._emit(DeliveryCrashed(endpoint.ref, claimed.id, error))

    def _log(self, claimed: ClaimedDelivery, endpoint: EndpointRef, cause: str) -> None:
        """Log the first failure immediately, and later ones periodically."""
        self._unlogged_failures += 1
        now = self._runtime.monotonic()
        if self._logged_at is None or now - self._logged_at >= LOG_INTERVAL_SECONDS:
            self._logged_at = now
            self._emit(SendsFailedLocally(endpoint, self._unlogged_failures, cause, claimed.id))
            self._unlogged_failures = 0
