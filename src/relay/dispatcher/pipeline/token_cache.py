"""Fetch and cache one endpoint's OAuth2 access token.

All dispatcher processes share one token through the database, and one of them at a time fetches a new one. A process
reads the database only when its copy has expired or is due for replacement, and after a 403.
"""

import asyncio
import math
from collections import deque
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from typing import NamedTuple

from relay.domain.auth.secret import Secret
from relay.domain.delivery import oauth2
from relay.domain.delivery.oauth2 import ClientAuthentication, TokenError, TokenState
from relay.domain.delivery.outcome import retry_after_seconds
from relay.domain.delivery.request import ErrorClass, OutboundRequest, RequestOptions, SendResult
from relay.domain.egress.masking import mask_url
from relay.domain.endpoints.config import OAuth2Options, TlsOptions
from relay.store.db.errors import StoreUnavailable
from relay.store.endpoints.tokens import SharedToken
from relay.transports.connector import Network
from relay.transports.redaction import Redactor, find_credentials

REDACTED_TOKENS = 4
"""How many of the latest tokens are redacted. A slow response can echo a token that has since been replaced."""

CREDENTIALS_REJECTED = frozenset({400, 401, 403})
"""The statuses that may mean that the credentials were sent in the wrong place: the header or the body."""

POLL_SECONDS = 0.1
"""How often to check whether another process has finished its fetch."""


class Token(NamedTuple):
    """An access token. It is fresh if this process fetched it while the caller waited."""

    value: Secret
    is_fresh: bool = False


class TokenCache:
    """An endpoint's current token, and the fetch that is in progress, if any."""

    def __init__(self, options: OAuth2Options, tls: TlsOptions | None, shared: SharedToken) -> None:
        self.options = options
        self.tls = tls
        self._shared = shared
        self._token: Secret | None = None
        # Set to the current token when the receiver rejects it, unless it is too early to replace it.
        self._rejected: Secret | None = None
        # The token is replaced at `_renew_at`. Before `_keep_until`, it is kept even if the receiver rejects it.
        self._renew_at = self._keep_until = 0.0
        self._fetch_task: asyncio.Task[Token | SendResult] | None = None
        # The two ways to send the client's credentials. The one that worked last comes first.
        self._authentications = [ClientAuthentication.BASIC, ClientAuthentication.BODY]
        self._recent_tokens: deque[str] = deque(maxlen=REDACTED_TOKENS)
        self._redactor = self._build_redactor()

    async def get(self, request: OutboundRequest, network: Network, *, deadline: float) -> Token | SendResult:
        """Return a token for `request`, or the attempt's result if no token is available by `deadline`.

        This returns a rejected token again if it is too early to replace it.
        """
        if self._token is not None and self._rejected is None and network.clock() < self._renew_at:
            return Token(self._token)
        if self._fetch_task is None or self._fetch_task.done():
            self._fetch_task = asyncio.create_task(self._refresh(request, network))
        task = self._fetch_task
        # A timeout here leaves the fetch running, because other deliveries may have more time to wait for it.
        await asyncio.wait([task], timeout=max(0.0, deadline - network.clock()))
        return task.result() if task.done() else _TIMED_OUT

    def reject(self, token: Secret, now: float) -> None:
        """Record that a token got a 401. The next `get` replaces it, unless it is too early or already replaced."""
        if token == self._token and now >= self._keep_until:
            self._rejected = token

    async def replace_forbidden(
        self, token: Secret, request: OutboundRequest, network: Network, *, deadline: float
    ) -> Secret | None:
        """Return a newer token to try after a 403, or None. If a fetch fails, the old token stays in use."""
        remaining = deadline - network.clock()
        with suppress(TimeoutError):
            async with asyncio.timeout(remaining):
                newer = await self._refresh(replace(request, timeout_seconds=remaining), network, after_403=True)
                if isinstance(newer, Token) and (newer.is_fresh or newer.value != token):
                    return newer.value
        return None

    def retry_later(self, unauthorized: SendResult, now: float) -> SendResult:
        """Mark a 401 so that the delivery is retried once the token can be replaced."""
        return unauthorized._replace(
            error_class=ErrorClass.OAUTH2_FAILED,
            headers=(*unauthorized.headers, *_retry_after(self._keep_until - now)),
            detail="the receiver rejected the OAuth2 token, which Relay replaces at most once a minute",
        )

    def redact(self, result: SendResult) -> SendResult:
        """Remove the client secret and recent tokens from a result, including its `Location` header."""
        result = self._redactor.redact(result)
        if not result.headers:
            return result
        headers = tuple(
            (name, self._redactor.redact(SendResult(detail=value)).detail if name == "location" else value)
            for name, value in result.headers
        )
        return result._replace(headers=headers)

    async def _refresh(
        self, request: OutboundRequest, network: Network, *, after_403: bool = False
    ) -> Token | SendResult:
        """Take the shared token, wait for another process's fetch, or fetch a token."""
        deadline = network.clock() + request.timeout_seconds
        try:
            while not network.shutdown.is_set():
                state, version, now = await self._shared.read()
                remaining = deadline - network.clock()
                token = state.usable_token(now, self._rejected)
                if after_403 and state.may_lack_new_role(request.asked_at, now):
                    # Even a fetch that fails counts toward the limit on replacements.
                    state = replace(state, keep_until=now + oauth2.REPLACEMENT_INTERVAL_SECONDS)
                elif token:
                    self._adopt(token, state, clock_offset=network.clock() - now)
                    return Token(token)
                elif after_403:
                    return _failure(ErrorClass.OAUTH2_FAILED, "the token is too recent to replace")
                if now < state.retry_at:  # The last fetch failed, and its `Retry-After` has not passed.
                    return _failure(ErrorClass.OAUTH2_FAILED, state.error, retry_after=state.retry_at - now)
                if remaining <= 0:
                    return _TIMED_OUT
                # Only one process can write each version of the state. The one that writes the next version fetches
                # the token, and stores the outcome as the version after that. The others poll.
                fetching = replace(state, fetching_until=now + remaining)
                if now >= state.fetching_until and await self._shared.write(fetching, version + 1):
                    state, result = await self._fetch(replace(request, timeout_seconds=remaining), network, state, now)
                    await self._shared.write(state, version + 2)
                    return result
                with suppress(TimeoutError):
                    await asyncio.wait_for(network.shutdown.wait(), POLL_SECONDS)
        except StoreUnavailable:
            return _failure(ErrorClass.LOCAL, "the database is unavailable")
        return _failure(ErrorClass.LOCAL, "Relay is shutting down")

    async def _fetch(
        self, request: OutboundRequest, network: Network, state: TokenState, started_at: float
    ) -> tuple[TokenState, Token | SendResult]:
        """Request a token. Return the state to share, and either the token or the failed attempt's result.

        `started_at` and the state's times are on the database's clock.
        """
        clock_offset = network.clock() - started_at
        result = await self._request_token(request, network)
        now = network.clock() - clock_offset
        if result.error_class is not None or result.status_code is None:
            return state, _failure(result.error_class, result.detail)
        try:
            token = oauth2.parse_token_response(result.status_code, result.snippet)
        except TokenError as error:
            delay = retry_after_seconds(result, datetime.fromtimestamp(now, UTC))
            state = replace(state, retry_at=now + delay, error=str(error))
            return state, _failure(ErrorClass.OAUTH2_FAILED, state.error, retry_after=delay)
        # Limit how often a 401 can cause a fetch: the replacement for a rejected token is kept for a while.
        keep_until = now + oauth2.REPLACEMENT_INTERVAL_SECONDS if self._rejected else state.keep_until
        use_until = started_at + token.use_for_seconds
        state = TokenState(token.value, use_until=use_until, keep_until=keep_until, fetched_at=started_at)
        self._adopt(token.value, state, clock_offset=clock_offset)
        return state, Token(token.value, is_fresh=True)

    async def _request_token(self, request: OutboundRequest, network: Network) -> SendResult:
        """Send a token request. If it is rejected, send the client's credentials the other way."""
        deadline = network.clock() + request.timeout_seconds
        preferred, fallback = self._authentications
        first = await network.request(self._token_request(request, preferred, request.timeout_seconds))
        if first.status_code not in CREDENTIALS_REJECTED or "retry-after" in dict(first.headers):
            return first
        second = await network.request(self._token_request(request, fallback, deadline - network.clock()))
        if second.status_code in CREDENTIALS_REJECTED and "retry-after" not in dict(second.headers):
            # Both ways were rejected, so report the more informative error.
            return max(first, second, key=lambda result: oauth2.error_specificity(result.snippet))
        if second.status_code is not None and second.status_code < 300:
            self._authentications = [fallback, preferred]
        return second

    def _adopt(self, token: Secret, state: TokenState, *, clock_offset: float) -> None:
        """Start using a token. `clock_offset` converts the database's time to this process's clock."""
        if token != self._token:
            self._recent_tokens.append(token.expose())
            self._redactor = self._build_redactor()
        self._token, self._rejected = token, None
        self._renew_at, self._keep_until = state.use_until + clock_offset, state.keep_until + clock_offset

    def _token_request(
        self, request: OutboundRequest, authentication: ClientAuthentication, timeout_seconds: float
    ) -> OutboundRequest:
        headers, body = oauth2.token_request(self.options, authentication)
        user_agent = [header for header in request.headers if header[0].lower() == "user-agent"]
        return OutboundRequest(
            url=self.options.token_url,
            display_url=mask_url(self.options.token_url),
            headers=(*headers, *user_agent),
            body=body,
            timeout_seconds=timeout_seconds,
            silence_seconds=request.silence_seconds,
            # The token server is often a public service, even if the receiver's certificate is from a private CA.
            options=RequestOptions(tls=self.tls, keep_default_cas=True, snippet_bytes=oauth2.MAX_RESPONSE_BYTES),
            public_only=request.public_only,
        )

    def _build_redactor(self) -> Redactor:
        params = [value for name, value in self.options.params.items() if name not in oauth2.PUBLIC_PARAMS]
        secrets = (oauth2.basic_credentials(self.options), self.options.client_secret.expose())
        return Redactor(find_credentials([*secrets, *params, *self._recent_tokens]))


def _failure(error: ErrorClass | None, detail: str, *, retry_after: float = 0.0) -> SendResult:
    """Return the result of an attempt that had no token, and therefore sent nothing to the endpoint."""
    if error is ErrorClass.CUT_SHORT:  # That class would mean that the endpoint may have received the delivery.
        error = ErrorClass.LOCAL
    detail = f"cannot get an OAuth2 token: {detail}"
    return SendResult(error_class=error, headers=_retry_after(retry_after), detail=detail)


def _retry_after(seconds: float) -> tuple[tuple[str, str], ...]:
    return (("retry-after", str(math.ceil(seconds))),) if seconds > 0 else ()


_TIMED_OUT = _failure(ErrorClass.TOTAL_TIMEOUT, "the request timed out")
