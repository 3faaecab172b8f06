"""Repeat the response to a POST that has the same token, URL and `Idempotency-Key` as a recent successful one.

As in Svix, the bodies are not compared. A response may contain a secret, so it is encrypted with a key that is derived
from the request's token. Relay stores only the token's hash, so the database alone does not reveal the response.
"""

from __future__ import annotations

import hmac
import logging
from base64 import urlsafe_b64encode
from collections.abc import Awaitable

from cryptography.fernet import Fernet

from relay.extras.svix.api.errors import JSON
from relay.extras.svix.api.routing import Handler, Request
from relay.services.deps import ServiceDeps
from relay.store.db.errors import StoreUnavailable
from relay.store.dead_letters.idempotency import RequestInProgress, StoredResponse
from relay.store.svix.responses import KeyLease, ResponseStore
from relay.web.auth.authenticator import AUTHORIZATION
from relay.web.problems import ErrorCode, reject
from relay.web.responses import HttpResponse

HEADER = b"idempotency-key"

RETENTION_SECONDS = 12 * 3_600.0
LEASE_SECONDS = 30.0
"""How long a request in progress holds its key."""
WAIT_SECONDS = 10.0
"""How long a repeat waits for the request in progress."""
POLL_SECONDS = 0.1

logger = logging.getLogger(__name__)


async def run_once(handler: Handler, request: Request) -> HttpResponse:
    """Run the handler, or return the response that it gave before. Errors are not stored."""
    deps = request.client.deps
    await request.unchecked_body()  # A slow upload must not use up the lease.
    # The space keeps these keys apart from the idempotency keys of re-drives, which cannot contain one.
    stored_key = f"svix {_derive(request, b'id').hex()}"
    lease = KeyLease(request.client.caller.tenant, stored_key, deps.runtime.entropy(16))
    cipher = Fernet(urlsafe_b64encode(_derive(request, b"encryption")))
    if stored := await _claim(deps, lease):
        return HttpResponse(stored.status, JSON, cipher.decrypt(stored.body))
    try:
        response = await handler(request)
    except Exception:
        await _log_outage(deps.store(ResponseStore).release(lease))
        raise
    encrypted = StoredResponse(response.status, cipher.encrypt(response.body))
    await _log_outage(deps.store(ResponseStore).keep(lease, encrypted, RETENTION_SECONDS))
    return response


def _derive(request: Request, purpose: bytes) -> bytes:
    """Derive 32 bytes from the request's token, URL and idempotency key."""
    headers, scope = request.headers, request.scope
    parts = (
        headers.get(AUTHORIZATION, b""),
        headers[HEADER],
        scope["query_string"],
        scope["path"].rstrip("/").encode(),
    )
    return hmac.digest(purpose, b"\n".join(parts), "sha256")


async def _claim(deps: ServiceDeps, lease: KeyLease) -> StoredResponse | None:
    """Reserve the key and return None, or return its stored response. Wait while another request holds the key."""
    deadline = deps.runtime.monotonic() + WAIT_SECONDS
    while deps.runtime.monotonic() < deadline:
        try:
            return await deps.store(ResponseStore).claim(lease, LEASE_SECONDS)
        except RequestInProgress:
            await deps.runtime.sleep(POLL_SECONDS)
    raise reject(ErrorCode.OVERLOADED, "A request with this Idempotency-Key is still in progress. Try again shortly.")


async def _log_outage(write: Awaitable[None]) -> None:
    """Wait for a write whose failure must not replace the handler's result."""
    try:
        await write
    except StoreUnavailable as error:
        logger.warning("call_failed", extra={"fields": {"detail": str(error)}})
