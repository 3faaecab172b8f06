"""Send an HTTP delivery with a bearer token, and try a newer token after a 401 or a 403.

The token requests and the delivery share the attempt's timeout and the egress policy.
"""

from dataclasses import replace

from relay.dispatcher.pipeline.token_cache import TokenCache
from relay.domain.auth.secret import Secret
from relay.domain.delivery.request import OutboundRequest, SendResult
from relay.transports.connector import Network

UNAUTHORIZED, FORBIDDEN = 401, 403

MAX_TOKENS_PER_ATTEMPT = 3
"""An attempt may try this process's token, a newer one that another process fetched, and a new one."""


class OAuth2Connector:
    """The connector of an HTTP endpoint that uses OAuth2."""

    def __init__(self, tokens: TokenCache, network: Network) -> None:
        self._tokens = tokens
        self._network = network

    async def send(self, request: OutboundRequest, /, *, deadline: float) -> SendResult:
        return self._tokens.redact(await self._send_with_token(request, deadline))

    async def close(self) -> None:
        """Do nothing, because the token outlives the connector."""

    async def _send_with_token(self, request: OutboundRequest, deadline: float) -> SendResult:
        """Send a request. After a 401, send it again with another token.

        A token is fresh if this process fetched it while this attempt waited. A 401 is final only if an earlier token
        was rejected and its replacement is fresh. If the tokens run out before that, the delivery is retried later.
        """
        tokens, network = self._tokens, self._network
        rejected_token: Secret | None = None
        result = SendResult()
        for _ in range(MAX_TOKENS_PER_ATTEMPT):
            token = await tokens.get(request, network, deadline=deadline)
            if isinstance(token, SendResult):  # No token could be obtained.
                return token
            # Do not repeat a rejected token unless it is fresh. Some servers issue the same token again.
            if token.value == rejected_token and not token.is_fresh:
                break
            result = await self._send(request, token.value, deadline)
            if result.status_code == FORBIDDEN:  # It may be about the event, so it never waits for a later token.
                newer = await tokens.replace_forbidden(token.value, request, network, deadline=deadline)
                return result if newer is None else await self._send(request, newer, deadline)
            is_fresh_replacement = rejected_token is not None and token.is_fresh
            if result.status_code != UNAUTHORIZED or is_fresh_replacement:
                return result
            rejected_token = token.value
            tokens.reject(rejected_token, network.clock())
        return tokens.retry_later(result, network.clock())

    async def _send(self, request: OutboundRequest, token: Secret, deadline: float) -> SendResult:
        headers = [header for header in request.headers if header[0].lower() != "authorization"]
        headers.append(("Authorization", f"Bearer {token.expose()}"))
        seconds = deadline - self._network.clock()
        return await self._network.request(replace(request, headers=tuple(headers), timeout_seconds=seconds))
