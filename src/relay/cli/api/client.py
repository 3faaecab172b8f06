"""Call Relay's HTTP API, page through lists, and turn failures into readable errors.

Proxy environment variables apply to a remote Relay but never to a loopback address, where a proxy would needlessly see
the event or the API key. SSL_CERT_FILE and SSL_CERT_DIR apply to both. Redirects are not followed, so the API key goes
only to the configured address. Every call returns or raises `CommandFailed` within its timeout.
"""

from __future__ import annotations

import json
import os
import ssl
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from ipaddress import ip_address
from types import MappingProxyType
from typing import Any
from urllib.parse import urlencode, urlsplit

import httpx

from relay import __version__
from relay.cli.errors import WRONG_USAGE, CommandFailed
from relay.settings import Settings

TIMEOUT = httpx.Timeout(30.0, connect=5.0)
"""Timeout in seconds for each write and each read."""

PAGE = 100

_OTHER_NAMES = frozenset({62, 64})
_OTHER_TIMES = frozenset({9, 10})
"""OpenSSL verification codes for a hostname or IP mismatch, and for a certificate that is expired or not yet valid."""

EVERYTHING: Mapping[str, str | None] = MappingProxyType({})


_OVER_TLS = "Check its logs. If it serves TLS, start RELAY_URL with https://."
"""A TLS server closes the connection when it receives plain HTTP."""


class Unanswered(CommandFailed):
    """No response arrived. The request may or may not have taken effect."""


class NotReached(Unanswered):
    """The connection failed, so the request had no effect."""


class Refused(CommandFailed):
    """Relay returned an error status."""

    def __init__(self, text: str, status: int, problem: Mapping[str, Any] | None = None) -> None:
        super().__init__(text)
        self.status = status
        self.problem = problem

    def reworded(self, text: str) -> Refused:
        """Return a copy of this error with a different message."""
        return Refused(text, self.status, self.problem)


class Client:
    """A client for one Relay server."""

    def __init__(self, http: httpx.Client) -> None:
        self._http = http

    def call(self, method: str, path: str, *, body: object = None, key: str | None = None) -> Any:  # noqa: ANN401 - the result is arbitrary JSON
        """Send an optional JSON body and return the JSON response, or None if it is empty. Raise `CommandFailed`.

        `key` is the idempotency key: requests that share it take effect only once.
        """
        content = b"" if body is None else json.dumps(body).encode()
        headers = {} if body is None else {"content-type": "application/json"}
        if key is not None:
            headers["idempotency-key"] = key
        response = self.send(method, path, content=content, headers=headers)
        return _document(response) if response.content else None

    def send(self, method: str, path: str, *, content: bytes, headers: Mapping[str, str]) -> httpx.Response:
        """Send raw bytes and return the 2xx response. Raise `CommandFailed` otherwise."""
        try:
            response = self._http.request(method, path, content=content, headers=dict(headers))
        except (httpx.ConnectError, httpx.ConnectTimeout) as fault:
            if isinstance(cause := _innermost(fault), ssl.SSLCertVerificationError):
                raise NotReached(_distrust(self._where, cause)) from fault
            raise NotReached(f"Cannot connect to {self._where} ({_cause(fault)}). {self._remedy}") from fault
        except httpx.TimeoutException as fault:
            raise Unanswered(f"{self._where} timed out. Check its /readyz and its logs.") from fault
        except httpx.HTTPError as fault:
            remedy = _OVER_TLS if str(self._http.base_url).startswith("http:") else self._remedy
            raise Unanswered(f"{self._where} did not respond ({_cause(fault)}). {remedy}") from fault
        if response.is_success:
            return response
        problem = _problem(response)
        raise Refused(_refusal(response, problem, self._where), response.status_code, problem)

    def pages(
        self, path: str, query: Mapping[str, str | None] = EVERYTHING, *, size: int = PAGE
    ) -> Iterator[dict[str, Any]]:
        """Yield every item of a paginated list. An empty page is not necessarily the last one."""
        asked = {name: value for name, value in query.items() if value is not None}
        asked["limit"] = str(min(size, PAGE))
        while True:
            page = self.call("GET", f"{path}?{urlencode(asked)}")
            yield from page["data"]
            if not page["next_cursor"]:
                return
            asked["cursor"] = page["next_cursor"]

    @property
    def _where(self) -> str:
        return f"Relay at {str(self._http.base_url).rstrip('/')}"

    @property
    def _remedy(self) -> str:
        if is_this_machine(str(self._http.base_url)):
            return "Start it with `relay up`, or set RELAY_URL."
        return "Check that RELAY_URL is correct and the server is running."


@contextmanager
def connect(settings: Settings, timeout: httpx.Timeout | float = TIMEOUT) -> Iterator[Client]:
    """Open a client for `RELAY_URL` that authenticates with `RELAY_API_KEY`. Raise `CommandFailed`."""
    headers = {"user-agent": f"relay-cli/{__version__}", "accept": "application/json"}
    if settings.api_key is not None:
        key = settings.api_key.expose()
        if not (key.isascii() and key.isprintable()):
            raise CommandFailed("RELAY_API_KEY contains invalid characters. Copy the key again.", WRONG_USAGE)
        headers["authorization"] = f"Bearer {key}"
    with httpx.Client(
        base_url=settings.url,
        headers=headers,
        timeout=timeout,
        trust_env=not is_this_machine(settings.url),
        verify=trusted(settings.url),
        follow_redirects=False,
    ) as http:
        yield Client(http)


def is_this_machine(url: str) -> bool:
    """Return whether the URL points to this machine, without a DNS lookup."""
    host = urlsplit(url).hostname or ""
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost" or host.endswith(".localhost")


def trusted(url: str) -> ssl.SSLContext | bool:
    """Return httpx's `verify` argument: the certificate authorities named in the environment, or the default ones.

    Raise `CommandFailed` if they cannot be read.
    """
    file, folder = os.environ.get("SSL_CERT_FILE"), os.environ.get("SSL_CERT_DIR")
    if not (file or folder) or urlsplit(url).scheme != "https":
        return True
    try:
        return ssl.create_default_context(cafile=file or None, capath=folder or None)
    except OSError as fault:
        where = "SSL_CERT_FILE" if file else "SSL_CERT_DIR"
        why = fault.strerror or type(fault).__name__
        raise CommandFailed(f"Cannot read {where} ({why}). Set it to a PEM certificate file.", WRONG_USAGE) from fault


def _distrust(where: str, fault: ssl.SSLCertVerificationError) -> str:
    if fault.verify_code in _OTHER_NAMES:
        remedy = "Set RELAY_URL to a hostname that the certificate covers."
    elif fault.verify_code in _OTHER_TIMES:
        remedy = "Renew the certificate, or correct this machine's clock."
    else:
        remedy = "Set SSL_CERT_FILE to a PEM file that contains its certificate authority."
    return f"{where} presented an untrusted certificate ({fault.verify_message.rstrip('.')}). {remedy}"


def _cause(fault: httpx.HTTPError) -> str:
    """Describe the root cause. The outer exceptions only repeat that the connection failed."""
    cause = _innermost(fault)
    words = (cause.strerror if isinstance(cause, OSError) else None) or str(cause) or type(cause).__name__
    return " ".join(words.split())


def _innermost(fault: BaseException) -> BaseException:
    while fault.__cause__ is not None or fault.__context__ is not None:
        fault = fault.__cause__ or fault.__context__ or fault
    return fault


def _document(response: httpx.Response) -> Any:  # noqa: ANN401 - the result is arbitrary JSON
    try:
        return response.json()
    except ValueError as fault:
        kind = response.headers.get("content-type", "no content type")
        raise CommandFailed(
            f"{response.request.url} returned {response.status_code} with {kind} instead of JSON. Check that "
            "RELAY_URL points to Relay."
        ) from fault


def _refusal(response: httpx.Response, problem: dict[str, Any] | None, where: str) -> str:
    """Build a message from the response's problem document."""
    if problem is None:
        return (
            f"{where} returned {response.status_code} {response.reason_phrase}. Check that RELAY_URL points to Relay."
        )
    reason = problem.get("reason")
    code = f"{problem['code']}: {reason}" if isinstance(reason, str) else problem["code"]
    text = f"{problem.get('detail') or problem.get('title')} ({code})"
    errors = problem.get("errors")
    if isinstance(errors, list) and len(errors) > 1:
        further = errors[1:] if str(errors[0].get("detail")) in text else errors
        text += ": " + "; ".join(map(_named, further))
    if response.status_code == 401:
        text += ". Set RELAY_API_KEY to a valid key."
    if problem.get("scope") == "operator":
        text += (
            ". With database access, you can create an operator key: `relay keys create ops --local --scope operator`"
        )
    return text


def _named(error: Mapping[str, Any]) -> str:
    """Prefix the error with its JSON Pointer, unless it concerns the whole body."""
    where = error.get("pointer")
    return f"{where}: {error.get('detail')}" if where else str(error.get("detail"))


def _problem(response: httpx.Response) -> dict[str, Any] | None:
    try:
        found = response.json()
    except ValueError:
        return None
    return found if isinstance(found, dict) and "code" in found else None
