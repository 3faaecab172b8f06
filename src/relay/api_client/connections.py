"""Create the transport for a command's calls to one server, from the proxy and certificate variables.

httpx alone would parse every proxy variable, and fail on one that concerns only other hosts. A client that is given a
transport reads none of them.
"""

import os
import ssl
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from ipaddress import ip_address
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

import httpx

from relay.command_errors import WRONG_USAGE, CommandFailed
from relay.domain.exception_chains import causes
from relay.portability.tls import client_context
from relay.settings.files import normalized_pem

if TYPE_CHECKING:
    from relay.portability.proxies import Proxy

_LOGIN_REQUIRED = "407 Proxy Authentication Required"
"""httpx raises this error itself only for an `https:` URL."""


class ProxyFailed(httpx.NetworkError):
    """A call through a proxy got no response. The message names the proxy's variable."""


class ProxyConnectFailed(ProxyFailed, httpx.ConnectError):
    """The request was not sent to the server."""


class Transport(httpx.HTTPTransport):
    """Connects to the server of `url`. Raises `CommandFailed` if its proxy's URL is unusable."""

    def __init__(self, url: str, verify: ssl.SSLContext | bool) -> None:
        self._proxy = _proxy_for(url)
        with _setup_errors(self._proxy):
            super().__init__(verify=verify, trust_env=False, proxy=_for_httpx(self._proxy))

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        with _connection_errors(self._proxy):
            response = super().handle_request(request)
            if self._proxy and response.status_code == httpx.codes.PROXY_AUTHENTICATION_REQUIRED:
                response.close()
                raise httpx.ProxyError(_LOGIN_REQUIRED)
            return response


class AsyncTransport(httpx.AsyncHTTPTransport):
    """The asynchronous form of `Transport`."""

    def __init__(self, url: str, verify: ssl.SSLContext | bool) -> None:
        self._proxy = _proxy_for(url)
        with _setup_errors(self._proxy):
            super().__init__(verify=verify, trust_env=False, proxy=_for_httpx(self._proxy))

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        with _connection_errors(self._proxy):
            response = await super().handle_async_request(request)
            if self._proxy and response.status_code == httpx.codes.PROXY_AUTHENTICATION_REQUIRED:
                await response.aclose()
                raise httpx.ProxyError(_LOGIN_REQUIRED)
            return response


def _proxy_for(url: str) -> Proxy | None:
    """Ignore proxy variables for a loopback address, where a proxy would needlessly see the event or API key."""
    if is_loopback_url(url):
        return None
    from relay.portability.proxies import find_proxy  # noqa: PLC0415 - a local call does not need it

    return find_proxy(url)


def _for_httpx(proxy: Proxy | None) -> httpx.Proxy | None:
    if proxy is None:
        return None
    parts = urlsplit(proxy.url)
    if not parts.hostname or parts.port == 0:  # Reading `port` also checks its range, which httpx does not.
        raise ValueError
    if parts.scheme != "https":
        return httpx.Proxy(proxy.url)
    context = client_context()  # The proxy's own certificate can come from the system's authorities or from certifi's.
    context.load_verify_locations(_certifi_bundle())
    return httpx.Proxy(proxy.url, ssl_context=context)


@contextmanager
def _setup_errors(proxy: Proxy | None) -> Iterator[None]:
    try:
        yield
    except (httpx.InvalidURL, ValueError, ImportError) as error:
        if proxy is None:
            raise
        # httpx's message can quote the proxy's password.
        problem = "SOCKS needs the socksio package" if isinstance(error, ImportError) else "its URL is not supported"
        raise CommandFailed(
            f"Cannot use the proxy in {proxy.variable}: {problem}. Set it to a URL such as http://proxy:3128, or list "
            "the server in NO_PROXY.",
            WRONG_USAGE,
        ) from None


@contextmanager
def _connection_errors(proxy: Proxy | None) -> Iterator[None]:
    try:
        yield
    except (httpx.NetworkError, httpx.RemoteProtocolError, httpx.ConnectTimeout, httpx.ProxyError) as error:
        if proxy is None:
            raise
        is_unsent = isinstance(error, httpx.ConnectError | httpx.ConnectTimeout | httpx.ProxyError)
        kind = ProxyConnectFailed if is_unsent else ProxyFailed
        raise kind(f"{describe_cause(error).rstrip('.')}, through the proxy in {proxy.variable}") from error


def describe_cause(error: httpx.HTTPError) -> str:
    """Return why a connection failed. Unless a proxy was involved, that is the innermost exception's message."""
    cause = error if isinstance(error, ProxyFailed) else causes(error)[-1]
    message = (cause.strerror if isinstance(cause, OSError) else None) or str(cause) or type(cause).__name__
    return " ".join(message.split())


def is_loopback_url(url: str) -> bool:
    """Return whether the URL points to this machine, without a DNS lookup."""
    host = urlsplit(url).hostname or ""
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost" or host.endswith(".localhost")


def tls_verification(url: str, *, preferred: str = "SSL_CERT_FILE") -> ssl.SSLContext:
    """Return a context that trusts the certificate authorities named in the environment, or else certifi's.

    A file in the variable `preferred` replaces the one in `SSL_CERT_FILE`. Raise `CommandFailed` if it cannot be read.
    """
    if urlsplit(url).scheme != "https":
        return ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # Trust nothing. Loading the default bundle takes 40 ms.
    file_variable = preferred if os.environ.get(preferred) else "SSL_CERT_FILE"
    file, directory = os.environ.get(file_variable), os.environ.get("SSL_CERT_DIR")
    if not (file or directory):
        return client_context(cafile=_certifi_bundle())
    try:
        with normalized_pem(Path(file)) if file else nullcontext() as bundle:
            return client_context(cafile=bundle, capath=directory or None)
    except OSError as error:
        variable = file_variable if file else "SSL_CERT_DIR"
        reason = error.strerror or str(error)
        raise CommandFailed(
            f"Cannot read {variable} ({reason}). Set it to a PEM certificate file.", WRONG_USAGE
        ) from error


def _certifi_bundle() -> str:
    import certifi  # noqa: PLC0415 - calls without TLS start faster without it

    return certifi.where()
