"""Sign requests as a source. `relay.domain.auth.signed_requests` describes the scheme."""

import hmac
import time
from collections.abc import Generator

import httpx

from relay.domain.auth.secret import Secret


class SourceSignature(httpx.Auth):
    """The authentication of a source with `hmac`. It signs each request when it is sent."""

    def __init__(self, source: str, secret: Secret) -> None:
        self._source = source
        self._secret = secret

    def auth_flow(self, request: httpx.Request) -> Generator[httpx.Request, httpx.Response]:
        timestamp, headers = str(int(time.time())), request.headers
        path = "/v1/" + request.url.path.rpartition("/v1/")[2]  # RELAY_URL may have a prefix.
        covered = (timestamp, path, headers.get("idempotency-key", ""), headers.get("relay-tenant", ""))
        v1 = self._mac(f"{timestamp}.", request.content)
        v2 = self._mac("\n".join(covered) + "\n", request.content)
        headers.update(
            {"relay-source": self._source, "relay-timestamp": timestamp, "relay-signature": f"v1={v1},v2={v2}"}
        )
        yield request

    def _mac(self, prefix: str, body: bytes) -> str:
        return hmac.digest(self._secret.expose().encode(), prefix.encode() + body, "sha256").hex()
