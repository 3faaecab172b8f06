"""Open TCP and TLS connections for brokers and for the doctor, under the same rules as the HTTP sender.

The hostname is resolved once, every address is checked against the egress policy, and only those addresses are dialed
or requested from the proxy. The certificate is verified against the hostname.
"""

import asyncio
import errno
import os
import re
import socket
import ssl
import struct
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace

from relay.domain.delivery import results
from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.addresses import parse_ip_address
from relay.domain.egress.policy import EgressPolicy, EgressRejection, ParsedUrl, check_server, check_url
from relay.domain.endpoints.config import TlsOptions
from relay.net import ca_bundle, errors
from relay.net.limits import SendLimits
from relay.net.multi import OnError
from relay.net.proxy import ProxyAddress, authority, tunnel_failure
from relay.net.resolver import Resolution, Resolver
from relay.portability.files import memory_file
from relay.transports.connector import SendFailed

MAX_PROXY_RESPONSE_BYTES = 8192

_STATUS_LINE = re.compile(rb"HTTP/1\.[01] (\d{3})")


@dataclass(frozen=True, slots=True)
class Target:
    """A server to connect to. `tls` is None for an unencrypted connection.

    `standard_ports` are the protocol's own ports, which are always allowed. `public_only` turns off the operator's
    allowances for private networks. `uses_allowed_hosts` says whether RELAY_EGRESS_ALLOW_HOSTS applies.
    """

    host: str
    port: int
    tls: TlsOptions | None
    standard_ports: Collection[int] = ()
    public_only: bool = False
    uses_allowed_hosts: bool = False


class Dialer:
    """Opens connections. It holds no resources until its first use."""

    def __init__(
        self, *, policy: EgressPolicy, limits: SendLimits, clock: Callable[[], float], on_error: OnError
    ) -> None:
        self.policy = policy
        self._limits = limits
        self._clock = clock
        self._on_error = on_error
        self._resolver: Resolver | None = None
        self._default_context: ssl.SSLContext | None = None

    def close(self) -> None:
        if self._resolver is not None:
            self._resolver.close()
            self._resolver = None

    async def connect[AnyProtocol: asyncio.Protocol](
        self, protocol: Callable[[], AnyProtocol], target: Target
    ) -> tuple[asyncio.Transport, AnyProtocol]:
        """Connect within the connect timeout, or raise `SendFailed`."""
        connected = None
        try:
            context = None if target.tls is None else await self._context(target.tls)
            async with asyncio.timeout(self._limits.connect_seconds):
                addresses = await self._allowed_addresses(target)
                connected = await self._open_first(addresses, target.port, self._limits.proxy)
                return await asyncio.get_running_loop().create_connection(
                    protocol, sock=connected, ssl=context, server_hostname=target.host if context else None
                )
        except (OSError, SendFailed) as error:
            result = (error if isinstance(error, SendFailed) else _translate(error)).result
            detail = _failure_prefix(target) + result.detail
            if isinstance(error, TimeoutError):
                detail += f" after {self._limits.connect_seconds:g} s"
            if target.tls and connected and result.error_class is not ErrorClass.TLS_CERTIFICATE:
                # A port without TLS may respond with other data, disconnect or stay silent.
                detail += "; check that the port uses TLS"
            if result.error_class is ErrorClass.CONNECT_TIMEOUT:
                detail += f"; {errors.CONNECT_TIMEOUT_HINT}"
            raise SendFailed(result._replace(detail=detail)) from error

    async def check(
        self, url: str, tls: TlsOptions | None = None, *, public_only: bool = False, for_customer: bool = False
    ) -> str | None:
        """Connect to an HTTP URL's server and send nothing. Return why that failed, or None if it is reachable."""
        server = check_url(replace(self.policy, public_only=public_only, for_customer=for_customer), url)
        if isinstance(server, EgressRejection):
            return server.detail
        tls = (tls or TlsOptions()) if server.scheme == "https" else None
        target = Target(server.host, server.port, tls, (server.port,), public_only, uses_allowed_hosts=not for_customer)
        try:
            transport, _ = await self.connect(asyncio.Protocol, target)
        except SendFailed as error:
            return error.result.detail.removeprefix(_failure_prefix(target))
        transport.abort()
        return None

    async def _allowed_addresses(self, target: Target) -> Sequence[str]:
        addresses = await self.resolve(self._require_allowed(target).host)
        self._require_allowed(target, addresses)
        return addresses

    def _require_allowed(self, target: Target, addresses: Sequence[str] | None = None) -> ParsedUrl:
        policy = replace(self.policy, public_only=target.public_only, for_customer=not target.uses_allowed_hosts)
        server = check_server(
            policy,
            authority(target.host, target.port),
            tls=target.tls is not None,
            standard_ports=target.standard_ports,
            addresses=addresses,
        )
        if isinstance(server, EgressRejection):
            raise _failure(errors.rejection_class(server.reason), server.detail)
        return server

    async def resolve(self, host: str) -> Sequence[str]:
        """Return a host's unchecked addresses, IPv4 first."""
        if parse_ip_address(host) is not None:
            return [host]
        if self._resolver is None:
            self._resolver = Resolver(
                asyncio.get_running_loop(),
                limits=self._limits.resolver,
                clock=self._clock,
                on_error=self._on_error,
            )
        resolution = self._resolver.cached(host)
        if resolution is None:
            resolved: asyncio.Queue[Resolution] = asyncio.Queue()
            self._resolver.resolve(host, resolved.put_nowait, self._limits.connect_seconds)
            resolution = await resolved.get()
        if not resolution.addresses:
            raise _failure(resolution.error or ErrorClass.DNS_FAILED, resolution.detail)
        return sorted(resolution.addresses, key=lambda address: ":" in address)

    async def _open_first(self, addresses: Sequence[str], port: int, proxy: ProxyAddress | None) -> socket.socket:
        """Try each address for an equal share of the timeout. If all fail, raise the first one's error."""
        failures = []
        for address in addresses:
            try:
                async with asyncio.timeout(self._limits.connect_seconds / len(addresses)):
                    return await (_open(address, port) if proxy is None else self._tunnel(proxy, address, port))
            except OSError as error:
                failures.append(_translate(error))
            except SendFailed as error:
                failures.append(error)
        raise failures[0]

    async def _tunnel(self, proxy: ProxyAddress, address: str, port: int) -> socket.socket:
        try:
            connected = await self._open_first(await self.resolve(proxy.host), proxy.port, None)
        except SendFailed as error:
            raise _failure(ErrorClass.LOCAL, f"the egress proxy is unreachable: {error}") from error
        try:
            await _request_tunnel(connected, proxy, authority(address, port))
        except BaseException:
            connected.close()
            raise
        return connected

    async def _context(self, tls: TlsOptions) -> ssl.SSLContext:
        # Parsing the CA bundle takes tens of milliseconds. So build a custom context in a thread, and the default
        # context only once.
        if tls != TlsOptions():
            return await asyncio.to_thread(_build_context, tls, self._limits)
        if self._default_context is None:
            self._default_context = _build_context(tls, self._limits)
        return self._default_context


async def _open(address: str, port: int) -> socket.socket:
    opened = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    try:
        opened.setblocking(False)
        opened.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # Discard unsent data on close. Otherwise, a timed-out message could still be sent, and arrive after later ones.
        opened.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        await asyncio.get_running_loop().sock_connect(opened, (address, port))
    except BaseException:
        opened.close()
        raise
    return opened


async def _request_tunnel(connected: socket.socket, proxy: ProxyAddress, server: str) -> None:
    loop = asyncio.get_running_loop()
    credentials = f"Proxy-Authorization: {proxy.authorization.expose()}\r\n" if proxy.authorization else ""
    await loop.sock_sendall(connected, f"CONNECT {server} HTTP/1.1\r\nHost: {server}\r\n{credentials}\r\n".encode())
    response = b""
    while not response.endswith(b"\r\n\r\n"):
        byte = await loop.sock_recv(connected, 1)  # Any bytes after the headers belong to the server.
        if not byte or len(response) >= MAX_PROXY_RESPONSE_BYTES:
            raise _failure(ErrorClass.CONNECT_FAILED, "the egress proxy's response is incomplete or too long")
        response += byte
    status = _STATUS_LINE.match(response)
    if status is None:
        raise _failure(ErrorClass.CONNECT_FAILED, "the egress proxy's response is not HTTP")
    if not status[1].startswith(b"2"):
        raise _failure(*tunnel_failure(int(status[1])))


def _build_context(tls: TlsOptions, limits: SendLimits) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # libcurl also accepts an intermediate as the CA.
    if tls.ca is None:
        context.load_verify_locations(ca_bundle.find(limits.ca_file), cadata=limits.private_cas or None)
    else:
        with memory_file(tls.ca.encode()) as path:
            context.load_verify_locations(path)
    if tls.client_certificate is not None and tls.client_key is not None:
        with memory_file(f"{tls.client_certificate}\n{tls.client_key.expose()}".encode()) as path:
            context.load_cert_chain(path, password="")  # Without a password, OpenSSL could prompt for one.
    return context


def _translate(error: OSError) -> SendFailed:
    if isinstance(error, ssl.SSLCertVerificationError):
        return _failure(ErrorClass.TLS_CERTIFICATE, error.verify_message)
    if isinstance(error, ssl.SSLError):
        return _failure(ErrorClass.TLS_FAILED, f"the TLS handshake failed ({error.reason})")
    if isinstance(error, TimeoutError):
        return _failure(ErrorClass.CONNECT_TIMEOUT, "the connection timed out")
    # The exception's own text may contain the resolved address, which tenants must not see.
    code = error.errno or errno.ECONNRESET
    error_class = None if code in errors.NO_ROUTE_ERRNOS else errors.CONNECT_CLASSES.get(code)
    return _failure(error_class or ErrorClass.CONNECT_FAILED, os.strerror(code))


def _failure_prefix(target: Target) -> str:
    return f"cannot connect to {authority(target.host, target.port)}: "


def _failure(error: ErrorClass, detail: str) -> SendFailed:
    return SendFailed(results.failed(error, detail))
