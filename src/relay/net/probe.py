"""Check an endpoint's DNS, connectivity and TLS certificate without sending any HTTP.

The probe uses the same egress policy, resolver and CA bundle as the sender, and connects only to allowed addresses.
"""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Callable
from functools import partial

from relay.domain.egress.policy import EgressPolicy, Refusal, Target, check_url, judge_address, judge_all
from relay.net.ca_bundle import find
from relay.net.limits import SendLimits
from relay.net.multi import OnFault
from relay.net.resolver import Answer, Resolver

CLOSING_SECONDS = 0.5
"""Time allowed for a graceful close. It does not affect the result."""


class Probe:
    """A connectivity checker bound to the running loop. Call `close` when done. Raises `NoAuthorities`."""

    def __init__(
        self, *, policy: EgressPolicy, limits: SendLimits, clock: Callable[[], float], on_fault: OnFault
    ) -> None:
        self._policy = policy
        self._limits = limits
        self._tls = ssl.create_default_context(cafile=str(find(limits.ca_file)))
        self._resolver = Resolver(
            asyncio.get_running_loop(),
            limits=limits.resolver,
            judge=partial(judge_all, policy),
            clock=clock,
            on_fault=on_fault,
        )

    async def look(self, url: str) -> str | None:
        """Return why the URL is unreachable, or None if it is reachable."""
        target = check_url(self._policy, url)
        if isinstance(target, Refusal):
            return target.detail
        try:
            async with asyncio.timeout(self._limits.connect_seconds):
                if target.address is not None:
                    return await self._connect(target, str(target.address))
                answer = await self._resolve(target.host)
                if answer.refusal is not None:
                    return answer.refusal.detail
                if answer.error is not None:
                    return answer.detail or str(answer.error)
                return await self._connect(target, *answer.addresses)
        except TimeoutError:
            return f"connection timed out after {self._limits.connect_seconds:g} s"

    def close(self) -> None:
        """Close the resolver."""
        self._resolver.close()

    async def _resolve(self, name: str) -> Answer:
        known = self._resolver.known(name)
        if known is not None:
            return known
        answered: asyncio.Future[Answer] = asyncio.get_running_loop().create_future()

        def take(answer: Answer) -> None:
            if not answered.done():
                answered.set_result(answer)

        self._resolver.resolve(name, take, self._limits.connect_seconds)
        return await answered

    async def _connect(self, target: Target, *addresses: str) -> str | None:
        """Try each address in turn. Return None if one connects, or else the last error message."""
        fault = "no address to connect to"
        for address in addresses:
            refusal = judge_address(self._policy, address, target.port)
            if refusal is not None:
                return refusal.detail
            try:
                _, writer = await asyncio.open_connection(
                    address,
                    target.port,
                    ssl=self._tls if target.scheme == "https" else None,
                    server_hostname=target.host if target.scheme == "https" else None,
                )
            except ssl.SSLCertVerificationError as refused:
                fault = f"certificate verification failed: {refused.verify_message}"
            except ssl.SSLError as refused:
                fault = f"TLS handshake failed: {refused.reason or refused}"
            except OSError as refused:
                fault = f"cannot connect to port {target.port}: {refused.strerror or refused}"
            else:
                await _leave(writer)
                return None
        return fault


async def _leave(writer: asyncio.StreamWriter) -> None:
    writer.close()
    try:
        async with asyncio.timeout(CLOSING_SECONDS):
            await writer.wait_closed()
    except (OSError, TimeoutError):
        writer.transport.abort()
