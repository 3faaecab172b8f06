"""Split a connection string into parameters, and translate other drivers' spellings into libpq's."""

import re
from collections.abc import Mapping
from ipaddress import IPv6Address
from urllib.parse import parse_qsl, unquote

from relay.domain.url_authority import UrlAuthority, parse_authority

# For example, `postgres`, `postgresql` or `postgresql+asyncpg`.
_SCHEME = re.compile(r"postgres(?:ql)?(?:\+\w+)?", re.IGNORECASE)
# `name='quoted value'` or `name=value`. The groups are the name, the quoted value and the unquoted value.
_PAIR = re.compile(r"\s*(\w+)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|(?!['\s])((?:[^\s\\]|\\.)*))\s*", re.DOTALL | re.ASCII)
# `db.example.com` or `[::1]`, with an optional `:5432`.
_HOST = re.compile(r"(?:\[(?P<ipv6>[^\]]+)\]|(?P<name>[A-Za-z0-9_.-]*))(?::(?P<port>[^:]*))?")
# The path of PostgreSQL's Unix socket, such as `/run/postgresql/.s.PGSQL.5432`.
_SOCKET_FILE = re.compile(r"(?P<directory>/.*)/\.s\.PGSQL\.(?P<port>[0-9]+)")
# Surrogates stand for bytes of the environment that are not UTF-8.
_NOT_TEXT = re.compile(r"[\x00\ud800-\udfff]")
_NOT_IN_URL = re.compile(r"[\s\x00-\x1f\x7f\\#]")

_ALIASES = {"database": "dbname", "unix_sock": "host"}
# The `sslmode` for each value of the on/off parameters `ssl` and `requiressl`.
_SSL_SWITCH = {"true": "require", "1": "require", "false": "disable", "0": "disable"}
SSL_MODES = ("disable", "allow", "prefer", "require", "verify-ca", "verify-full")
"""The values of `sslmode`, from weakest to strongest."""

MALFORMED = (
    "must be a postgresql:// URL with valid hosts and ports, and special characters in its password percent-encoded "
    "(@ as %40, / as %2F), or libpq's keyword=value pairs; its value is not shown here"
)


class InvalidConninfo(ValueError):
    """A connection string cannot be used. The message follows the setting's name and contains no secret."""


def is_url(text: str) -> bool:
    return _PAIR.match(text) is None


def split(text: str) -> dict[str, str]:
    """Return the string's nonempty parameters. `host` and `port` are comma-separated lists, as in libpq."""
    authority = parse_authority(text)
    try:
        pairs = _url_pairs(text, authority) if authority is not None and is_url(text) else _keyword_pairs(text)
        parameters = {_ALIASES.get(name, name): value for name, value in pairs if value}
        _move_ports(parameters)
    except ValueError:
        raise InvalidConninfo(MALFORMED) from None  # The original error can quote the password.
    if any(_NOT_TEXT.search(name + value) for name, value in parameters.items()):
        raise InvalidConninfo(MALFORMED)
    _translate_ssl_switches(parameters)
    return parameters


def _translate_ssl_switches(parameters: dict[str, str]) -> None:
    """Replace the parameters `ssl` and `requiressl` with `sslmode`, in place. Raise `InvalidConninfo`."""
    for switch in ("ssl", "requiressl"):
        if switch in parameters:
            value = parameters.pop(switch).lower()
            modes = [_SSL_SWITCH.get(value, value), parameters.get("sslmode", "disable")]
            if not set(modes).issubset(SSL_MODES):
                raise InvalidConninfo(f"has an invalid {switch} or sslmode: use sslmode={'|'.join(SSL_MODES)}")
            if (switch, value) != ("requiressl", "0"):  # `requiressl=0` leaves `sslmode` as it is.
                parameters["sslmode"] = max(modes, key=SSL_MODES.index)  # The stronger mode wins.


def join(parameters: Mapping[str, str]) -> str:
    """Return the parameters in libpq's keyword/value form."""
    return " ".join(f"{name}={_quote(value)}" for name, value in parameters.items())


def _quote(value: str) -> str:
    escaped = re.sub(r"['\\]", r"\\\g<0>", value)
    return f"'{escaped}'" if re.search(r"[\s'\\]", value) else value


def _url_pairs(text: str, url: UrlAuthority) -> list[tuple[str, str]]:
    path, _, query = url.remainder.partition("?")
    credential = url.credential or ""
    # An @ anywhere else usually means that the password is not percent-encoded.
    has_stray_at = "@" in credential or "@" in (path or query)
    if not _SCHEME.fullmatch(url.scheme) or _NOT_IN_URL.search(text) or has_stray_at:
        raise ValueError
    user, _, password = credential.partition(":")
    raw = {"user": user, "password": password, "host": url.hosts, "dbname": path[1:]}
    parts = {name: unquote(value, errors="strict") for name, value in raw.items()}
    _move_ports(parts)  # Do this first, so that the query can override the hosts and the ports separately.
    return [*parts.items(), *parse_qsl(query, strict_parsing=bool(query), errors="strict")]


def _keyword_pairs(text: str) -> list[tuple[str, str]]:
    pairs: list[tuple[str, str]] = []
    at = 0
    while at < len(text) or not pairs:  # An empty text must fail to match too.
        pair = _PAIR.match(text, at)
        if pair is None:
            raise ValueError
        name, quoted, unquoted = pair.groups()
        value = re.sub(r"(?s)\\(.)", r"\1", quoted or unquoted or "")  # Remove backslash escapes.
        pairs.append((name, value))
        at = pair.end()
    return pairs


def _move_ports(parameters: dict[str, str]) -> None:
    """Validate the hosts, and move any ports that they include to `port`."""
    listed = [_host_and_port(address) for address in parameters.pop("host", "").split(",")]
    hosts, ports = [host for host, _ in listed], [port for _, port in listed]
    if len(hosts) > 1 and not all(hosts):
        raise ValueError
    if any(hosts):
        parameters["host"] = ",".join(hosts)
    if any(ports):
        parameters["port"] = ",".join(ports)
    for port in filter(None, parameters.get("port", "").split(",")):
        if not re.fullmatch(r"[0-9]{1,5}", port) or not 1 <= int(port) <= 65535:
            raise ValueError


def _host_and_port(text: str) -> tuple[str, str]:
    if text.startswith("/"):
        socket = _SOCKET_FILE.fullmatch(text)
        return (text, "") if socket is None else (socket["directory"], socket["port"])
    host = _HOST.fullmatch(text)
    if host is None:
        return str(IPv6Address(text)), ""  # Only an IPv6 address without brackets is still valid.
    name = str(IPv6Address(host["ipv6"])) if host["ipv6"] else host["name"]
    return name, host["port"] or ""
