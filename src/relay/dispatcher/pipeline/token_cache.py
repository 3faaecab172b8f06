"""Fetch and cache one endpoint's OAuth2 access token.

Each dispatcher process has its own cache, in memory only. Concurrent deliveries share one fetch.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable
from urllib.parse import quote, quote_plus

from relay.domain.auth.secret import Secret
from relay.domain.delivery import oauth2
from relay.domain.delivery.oauth2 import ClientAuthentication, TokenError
from relay.domain.delivery.request import ErrorClass, OutboundRequest, RequestOptions, SendResult
from relay.domain.egress.masking import mask_url
from relay.domain.endpoints.config import OAuth2Options, TlsOptions
from relay.transports.redaction import Redactor

REDACTED_TOKENS = 4
"""How many of the latest tokens are redacted. A slow response can echo a token that has since been replaced."""

CREDENTIALS_REJECTED = frozenset({400, 401, 403})
"""The statuses with which a token server may reject credentials that are not where it expects them."""

Send = Callable[[OutboundRequest], Awaitable[SendResult]]


class TokenCache:
    """An endpoint's current token, and the fetch that is in progress, if any."""

    def __init__(self, options: OAuth2Options, tls: TlsOptions | None) -> None:
        self.options = options
        self.tls = tls
        self._token: Secret | None = None
        self._renew_at = 0.0
        self._fetch_task: asyncio.Task[Secret | SendResult] | None = None
        # The method that worked last comes first.
        self._authentications = [ClientAuthentication.BASIC, ClientAuthentication.BODY]
        self._recent_tokens: deque[str] = deque(maxlen=REDACTED_TOKENS)
        self._redactor = self._build_redactor()

    async def get(
        self, request: OutboundRequest, send: Send, clock: Callable[[], float], *, deadline: float
    ) -> Secret | SendResult:
        """Return a token for `request`, or the attempt's result if no token is available by `deadline`."""
        if self._token is not None and clock() < self._renew_at:
            return self._token
        if self._fetch_task is None or self._fetch_task.done():
            self._fetch_task = asyncio.create_task(self._fetch(request, send, clock))
        task = self._fetch_task
        # A timeout here leaves the fetch running, because other deliveries may have more time to wait for it.
        await asyncio.wait([task], timeout=max(0.0, deadline - clock()))
        return task.result() if task.done() else _failure(ErrorClass.TOTAL_TIMEOUT, "the request timed out")

    def discard(self, token: Secret) -> None:
        """Stop using a token that the endpoint rejected. A newer token is kept."""
        if self._token is token:
            self._token = None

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

    async def _fetch(self, request: OutboundRequest, send: Send, clock: Callable[[], float]) -> Secret | SendResult:
        started_at = clock()
        deadline = started_at + request.timeout_seconds
        preferred, fallback = self._authentications
        result = await send(self._token_request(request, preferred, deadline - started_at))
        if result.status_code in CREDENTIALS_REJECTED:
            second = await send(self._token_request(request, fallback, deadline - clock()))
            # If the server rejects both methods, the first error is the more relevant one.
            if second.status_code not in CREDENTIALS_REJECTED:
                result = second
            if second.status_code is not None and second.status_code < 300:
                self._authentications = [fallback, preferred]
        if result.error_class is not None or result.status_code is None:
            return _failure(result.error_class, result.detail)
        try:
            token = oauth2.parse_token_response(result.status_code, result.snippet)
        except TokenError as error:
            return _failure(ErrorClass.OAUTH2_FAILED, str(error))
        self._token, self._renew_at = token.value, started_at + token.use_for_seconds
        self._recent_tokens.append(token.value.expose())
        self._redactor = self._build_redactor()
        return token.value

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
        values = [oauth2.basic_credentials(self.options)]
        for value in (self.options.client_secret.expose(), *self._recent_tokens):
            # Include the forms that the value takes in a URL, a form and JSON with escaped slashes.
            values += [value, quote(value, safe=""), quote_plus(value), value.replace("/", "\\/")]
        return Redactor(values)


def _failure(error: ErrorClass | None, detail: str) -> SendResult:
    """Return the result of an attempt that had no token, and therefore sent nothing to the endpoint."""
    if error is ErrorClass.CUT_SHORT:
        error = ErrorClass.LOCAL
    return SendResult(error_class=error, detail=f"cannot get an OAuth2 token: {detail}")
