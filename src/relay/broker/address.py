"""Parse the broker URL.

The formats are those of redis-py, plus two for Sentinel:

    redis://[user[:password]@]host[:6379][/db]
    rediss://…                                          with TLS; CA and certificate files are query options
    redis+sentinel://[user[:password]@]host[:26379][,host[:port]…]/service[/db]
    rediss+sentinel://…                                 with TLS, also to the Sentinels

The user and password belong to the server and must be percent-encoded. Sentinel credentials are query options. Unknown
options are rejected so that typos are not silently ignored. Neither `display_url` nor an error message contains a
credential, even if the password was not encoded.
"""

from __future__ import annotations

import re
import ssl
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, unquote, urlsplit

from relay.broker.interface import LONGEST_WAIT_SECONDS
from relay.domain.url_authority import authority_of

STREAM = "relay.deliveries"
"""The default stream key. Installations that share a server must each set their own."""

SERVER_PORT, SENTINEL_PORT = 6379, 26379
_SCHEMES = {
    "redis": (False, False),
    "rediss": (True, False),
    "redis+sentinel": (False, True),
    "rediss+sentinel": (True, True),
}


class AddressRefused(ValueError):
    """The broker URL is invalid. The message contains no credentials."""


@dataclass(frozen=True, slots=True)
class Address:
    """A parsed broker URL. If `service` is set, it names the primary and `hosts` lists the Sentinels.

    `socket_timeout` is None for the default, and otherwise greater than `MAX_WAIT_SECONDS`.
    """

    shown: str
    hosts: tuple[tuple[str, int], ...]
    database: int = 0
    service: str | None = None
    username: str | None = field(default=None, repr=False)
    password: str | None = field(default=None, repr=False)
    sentinel_username: str | None = field(default=None, repr=False)
    sentinel_password: str | None = field(default=None, repr=False)
    tls: Mapping[str, str | bool] | None = field(default=None, repr=False)
    socket_timeout: float | None = None
    stream: str = STREAM


def read_address(url: str) -> Address:
    """Parse a broker URL, or raise `InvalidBrokerUrl`."""
    authority = authority_of(url)
    scheme = "" if authority is None else authority.scheme.lower()
    if authority is None or scheme not in _SCHEMES:
        raise AddressRefused(f"the broker URL must start with one of {', '.join(f'{each}://' for each in _SCHEMES)}")
    encrypted, watched = _SCHEMES[scheme]
    if "@" in authority.behind:
        raise AddressRefused(_CUT)
    parts = urlsplit(f"{scheme}://host{authority.behind}")
    username, colon, password = (authority.credential or "").partition(":")
    hosts = _hosts(authority.each, SENTINEL_PORT if watched else SERVER_PORT)
    service, database = _path(parts.path, watched=watched)
    options = _options(parts.query)
    if len(hosts) > 1 and not watched:
        raise AddressRefused("the broker URL can list several hosts only for Sentinel (redis+sentinel://)")
    tls = {name: options.pop(name) for name in _TLS if name in options}
    if tls and not encrypted:
        raise AddressRefused(f"{min(tls)} in the broker URL requires TLS: use rediss:// or rediss+sentinel://")
    _look_into(tls)
    if not watched and not options.keys().isdisjoint(_OF_SENTINELS):
        raise AddressRefused("sentinel_username and sentinel_password require a Sentinel URL (redis+sentinel://)")
    return Address(
        shown=f"{scheme}://{authority.places}{parts.path}",
        hosts=hosts,
        database=database,
        service=service,
        username=unquote(username) or None,
        password=unquote(password) if colon else None,
        tls=tls if encrypted else None,
        **options,
    )


_CUT = (
    "the broker URL has an @ after its hosts: percent-encode special characters in the user and password (/ "
    "as %2F, ? as %3F, # as %23), and write an @ in an option as %40"
)
"""This does not quote the URL, because the text may be part of a password."""


def _hosts(places: Sequence[str], port: int) -> tuple[tuple[str, int], ...]:
    found = []
    for place in places:
        try:
            host, own = urlsplit(f"//{place}").hostname, urlsplit(f"//{place}").port
        except ValueError:
            raise AddressRefused(f"{place!r} in the broker URL is not a valid host and port") from None
        if not host:
            raise AddressRefused("the broker URL has no host")
        if own == 0:
            raise AddressRefused(f"{place!r} in the broker URL has the invalid port 0")
        found.append((unquote(host), port if own is None else own))
    return tuple(found)


def _path(path: str, *, watched: bool) -> tuple[str | None, int]:
    names = [unquote(name) for name in path.strip("/").split("/") if name]
    service = None
    if watched:
        if not names:
            raise AddressRefused(
                "a Sentinel URL must end with the primary's name: redis+sentinel://host:26379/mymaster"
            )
        service = names.pop(0)
    if len(names) > 1 or not all(name.isascii() and name.isdecimal() for name in names):
        raise AddressRefused(f"{path!r} in the broker URL is not a database number")
    return service, int(names[0]) if names else 0


def _file(text: str) -> str:
    if not Path(text).exists():
        raise AddressRefused(f"the path {text!r} in the broker URL does not exist")
    return text


def _look_into(tls: Mapping[str, str | bool]) -> None:
    """Load the TLS files now. An error at connect time would be blamed on the server."""
    context = ssl.create_default_context()
    authorities, certificate, key = (tls.get(name) for name in ("ssl_ca_certs", "ssl_certfile", "ssl_keyfile"))
    try:
        if authorities:
            context.load_verify_locations(cafile=str(authorities))
    except OSError:
        raise AddressRefused(f"ssl_ca_certs in the broker URL: {authorities!r} contains no certificate") from None
    try:
        if certificate:
            context.load_cert_chain(str(certificate), str(key) if key else None, password="")
    except OSError:
        raise AddressRefused(
            f"ssl_certfile in the broker URL: {certificate!r} must be a certificate whose unencrypted key is "
            f"in {key or certificate!r}"
        ) from None


def _yes_or_no(text: str) -> bool:
    if text.lower() not in {"true", "false"}:
        raise ValueError
    return text.lower() == "true"


def _requirement(text: str) -> str:
    if text not in {"required", "none"}:
        raise ValueError
    return text


def _seconds(text: str) -> float:
    seconds = float(text)
    if not LONGEST_WAIT_SECONDS < seconds < 3600:
        raise AddressRefused(
            f"socket_timeout={text} in the broker URL must be longer than an idle read, which blocks for "
            f"{LONGEST_WAIT_SECONDS:g} s; omit it to use the default"
        )
    return seconds


def _words(text: str) -> str:
    if not text:
        raise ValueError
    return text


_TLS: dict[str, Callable[[str], str | bool]] = {
    "ssl_ca_certs": _file,
    "ssl_ca_path": _file,
    "ssl_certfile": _file,
    "ssl_keyfile": _file,
    "ssl_check_hostname": _yes_or_no,
    "ssl_cert_reqs": _requirement,
}
_OF_SENTINELS = {"sentinel_username", "sentinel_password"}
_OPTIONS: dict[str, Callable[[str], str | bool | float]] = {
    **_TLS,
    **dict.fromkeys(_OF_SENTINELS, _words),
    "socket_timeout": _seconds,
    "stream": _words,
}


_NAME = re.compile("[a-z_]{1,30}")
"""Only option names like this are quoted in errors. Anything else may be part of a password."""


def _options(query: str) -> dict[str, Any]:
    read = {}
    for name, text in parse_qsl(query, keep_blank_values=True):
        if name not in _OPTIONS:
            named = repr(name) if _NAME.fullmatch(name) else "a query parameter"
            raise AddressRefused(f"{named} is not a broker URL option; allowed: {', '.join(sorted(_OPTIONS))}")
        try:
            read[name] = _OPTIONS[name](text)
        except AddressRefused:
            raise
        except ValueError:
            raise AddressRefused(f"the broker URL has an invalid value for {name}") from None
    return read
