"""Parsers and formatters for each type of setting.

A parser raises `ValueError` for invalid text. Users see the type's `expected` description and never the exception,
which could contain a secret. For every type that is not secret, `parse(show(value)) == value`.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_network
from pathlib import Path
from typing import Final, Literal
from urllib.parse import SplitResult, urlsplit

from relay.domain.auth.key_strength import MAX_LENGTH, MIN_LENGTH, is_strong_key
from relay.domain.auth.portal import check_origin
from relay.domain.auth.references import ALL_TENANTS, check_reference
from relay.domain.auth.secret import Secret
from relay.domain.auth.sso import Role, parse_role
from relay.domain.egress.aws_regions import is_aws_region
from relay.domain.egress.rejection import EgressRejection
from relay.domain.egress.url import parse_url
from relay.domain.notices.addresses import check_address
from relay.domain.url_authority import parse_authority
from relay.settings import conninfo

Network = IPv4Network | IPv6Network

MASK = "***"

_INTEGER = re.compile(r"[0-9]{1,15}")
_DECIMAL = re.compile(r"[0-9]{1,15}(\.[0-9]{1,9})?")
# Labels of letters, digits and inner hyphens, separated by dots.
_HOST = re.compile(r"[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?(\.[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?)*")
_DATABASE_HOST = re.compile(r"[A-Za-z0-9_.-]+")
_FERNET_KEY = re.compile(r"[A-Za-z0-9_-]{43}=")
# In these two patterns, the group is the text before the secret: `?sslpassword=` or `postgresql://user:`.
_SECRET_PARAMETER = re.compile(r"(?i)([?&][^=&]*(?:password|secret|token|key)[^=&]*=)[^&]*")
_PASSWORD = re.compile(r"(?s)^([^:/?#]+://[^:/?#]*:).*(?=@)")


@dataclass(frozen=True, slots=True)
class SettingType[T]:
    """A type of setting, with its parser and formatter."""

    # A description of the valid values, which completes the sentence "must be ...".
    expected: str
    parse: Callable[[str], T]
    show: Callable[[T], str] = str
    # If true, the value is displayed only through `show`, which masks it.
    secret: bool = False
    # Whether error messages may quote an invalid value. False for values that may contain a secret by mistake.
    quotable: bool = True


class InvalidItem(ValueError):
    """An invalid item in a comma-separated setting."""

    def __init__(self, item: str) -> None:
        super().__init__(item)
        self.item = item


class LogFormat(StrEnum):
    """The format of log output."""

    JSON = "json"
    TEXT = "text"


class LogLevel(StrEnum):
    """The minimum level of log output."""

    DEBUG = "debug"
    INFO = "info"
    WARNING = "warning"
    ERROR = "error"


@dataclass(frozen=True, slots=True)
class BindAddress:
    """An address to listen on. `host` is a hostname or an IP address without brackets. Port 0 picks a free port."""

    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    @property
    def is_dual_stack(self) -> bool:
        """Whether the host is `*`, which means every IPv4 and IPv6 address."""
        return self.host == "*"

    @property
    def is_loopback(self) -> bool:
        """Whether the host is a loopback address or `localhost`."""
        try:
            return ip_address(self.host).is_loopback
        except ValueError:
            return self.host.lower() == "localhost"


def _bounded(text: str, pattern: re.Pattern[str], low: float, high: float) -> float:
    if not pattern.fullmatch(text) or not low <= float(text) <= high:
        raise ValueError
    return float(text)


def integer(low: int, high: int) -> SettingType[int]:
    return SettingType(f"an integer from {low} to {high}", lambda text: int(_bounded(text, _INTEGER, low, high)))


def decimal(low: float, high: float) -> SettingType[float]:
    return SettingType(
        f"a number from {format_number(low)} to {format_number(high)}",
        lambda text: _bounded(text, _DECIMAL, low, high),
        format_number,
    )


def format_number(value: float) -> str:
    """Format a number without trailing zeros or an exponent."""
    return f"{value:.9f}".rstrip("0").rstrip(".")


def _boolean(text: str) -> bool:
    word = text.lower()
    if word in {"true", "1", "yes", "on"}:
        return True
    if word in {"false", "0", "no", "off"}:
        return False
    raise ValueError


BOOLEAN: SettingType[bool] = SettingType(
    "true or false (also 1/0, yes/no, on/off)", _boolean, lambda value: str(value).lower()
)


def choice[E: StrEnum](members: type[E]) -> SettingType[E]:
    """Return a setting type that accepts any of an enum's values, ignoring case."""
    names = [member.value for member in members]
    return SettingType(
        f"{', '.join(names[:-1])} or {names[-1]}",
        lambda text: members(text.lower()),
        lambda value: value.value,
    )


def _host(text: str) -> str:
    """Return a valid hostname or IPv4 address, or raise `ValueError`. Ambiguous forms such as `127.1` are invalid."""
    if len(text) > 253 or not _HOST.fullmatch(text):
        raise ValueError
    if text.rsplit(".", 1)[-1].isdigit():
        IPv4Address(text)  # A numeric last label requires a valid IPv4 address.
    return text


def _bind(text: str) -> BindAddress:
    host, _, port = text.rpartition(":")
    checked_port = int(_bounded(port, _INTEGER, 0, 65535))
    if host.startswith("[") and host.endswith("]"):
        return BindAddress(str(IPv6Address(host[1:-1])), checked_port)
    return BindAddress(host if host == "*" else _host(host), checked_port)


BIND: SettingType[BindAddress] = SettingType("host:port or [IPv6]:port, port 0 to 65535", _bind)


def _items(text: str) -> list[str]:
    return [item.strip() for item in text.split(",") if item.strip()]


def _parse_items[T](text: str, parse: Callable[[str], T]) -> tuple[T, ...]:
    """Parse a comma-separated list. Raises `InvalidItem` for the first invalid item."""
    items = []
    for item in _items(text):
        try:
            items.append(parse(item))
        except ValueError as error:
            raise InvalidItem(item) from error
    return tuple(items)


def _ports(text: str) -> frozenset[int] | None:
    if text == "*":
        return None
    ports = frozenset(_parse_items(text, lambda item: int(_bounded(item, _INTEGER, 1, 65535))))
    if not ports:
        raise ValueError
    return ports


PORTS: SettingType[frozenset[int] | None] = SettingType(
    "comma-separated ports, or *",
    _ports,
    lambda ports: "*" if ports is None else ",".join(str(port) for port in sorted(ports)),
)

NETWORKS: SettingType[tuple[Network, ...]] = SettingType(
    "comma-separated CIDR networks without host bits (10.1.0.0/16, fd00::/8)",
    lambda text: _parse_items(text, ip_network),
    lambda networks: ",".join(str(network) for network in networks),
)


def _host_and_port(text: str) -> str:
    target = parse_url(f"http://{text}/")
    if isinstance(target, EgressRejection) or target.path != "/" or not text.endswith(f":{target.port}"):
        raise ValueError
    return target.host_and_port


HOSTS_AND_PORTS: SettingType[frozenset[str]] = SettingType(
    "comma-separated host:port entries (web:8000, 127.0.0.1:3000, [::1]:3000)",
    lambda text: frozenset(_parse_items(text, _host_and_port)),
    lambda entries: ",".join(sorted(entries)),
)


def _path(text: str) -> Path:
    try:
        return Path(text).expanduser()
    except RuntimeError as error:  # The path starts with ~user for an unknown user.
        raise ValueError from error


PATH: SettingType[Path] = SettingType("a path", _path)

OFF: Final = "off"


def _path_or_off(text: str) -> Path | Literal["off"]:
    return OFF if text.lower() == OFF else _path(text)


PATH_OR_OFF: SettingType[Path | Literal["off"]] = SettingType("a path, or off", _path_or_off)


def _iam_principal(text: str) -> str:
    if not re.fullmatch(r"arn:aws[a-z-]*:iam::[0-9]{12}:(role|user)/[!-~]+", text):
        raise ValueError
    return text


IAM_PRINCIPAL: SettingType[str] = SettingType("an ARN such as arn:aws:iam::123456789012:role/relay", _iam_principal)


def _aws_region(text: str) -> str:
    if not is_aws_region(text):
        raise ValueError
    return text


AWS_REGION: SettingType[str] = SettingType("an AWS region such as eu-west-1", _aws_region)

TENANT: SettingType[str] = SettingType(
    "a tenant ID, a customer's uid, or *", lambda text: text if text == ALL_TENANTS else check_reference(text)
)


_URL_REQUIREMENTS = (
    "with valid hosts and ports, and special characters in its password percent-encoded (@ as %40, / as %2F)"
)


def _split_url(text: str, schemes: tuple[str, ...]) -> SplitResult:
    """Split a URL, or raise `ValueError` if its scheme is not in `schemes` or it has an unencoded `@`."""
    # Surrogates stand for bytes of the environment that are not UTF-8.
    if re.search(r"[\s\x00-\x1f\x7f\\\ud800-\udfff]", text):
        raise ValueError
    parts = urlsplit(text)
    if parts.scheme not in schemes or parts.netloc.count("@") > 1 or "@" in parts.path or parts.fragment:
        raise ValueError
    return parts


def _url(text: str, schemes: tuple[str, ...]) -> str:
    parts = _split_url(text, schemes)
    _ = parts.port  # Reading it raises `ValueError` if it is invalid.
    if not parts.hostname:
        raise ValueError
    return text


def _base_url(text: str) -> str:
    parts = urlsplit(_url(text, ("http", "https")))
    if "@" in parts.netloc or parts.query or parts.fragment:
        raise ValueError
    return text.rstrip("/")


BASE_URL: SettingType[str] = SettingType(
    "an http:// or https:// URL without credentials, query or fragment", _base_url, quotable=False
)

ORIGIN: SettingType[str] = SettingType("an http:// or https:// URL without a path", check_origin, quotable=False)

# Empty, or a path such as `/webhooks/eu`. No segment starts with a dot.
_PATH_PREFIX = re.compile(r"(/[\w~-][\w.~-]*)*", re.ASCII)
_OWN_PATH = re.compile(r"/(v1|console|portal|docs|openapi\.json|metrics|healthz|readyz|in|ingest|api/v1)(/.*)?|/api")
"""The gateway's own paths. If the public URL's prefix were one, it could not tell whether a proxy had stripped it."""


def _public_url(text: str) -> str:
    parts = urlsplit(_base_url(text))
    target = parse_url(f"{parts.scheme}://{parts.netloc}")
    if isinstance(target, EgressRejection) or not _PATH_PREFIX.fullmatch(parts.path) or _OWN_PATH.fullmatch(parts.path):
        raise ValueError
    return target.url.rstrip("/") + parts.path


PUBLIC_URL: SettingType[str] = SettingType(
    "an http:// or https:// URL, optionally with a plain path that is not one of Relay's own, such as /api or /portal",
    _public_url,
    quotable=False,
)


def mask(url: str) -> str:
    """Mask a URL's password and any query parameters that look like credentials."""
    return _SECRET_PARAMETER.sub(rf"\1{MASK}", _PASSWORD.sub(rf"\1{MASK}", url))


def _proxy_url(text: str) -> Secret:
    parts = urlsplit(_url(text, ("http",)))
    if parts.path not in ("", "/") or parts.query or parts.port == 0:
        raise ValueError
    return Secret(text)


PROXY_URL: SettingType[Secret] = SettingType(
    "a URL of the form http://[user:password@]host[:port], with special characters in its password percent-encoded",
    _proxy_url,
    lambda value: mask(value.expose()),
    secret=True,
)


def _smtp_url(text: str) -> Secret:
    parts = urlsplit(_url(text, ("smtp", "smtps")))
    if parts.path not in ("", "/") or parts.query not in ("", "starttls=off") or parts.port == 0:
        raise ValueError
    if bool(parts.username) != bool(parts.password):
        raise ValueError
    return Secret(text)


SMTP_URL: SettingType[Secret] = SettingType(
    "a URL of the form smtp[s]://[user:password@]host[:port][?starttls=off], with special characters in its user and "
    "password percent-encoded",
    _smtp_url,
    # Some providers use the same token as the user and the password.
    lambda value: re.sub(r"//.*@", f"//{MASK}@", value.expose()),
    secret=True,
)


def _email_sender(text: str) -> str:
    # `Name <address>` or `"Name" <address>`. The group is the address.
    named = re.fullmatch(r'(?:"[^"\\]*" *|[^][<>()@,:;"\\]*)<(.*)>', text)
    if not text.isprintable():
        raise ValueError
    check_address(named[1] if named else text)
    return text


EMAIL_SENDER: SettingType[str] = SettingType("an email address, alone or in the form `Name <address>`", _email_sender)


def _database_url(text: str) -> Secret:
    conninfo.parse_conninfo(text)
    return Secret(text)


def _show_database_url(value: Secret) -> str:
    text = value.expose()
    if conninfo.is_url(text):
        return mask(text)
    parameters = conninfo.split(text)
    return conninfo.join({name: MASK if "password" in name else given for name, given in parameters.items()})


def _check_server_address(text: str) -> None:
    """Validate a Unix socket directory, or a host with an optional port."""
    if text.startswith("/"):
        return
    if text.startswith("["):
        literal, bracket, port = text[1:].partition("]")
        IPv6Address(literal)
        if not bracket or (port and not port.startswith(":")):
            raise ValueError
        port = port[1:]
    else:
        name, _, port = text.partition(":")
        if not _DATABASE_HOST.fullmatch(name):
            raise ValueError
    if port:
        _bounded(port, _INTEGER, 1, 65535)


DATABASE_URL: SettingType[Secret] = SettingType(
    f"a postgresql:// URL {_URL_REQUIREMENTS}", _database_url, _show_database_url, secret=True
)


_REDIS_SCHEMES = ("redis", "rediss")
_SENTINEL_SCHEMES = ("redis+sentinel", "rediss+sentinel")


def _broker_url(text: str) -> Secret:
    """Validate the scheme and hosts of a Redis URL. The `broker` package validates its path and options."""
    authority = parse_authority(text)
    # An @ after the hosts means that a password was not percent-encoded.
    if authority is None or "@" in authority.remainder:
        raise ValueError
    if "," not in authority.hosts:
        _url(text, _REDIS_SCHEMES + _SENTINEL_SCHEMES)
    else:
        # Only Sentinel URLs may list several hosts. Check the rest of the URL with a placeholder for them.
        _split_url(authority.with_hosts("host"), _SENTINEL_SCHEMES)
        for host in authority.host_list:
            _check_server_address(host)
    return Secret(text)


BROKER_URL: SettingType[Secret] = SettingType(
    f"a redis://, rediss://, redis+sentinel:// or rediss+sentinel:// URL {_URL_REQUIREMENTS}",
    _broker_url,
    lambda value: mask(value.expose()),
    secret=True,
)


def _secret_keys(text: str) -> tuple[Secret, ...]:
    """Parse Fernet keys, each of which is 32 bytes in URL-safe base64."""
    keys = _items(text)
    if not keys or not all(_FERNET_KEY.fullmatch(key) for key in keys):
        raise ValueError
    return tuple(Secret(key) for key in keys)


SECRET_KEYS: SettingType[tuple[Secret, ...]] = SettingType(
    "comma-separated keys from `relay admin secret-key`, newest first",
    _secret_keys,
    lambda keys: ",".join(MASK for _ in keys),
    secret=True,
)

SECRET: SettingType[Secret] = SettingType("a secret", Secret, str, secret=True)


def _new_api_key(text: str) -> Secret:
    if not is_strong_key(text):
        raise ValueError
    return Secret(text)


NEW_API_KEY: SettingType[Secret] = SettingType(
    f"{MIN_LENGTH} to {MAX_LENGTH} random hex or base64 characters, as from `echo rlk_$(openssl rand -hex 32)`",
    _new_api_key,
    str,
    secret=True,
)

TEXT: SettingType[str] = SettingType("text", str)

WORDS: SettingType[tuple[str, ...]] = SettingType(
    "words separated by commas or spaces", lambda text: tuple(text.replace(",", " ").split()), ",".join
)


def _provider_url(text: str) -> str:
    """Validate a URL of a single sign-on provider."""
    parts = urlsplit(_url(text, ("http", "https")))
    if "@" in parts.netloc or (parts.scheme == "http" and parts.hostname not in {"localhost", "127.0.0.1", "::1"}):
        raise ValueError("its URLs must use https:// and have no credentials")
    return text


PROVIDER_URL: SettingType[str] = SettingType(
    "an https:// URL without credentials, or http:// on localhost", _provider_url, quotable=False
)

ROLES: SettingType[tuple[Role, ...]] = SettingType(
    "comma-separated CLAIM=VALUE:TENANT:SCOPE rules, with the scope read, support, admin or operator",
    lambda text: _parse_items(text, parse_role),
    lambda roles: ",".join(map(str, roles)),
)
