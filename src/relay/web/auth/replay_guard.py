"""Replay protection for signed requests.

A signature does not cover the path, idempotency key or event type. The first request with a signature records their
fingerprint in the database. While the timestamp is valid, every process accepts that signature only with the same
fingerprint.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import NamedTuple

from relay.store.auth.signed_requests import SignedRequest, SignedRequests
from relay.web.auth.authenticator import Proven
from relay.web.problems import ErrorCode, Problem, Refused

REPEATED = Problem(
    ErrorCode.SIGNATURE_INVALID,
    (
        "This signature was already used with a different Idempotency-Key, event type or path. Sign each request "
        "separately."
    ),
)


class _Claim(NamedTuple):
    mark: bytes
    names: Sequence[str]
    first: asyncio.Future[bytes]


class Once:
    """One process's replay check. Requests that arrive during a query share the next one."""

    def __init__(self, requests: SignedRequests) -> None:
        self._requests = requests
        self._waiting: dict[SignedRequest, _Claim] = {}
        self._claiming: asyncio.Task[None] | None = None

    async def take(self, proven: Proven, mark: bytes, names: Sequence[str] = ()) -> None:
        """Accept a request that is unsigned, the first with its signature, or a repeat with the same `fingerprint`.

        Any of its idempotency `keys` that already exist are retained as long as the signature is. Raises `Refused`
        (`signature_invalid`) or `StoreUnavailable`.
        """
        if proven.digest is None:
            return
        request = SignedRequest(proven.caller.tenant, proven.caller.source, proven.digest)
        if await self._claim(request, mark, names) != mark:
            raise Refused(REPEATED)

    async def _claim(self, request: SignedRequest, mark: bytes, names: Sequence[str]) -> bytes:
        """Return the fingerprint of the first request with this signature, which may be this one."""
        future = asyncio.get_running_loop().create_future()
        first = self._waiting.setdefault(request, _Claim(mark, names, future)).first
        if self._claiming is None:
            self._claiming = asyncio.create_task(self._claim_all(), name="claim signed requests")
        return await asyncio.shield(first)

    async def _claim_all(self) -> None:
        try:
            while self._waiting:
                taken, self._waiting = self._waiting, {}
                try:
                    found = await self._requests.claim(
                        [(request, claim.mark) for request, claim in taken.items()],
                        {(each.tenant, each.source, name) for each, claim in taken.items() for name in claim.names},
                    )
                except Exception as fault:  # noqa: BLE001 - every waiter receives the exception
                    for claim in taken.values():
                        claim.first.set_exception(fault)
                        claim.first.exception()  # Mark it as retrieved, in case no waiter is left.
                else:
                    for request, claim in taken.items():
                        claim.first.set_result(found[request])
        finally:
            self._claiming = None
