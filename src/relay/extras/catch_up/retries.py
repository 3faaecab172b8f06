"""Repeat a request after a transient error: a 5xx, a timeout, a lost connection or a truncated body."""

import ssl
import time
from collections.abc import Callable

import httpx

from relay.api_client import ApiError, NoResponse, Unreachable
from relay.command_errors import CommandFailed
from relay.domain.exception_chains import causes

DELAYS_SECONDS = (1, 2, 4, 8, 16)
MAX_WAIT_SECONDS = 300.0
"""The longest wait that a server can request. If it asks for more, the run ends, and a later run continues."""


def is_transient(status: int) -> bool:
    return status >= httpx.codes.INTERNAL_SERVER_ERROR or status == httpx.codes.REQUEST_TIMEOUT


def certificate_error(error: BaseException) -> ssl.SSLCertVerificationError | None:
    return next((cause for cause in causes(error) if isinstance(cause, ssl.SSLCertVerificationError)), None)


class Retries:
    """Decides whether to repeat a failed request, and waits first. `note` reports each wait."""

    def __init__(self, note: Callable[[str], None], sleep: Callable[[float], None] = time.sleep) -> None:
        self._note, self._sleep = note, sleep
        self._has_reached_relay = False

    def wait(self, failures: int, cause: str, requested_seconds: float = 0) -> bool:
        """Wait after a request has failed `failures` times. Return False instead if it must not be repeated."""
        if failures > len(DELAYS_SECONDS) or requested_seconds > MAX_WAIT_SECONDS:
            return False
        seconds = max(DELAYS_SECONDS[failures - 1], requested_seconds)
        self._note(f"{cause}. Trying again in {seconds:.0f} s.")
        self._sleep(seconds)
        return True

    def read_relay[T](self, read: Callable[[], T]) -> T:
        """Return the result of `read`, which calls Relay's API and changes nothing."""
        failures = 0
        while True:
            try:
                result = read()
            except (ApiError, NoResponse) as error:
                failures += 1
                requested = error.retry_after_seconds if isinstance(error, ApiError) else 0
                # The error's own text has advice, which is for a final failure.
                cause = f"Relay returned {error.status}" if isinstance(error, ApiError) else "Relay did not respond"
                if not (self._is_worth_retrying(error) and self.wait(failures, cause, requested)):
                    raise
            else:
                self._has_reached_relay = True
                return result

    def _is_worth_retrying(self, error: CommandFailed) -> bool:
        if isinstance(error, ApiError):
            # An error with status 200 is an unreadable body. Once Relay has responded, that is probably transient.
            is_damaged_page = self._has_reached_relay and error.status == httpx.codes.OK
            return is_transient(error.status) or error.status == httpx.codes.TOO_MANY_REQUESTS or is_damaged_page
        if isinstance(error, Unreachable):
            # Before the first response, Relay is probably stopped or RELAY_URL is wrong.
            return self._has_reached_relay and certificate_error(error) is None
        return True
