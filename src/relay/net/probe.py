"""Check an endpoint's DNS, connectivity and TLS certificate without sending any HTTP.

The probe uses the same egress policy, resolver and CA bundle as the sender, and connects only to allowed addresses.
"""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Callable
from functools import partial

from relay.domain.egress.policy import (
    EgressPolicy,
    EgressRejection,
    ParsedUrl,
    check_address,
    check_addresses,
    check_url,
)
from relay.net.ca_bundle import find
from relay.net.limits import SendLimits
from relay.net.multi import OnError
from relay.net.resolver import Resolution, Resolver

CLOSE_TIMEOUT_SECONDS = 0.5


class ConnectivityProbe:
    """A checker that tests whether a URL accepts connections. Create it in the event loop, and call `close` when done.

    The constructor raises `CaBundleNotFound` if there is no CA bundle.
    """

    def __init__(
        self, *, policy: EgressPolicy, limits: SendLimits, clock: Callable[[], float], on_error: OnError
    ) -> None:
        self._policy = policy
        self._limits = limits
        self._tls = ssl.create_default_context(cafile=str(find(limits.ca_file)))
        self._resolver = Resolver(
            asyncio.get_running_loop(),
            limits=limits.resolver,
            check_addresses=partial(check_addresses, policy),
            clock=clock,
            on_error=on_error,
        )

    async def check(self, url: str) -> str | None:
        """Return why the URL is unreachable, or None if it is reachable."""
        target = check_url(self._policy, url)
        if isinstance(target, EgressRejection):
            return target.detail
        try:
            async with asyncio.timeout(self._limits.connect_seconds):
                if target.address is not None:
                    return await self._connect(target, str(target.address))
                result = await self._resolve(target.host)
                if result.rejection is not None:
                    return result.rejection.detail
                if result.error is not None:
                    return result.detail or str(result.error)
                return await self._connect(target, *result.addresses)
        except TimeoutError:
            return f"connection timed out after {self._limits.connect_seconds:g} s"

    def close(self) -> None:
        self._resolver.close()

    async def _resolve(self, hostname: str) -> Resolution:
        cached = self._resolver.cached(hostname)
        if cached is not None:
            return cached
        future: asyncio.Future[Resolution] = asyncio.get_running_loop().create_future()

        def on_result(result: Resolution) -> None:
            if not future.done():
                future.set_result(result)

        self._resolver.resolve(hostname, on_result, self._limits.connect_seconds)
        return await future

    async def _connect(self, target: ParsedUrl, *addresses: str) -> str | None:
        """Try each address in turn. Return None after the first connection, or the last error message if all fail."""
        problem = "no address to connect to"
        for address in addresses:
            rejection = check_address(self._policy, address, target.port)
            if rejection is not None:
                return rejection.detail
            try:
                _, writer = await asyncio.open_connection(
                    address,
                    target.port,
                    ssl=self._tls if target.scheme == "https" else None,
                    server_hostname=target.host if target.scheme == "https" else None,
                )
            except ssl.SSLCertVerificationError as error:
                problem = f"certificate verification failed: {error.verify_message}"
            except ssl.SSLError as error:
                problem = f"TLS handshake failed: {error.reason or error}"
            except OSError as error:
                problem = f"cannot connect to port {target.port}: {error.strerror or error}"
            else:
                await _close_connection(writer)
                return None
        return problem


async def _close_connection(writer: asyncio.StreamWriter) -> None:
    writer.close()
    try:
        async with asyncio.timeout(CLOSE_TIMEOUT_SECONDS):
            await writer.wait_closed()
    except (OSError, TimeoutError):
        writer.transport.abort()
