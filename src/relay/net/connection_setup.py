"""Let a libcurl handle connect only to allowed addresses, and explain why it could not connect.

libcurl may connect only to addresses that Relay has resolved (pinned), and each is checked against the egress policy
again just before connecting. With a proxy, libcurl connects to the proxy and requests a tunnel to one pinned address.
"""

import os
import socket
from dataclasses import replace

import pycurl

from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.policy import EgressRejection, EgressRejectionReason, check_addresses
from relay.net import errors
from relay.net.multi import OnError
from relay.net.proxy import authority, tunnel_failure
from relay.net.route import AddressPin, ProxyRoute, UrlRoute

SUPPRESS_CONNECT_HEADERS = 265
"""The libcurl option that hides a proxy's response from the header callback. pycurl has no constant for it."""


class _AutoClosingSocket(socket.socket):
    """A socket that closes without a `ResourceWarning` after pycurl duplicates it for libcurl."""

    __slots__ = ()

    def __del__(self) -> None:
        if self.fileno() >= 0:  # There is no descriptor if creating the socket failed.
            self.close()


class ConnectionSetup:
    """The addresses that one handle may connect to, and the outcome of its current request's attempts to connect.

    `opened_connection` is true if libcurl tried to open a new connection instead of reusing one.
    `lost_pinned_addresses` is true if it tried its own DNS lookup, which happens when the pinned addresses have expired
    from its cache.
    """

    __slots__ = (
        "_curl",
        "_has_started",
        "_local_error",
        "_on_error",
        "_pin",
        "_proxy",
        "_proxy_pin",
        "_rejection",
        "_route",
        "_tunnel_address",
        "lost_pinned_addresses",
        "opened_connection",
    )

    _route: UrlRoute

    def __init__(self, curl: pycurl.Curl, proxy: ProxyRoute | None, on_error: OnError) -> None:
        self._curl, self._proxy, self._on_error = curl, proxy, on_error
        self._pin: AddressPin | None = None  # The target's resolved addresses.
        self._proxy_pin: AddressPin | None = None  # The proxy's, or None without a proxy.
        self._tunnel_address = ""  # The target address to request from the proxy.
        self.reset()
        curl.setopt(pycurl.OPENSOCKETFUNCTION, self._open_socket)
        curl.setopt(pycurl.RESOLVER_START_FUNCTION, self._on_resolve)
        curl.setopt(pycurl.PREREQFUNCTION, self._before_request)
        # Ignore any proxy variables in the environment.
        curl.setopt(pycurl.PROXY, "")
        curl.setopt(pycurl.NOPROXY, "*" if proxy is None else "")
        if proxy is not None:
            curl.setopt(pycurl.HTTPPROXYTUNNEL, 1)
            curl.setopt(SUPPRESS_CONNECT_HEADERS, 1)
            if (authorization := proxy.address.authorization) is not None:
                curl.setopt(pycurl.PROXYHEADER, [f"Proxy-Authorization: {authorization.expose()}"])

    def reset(self) -> None:
        """Clear the outcome of the previous attempts to connect."""
        self.opened_connection = self.lost_pinned_addresses = False
        self._has_started = False  # Whether libcurl has started to send the request on some connection.
        self._rejection: EgressRejection | None = None  # Why the egress policy rejected an address.
        self._local_error = ""  # Why a socket could not be created.

    def set_route(self, route: UrlRoute) -> None:
        """Set the URL and the addresses of the next request."""
        self._route = route
        pin = route.pin
        assert pin is not None, "the route must be resolved before a transfer uses it"
        if pin is not self._pin:
            self._curl.setopt(pycurl.URL, pin.url)
            self._curl.setopt(pycurl.REQUEST_TARGET, pin.path)  # libcurl would change the case of percent escapes.
            self._curl.setopt(pycurl.CONNECT_TO, pin.connect_to)
            self._pin = pin
        if self._proxy is not None:
            self._set_tunnel(self._proxy)
        self.set_addresses()

    def _set_tunnel(self, proxy: ProxyRoute) -> None:
        assert proxy.pin is not None, "the proxy must be resolved before a transfer uses it"
        self._proxy_pin, self._tunnel_address = proxy.pin, self._route.tunnel_address()
        self._curl.setopt(pycurl.PROXY, proxy.pin.url)
        self._curl.setopt(pycurl.CONNECT_TO, [f"::{authority(self._tunnel_address, self._route.target.port)}"])

    def set_addresses(self) -> None:
        """Give libcurl the IP addresses that it may connect to."""
        pin = self._proxy_pin or self._pin
        assert pin is not None, "the transfer must be prepared before it is retried"
        if pin.resolve:  # It is empty for a single address, which needs no entry in libcurl's DNS cache.
            self._curl.setopt(pycurl.RESOLVE, pin.resolve)

    def connected_after(self) -> int | None:
        """Return the microseconds until the connection was ready, including TLS, or None if it never was."""
        getinfo = self._curl.getinfo
        if self.lost_pinned_addresses or (self._proxy_pin is not None and self.lacks_tunnel()):
            return None
        if not self.opened_connection:
            pretransfer: int = getinfo(pycurl.PRETRANSFER_TIME_T)
            return pretransfer
        over_tls = self._route.target.scheme == "https"
        # When a transfer fails, libcurl fills in its other missing timings but leaves these two at zero.
        ready: int = getinfo(pycurl.APPCONNECT_TIME_T if over_tls else pycurl.CONNECT_TIME_T)
        return ready or None

    def lacks_tunnel(self) -> bool:
        """Return whether this transfer needed a new tunnel and the proxy has not opened it."""
        if self._proxy_pin is None or not self.opened_connection:
            return False
        status: int = self._curl.getinfo(pycurl.HTTP_CONNECTCODE)
        return status // 100 != 2

    def classify_error(self, code: int, system_error: int, text: str) -> tuple[ErrorClass, str] | None:
        """Return the error class and message if this machine, the egress policy or the proxy caused the failure."""
        # A hostname can have several addresses. Report an egress rejection only if no other address connected, and a
        # failure to create a socket only if no other address was tried.
        if code == pycurl.E_COULDNT_CONNECT:
            if self._rejection is not None:
                return errors.rejection_class(self._rejection.reason), self._rejection.detail
            if self._local_error and not system_error:
                return ErrorClass.LOCAL, self._local_error
        if self.lost_pinned_addresses or code == pycurl.E_COULDNT_RESOLVE_HOST:
            self._on_error("libcurl tried to resolve a hostname itself", RuntimeError(text))
            return (
                ErrorClass.LOCAL,
                "Relay's cached IP address for the hostname expired before the connection was opened",
            )
        if self.lacks_tunnel():
            return self._classify_tunnel_error(code, text)
        return None

    def _classify_tunnel_error(self, code: int, text: str) -> tuple[ErrorClass, str]:
        """Distinguish a proxy that is down, which is a local error, from a target that the proxy cannot reach."""
        status = self._curl.getinfo(pycurl.HTTP_CONNECTCODE)
        if not status and not self._curl.getinfo(pycurl.CONNECT_TIME_T):
            return ErrorClass.LOCAL, f"cannot connect to the egress proxy: {errors.clean_message(text)}"
        self._route.note_tunnel_failure(self._tunnel_address)
        if status:
            return tunnel_failure(status)
        error = ErrorClass.CONNECT_TIMEOUT if code == pycurl.E_OPERATION_TIMEDOUT else ErrorClass.CONNECT_FAILED
        return error, f"the egress proxy did not open a tunnel: {errors.clean_message(text)}"

    def describe_missing_ipv6(self, system_error: int | None) -> str | None:
        """Return a message if the error means that this machine cannot reach an IPv6-only host."""
        pin = self._proxy_pin or self._pin
        if (
            system_error not in errors.NO_ROUTE_ERRNOS
            or pin is None
            or not all(":" in address for address in pin.addresses)
        ):
            return None
        return (
            f"the host has only IPv6 addresses, and this machine cannot connect over IPv6: {os.strerror(system_error)}"
        )

    # libcurl callbacks. They must not raise.

    def _on_resolve(self) -> int:
        """Stop libcurl from doing its own DNS lookup.

        Return 1 (abort) for a hostname, or 0 (continue) for an IP address.
        """
        pin = self._proxy_pin or self._pin
        # If `pin.resolve` is empty, libcurl was given an IP address, so it needs no lookup.
        self.lost_pinned_addresses = pin is None or bool(pin.resolve)
        return int(self.lost_pinned_addresses)

    def _before_request(self, *_addresses: object) -> int:
        """Let libcurl repeat a request only on a new connection.

        It would otherwise try five idle ones, and a handler that crashes would run each time.
        """
        if self._has_started and not self.opened_connection:
            return pycurl.PREREQFUNC_ABORT
        self._has_started = True
        return pycurl.PREREQFUNC_OK

    def _open_socket(self, _purpose: int, address: pycurl.CurlSockAddr) -> socket.socket | int:
        """Create the socket for an address that libcurl is about to connect to, if the address is allowed."""
        try:
            self.opened_connection = True
            rejection = self._check_address(str(address.addr[0]), address.addr[1])
            if rejection is not None:
                self._rejection = rejection
                return pycurl.SOCKET_BAD
            return _AutoClosingSocket(address.family, address.socktype, address.protocol)
        except OSError as exception:
            self._local_error = (
                self.describe_missing_ipv6(exception.errno) or exception.strerror or "could not open a socket"
            )
        except Exception as exception:  # noqa: BLE001 - an exception cannot propagate through libcurl
            self._local_error = "could not open a socket"
            self._on_error("failed to open a socket", exception)
        return pycurl.SOCKET_BAD

    def _check_address(self, ip: str, port: int) -> EgressRejection | None:
        pin = self._proxy_pin or self._pin
        if pin is None or ip not in pin.addresses:
            return EgressRejection(
                EgressRejectionReason.UNREADABLE_ADDRESS, "the connection address differs from the validated address"
            )
        route = self._route
        if self._proxy_pin is not None:
            return check_addresses(route.policy, route.target, [self._tunnel_address])
        return check_addresses(route.policy, replace(route.target, port=port), [ip])
