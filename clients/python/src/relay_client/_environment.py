"""Apply the proxy and certificate variables to the connections to one Relay.

httpx alone would parse every proxy variable, and fail on one that concerns only other hosts. This module chooses one
proxy by the standard library's rules.
"""

import os
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass

# Import the classes themselves, because an application's tests may later replace them with mocks.
from httpx import (
    URL,
    AsyncHTTPTransport,
    ConnectTimeout,
    HTTPTransport,
    InvalidURL,
    NetworkError,
    Proxy,
    ProxyError,
    RemoteProtocolError,
    Request,
    Response,
    codes,
    create_ssl_context,
)

_LOGIN_REQUIRED = "407 Proxy Authentication Required"
"""httpx raises this error itself only for an `https:` URL."""


class ProxySetting(NamedTuple):
    """A proxy's URL, which may contain a password, and the name of the variable that holds it."""

    url: str
    variable: str


def tls_context() -> ssl.SSLContext:
    """Trust the certificate authorities in SSL_CERT_FILE or SSL_CERT_DIR, or else certifi's."""
    context = create_ssl_context()
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # That profile rejects many private certificate authorities.
    return context


def find_proxy(url: str) -> ProxySetting | None:
    """Return the proxy that the environment selects for the URL, or None."""
    proxies = getproxies()
    scheme = url.partition(":")[0].lower()
    if scheme not in proxies:
        scheme = "all"
    if scheme not in proxies:
        return None
    # NO_PROXY can list a host with its port, or an IPv6 address without brackets.
    if proxy_bypass(URL(url).netloc.decode()) or proxy_bypass(URL(url).host):
        return None
    value, name = proxies[scheme], f"{scheme}_proxy"
    variables = (each for each in (name, name.upper()) if os.environ.get(each) == value)
    return ProxySetting(value if "://" in value else f"http://{value}", next(variables, "the system's proxy settings"))


class ProxyTransport(HTTPTransport):
    """Connects through a proxy, and names its variable in errors. Raises `ValueError` if its URL is unusable."""

    def __init__(self, proxy: ProxySetting, tls: ssl.SSLContext) -> None:
        self._variable = proxy.variable
        with _setup_errors(proxy.variable):
            super().__init__(verify=tls, proxy=_for_httpx(proxy.url))

    def handle_request(self, request: Request) -> Response:
        with _connection_errors(self._variable):
            response = super().handle_request(request)
            if response.status_code == codes.PROXY_AUTHENTICATION_REQUIRED:
                response.close()
                raise ProxyError(_LOGIN_REQUIRED)
            return response


class AsyncProxyTransport(AsyncHTTPTransport):
    """The asynchronous form of `ProxyTransport`."""

    def __init__(self, proxy: ProxySetting, tls: ssl.SSLContext) -> None:
        self._variable = proxy.variable
        with _setup_errors(proxy.variable):
            super().__init__(verify=tls, proxy=_for_httpx(proxy.url))

    async def handle_async_request(self, request: Request) -> Response:
        with _connection_errors(self._variable):
            response = await super().handle_async_request(request)
            if response.status_code == codes.PROXY_AUTHENTICATION_REQUIRED:
                await response.aclose()
                raise ProxyError(_LOGIN_REQUIRED)
            return response


def _for_httpx(url: str) -> Proxy:
    parts = urlsplit(url)
    if not parts.hostname or parts.port == 0:  # Reading `port` also checks its range, which httpx does not.
        raise ValueError
    if parts.scheme != "https":
        return Proxy(url)
    context = create_ssl_context(trust_env=False)
    context.load_default_certs()  # The proxy's own certificate can come from certifi's authorities or the system's.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return Proxy(url, ssl_context=context)


@contextmanager
def _setup_errors(variable: str) -> Iterator[None]:
    try:
        yield
    except (InvalidURL, ValueError, ImportError) as error:
        # httpx's message can quote the proxy's password.
        problem = "SOCKS needs the socksio package" if isinstance(error, ImportError) else "its URL is not supported"
        raise ValueError(
            f"Cannot use the proxy in {variable}: {problem}. Set it to a URL such as http://proxy:3128, or list "
            "Relay's host in NO_PROXY."
        ) from None


@contextmanager
def _connection_errors(variable: str) -> Iterator[None]:
    try:
        yield
    except (NetworkError, RemoteProtocolError, ConnectTimeout, ProxyError) as error:
        cause = str(error).rstrip(".") or "No response"
        raise type(error)(f"{cause}, through the proxy in {variable}") from error
