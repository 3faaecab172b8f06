"""Remember the URLs that need HTTP/1.1, because they return a header that HTTP/2 forbids.

A proxy causes this when it passes on its backend's `Upgrade` header, for example. libcurl then discards the rest of the
response. Other URLs on the same host may depend on HTTP/2, so they keep it.

The URL itself may depend on HTTP/2 too. So one request, the trial, uses HTTP/1.1 first. Its result selects the version
for an hour. A trial that meets an outage proves nothing, so it is repeated after the next invalid header.
"""

from collections import OrderedDict
from dataclasses import dataclass
from http import HTTPStatus

from relay.domain.delivery.request import OutboundRequest, SendResult
from relay.net.errors import is_invalid_http2_header

FALLBACK_SECONDS = 3_600
MAX_URLS = 16_384
SPARE_TRIALS = 2
"""Limits the repeats at a URL that works over HTTP/2, because its rejection of HTTP/1.1 can look like an outage."""


@dataclass(slots=True)
class _Period:
    ends_at: float
    needs_trial: bool = True
    has_succeeded: bool = False  # Whether the URL has accepted a request over HTTP/1.1.
    was_rejected: bool = False  # Whether a trial got a 3xx or 4xx other than 429.
    met_outage: bool = False  # Whether the latest trial got a 5xx or no response.
    spare_trials: int = SPARE_TRIALS


class Http1Fallback:
    """The URLs that get HTTP/1.1 for now. Only their hashes are kept, because a URL can be long or contain a secret."""

    def __init__(self) -> None:
        self._periods: OrderedDict[int, _Period] = OrderedDict()

    def select_http1(self, url: str, now: float) -> bool:
        """Return whether the request that starts now uses HTTP/1.1. If a trial is due, it becomes the trial."""
        period = self._periods.get(hash(url))
        if period is None or period.ends_at <= now:
            return False
        if period.needs_trial and not period.has_succeeded:
            period.needs_trial = period.met_outage = False
            period.ends_at = now + FALLBACK_SECONDS
            return True
        return period.has_succeeded

    def record(self, request: OutboundRequest, result: SendResult, now: float, *, is_http2: bool) -> None:
        """Schedule a trial after an invalid header, or record a trial's result."""
        key, status = hash(request.url), result.status_code
        period = self._periods.get(key)
        if is_invalid_http2_header(result.detail):
            needs_body = request.options is not None and request.options.snippet_bytes > 0
            if period is None or period.ends_at <= now:
                self._periods[key] = _Period(now + FALLBACK_SECONDS)
                self._periods.move_to_end(key)
                if len(self._periods) > MAX_URLS:
                    self._periods.popitem(last=False)
            elif status is None or (status < 300 and needs_body):
                period.needs_trial = True  # HTTP/2 cannot succeed, so another trial costs nothing.
            elif period.met_outage and not period.needs_trial:
                may_hide_retry_after = status in (HTTPStatus.TOO_MANY_REQUESTS, HTTPStatus.SERVICE_UNAVAILABLE)
                period.needs_trial = may_hide_retry_after or period.spare_trials > 0
                period.spare_trials -= 1
        elif period is not None and not is_http2:
            if status is None or status >= 500:
                period.met_outage = not period.was_rejected  # Without a response, `is_http2` is always false.
            elif status < 300:
                period.has_succeeded = True
            elif status == HTTPStatus.TOO_MANY_REQUESTS:
                period.needs_trial = True  # Throttling says nothing about the version.
            else:
                period.was_rejected, period.met_outage = True, False
