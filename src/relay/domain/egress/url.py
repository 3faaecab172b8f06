"""Parse endpoint URLs strictly and normalize them.

This module, libcurl and anything that displays a URL must all see the same host. A URL is therefore rejected if two
known parsers could disagree about its host, port or path. A normalized URL contains only visible ASCII, and normalizing
it again does not change it. The path and query keep every byte that can be sent as it is, because receivers may have
signed them.
"""

import re
from dataclasses import dataclass
from urllib.parse import quote, unquote

import idna

from relay.domain.egress.addresses import Address, parse_ip_address
from relay.domain.egress.masking import mask_tokens
from relay.domain.egress.rejection import EgressRejection, EgressRejectionReason

MAX_URL_CHARACTERS = 8192
"""Maximum URL length, both before and after normalization."""

DEFAULT_PORTS = {"https": 443, "http": 80}

_URL = re.compile(
    r"(?P<scheme>[A-Za-z][A-Za-z0-9+.-]*)://(?P<authority>[^/?#]*)"
    r"(?P<path>/[^?#]*)?(?P<query>\?[^#]*)?(?P<fragment>#.*)?"
)
# "host", "host:port", "[ipv6]" or "[ipv6]:port".
_AUTHORITY = re.compile(r"(?:\[(?P<ipv6>[^\[\]]*)\]|(?P<name>[^:\[\]]*))(?::(?P<port>[^:\[\]]*))?")
_PORT = re.compile(r"[1-9][0-9]{0,4}")
_LABEL = r"[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?"
_NAME = re.compile(rf"(?=.{{1,253}}\Z){_LABEL}(?:\.{_LABEL})*")
# A host whose last label is a number, such as "10.0.0.1" or "0x7f". It must then be a valid IPv4 address.
_ENDS_IN_NUMBER = re.compile(r"(?:.*\.)?(?:[0-9]+|0x[0-9a-f]*)\.?")
# A stray %, or a character that RFC 3986 (3.3 and 3.4) does not allow in a path or query. Brackets and pipes do not
# match, because they are common in query strings and parsers leave them alone.
_NEEDS_ENCODING = re.compile(r"[^A-Za-z0-9._~!$&'()*+,;=:@/?\[\]|%-]|%(?![0-9A-Fa-f]{2})")
# Browsers and Svix also leave these as they are: ^ and a stray % anywhere, and braces, ` and \ in a query.
_LITERAL_IN_PATH, _LITERAL_IN_QUERY = "%^", "%^{}`\\"
# A path segment "." or "..", also when it is percent-encoded.
_DOT_SEGMENT = re.compile(r"/(?:\.|%2[Ee]){1,2}(?:/|\Z)")


@dataclass(frozen=True, slots=True)
class ParsedUrl:
    """A parsed and normalized URL.

    `host` is a lowercase ASCII hostname, or an IP address in its shortest form without brackets. `address` is None for
    a hostname. `path` starts with a slash and includes the query. `url` is the normalized form that is stored,
    displayed and requested.
    """

    scheme: str
    host: str
    port: int
    path: str
    address: Address | None
    url: str

    @property
    def host_and_port(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


class _Rejected(Exception):
    """An invalid URL. `parse_url` catches this exception and returns its `rejection`."""

    def __init__(self, reason: EgressRejectionReason, detail: str) -> None:
        super().__init__(detail)
        self.rejection = EgressRejection(reason, detail)


def parse_url(text: str) -> ParsedUrl | EgressRejection:
    """Parse an absolute HTTP or HTTPS URL. A rejection shows the corrected URL if there is one. Never raises."""
    try:
        return _parse(text.strip())
    except _Rejected as rejected:
        return EgressRejection(rejected.rejection.reason, rejected.rejection.detail + _suggestion(text))


def keep_literals(normalized: str, text: str) -> str:
    """Undo the percent-encoding that Relay adds but Svix would not, such as `%5E` for `^`.

    `text` is a valid URL as it was given. `normalized` is its normalized URL, or only that URL's path and query.
    """
    parts = _URL.fullmatch(text.strip())
    assert parts is not None, "the URL must be valid"
    path, query = parts["path"] or "/", parts["query"] or ""
    literal = _encode(path, _LITERAL_IN_PATH) + _encode(query, _LITERAL_IN_QUERY)
    origin = normalized.removesuffix(_encode(path + query))  # Empty if `normalized` is only a path and query.
    return origin + literal


def _suggestion(text: str) -> str:
    """Return the part of an error message that shows the corrected URL, or "" if there is no valid guess."""
    guess = guess_url(text) if len(text) <= MAX_URL_CHARACTERS else None
    try:
        return "" if guess is None else f"; corrected URL: {mask_tokens(_parse(guess).url)}"
    except _Rejected:
        return ""


def _parse(text: str) -> ParsedUrl:
    _check_characters(text)
    parts = _URL.fullmatch(text)
    if parts is None or not parts["authority"] or " " in parts["authority"]:
        raise _Rejected(EgressRejectionReason.MALFORMED, "the URL must be absolute, such as https://example.com/hook")
    scheme = parts["scheme"].lower()
    if scheme not in DEFAULT_PORTS:
        raise _Rejected(
            EgressRejectionReason.SCHEME,
            "the URL must start with https:// (or http://, if this installation allows plain HTTP)",
        )
    if "@" in parts["authority"]:
        raise _Rejected(
            EgressRejectionReason.USERINFO, "the URL must not contain credentials; send them in a header instead"
        )
    if parts["fragment"] is not None:
        raise _Rejected(
            EgressRejectionReason.FRAGMENT,
            "the URL must not contain a fragment; if the receiver needs the # and what follows it, write # as %23",
        )
    host, port, address = _parse_authority(parts["authority"], DEFAULT_PORTS[scheme])
    path = _parse_path(parts["path"] or "/", parts["query"] or "")
    return _normalize(scheme, host, port, path, address)


def _normalize(scheme: str, host: str, port: int, path: str, address: Address | None) -> ParsedUrl:
    authority = f"[{host}]" if ":" in host else host
    if port != DEFAULT_PORTS[scheme]:
        authority = f"{authority}:{port}"
    url = f"{scheme}://{authority}{path}"
    _check_length(url)
    return ParsedUrl(scheme, host, port, path, address, url)


def _check_length(text: str) -> None:
    if len(text) > MAX_URL_CHARACTERS:
        raise _Rejected(EgressRejectionReason.TOO_LONG, f"the URL must be at most {MAX_URL_CHARACTERS} characters long")


def _check_characters(text: str) -> None:
    _check_length(text)
    # `isprintable` rejects control and format characters, lone surrogates and all whitespace except the space. Parsers
    # disagree about whether to strip, skip or keep these.
    if not text.isprintable():
        raise _Rejected(
            EgressRejectionReason.MALFORMED, "the URL must not contain line breaks, tabs or invisible characters"
        )
    if "\\" in text.partition("?")[0]:
        raise _Rejected(EgressRejectionReason.MALFORMED, "the URL must use slashes instead of backslashes")


def _parse_authority(text: str, default_port: int) -> tuple[str, int, Address | None]:
    parts = _AUTHORITY.fullmatch(text)
    if parts is None:
        raise _Rejected(
            EgressRejectionReason.HOST, "an IPv6 address must be in one pair of brackets, such as https://[2600::1]/"
        )
    port = default_port if parts["port"] is None else _parse_port(parts["port"])
    if parts["name"] is None:
        address = _parse_ipv6(parts["ipv6"])
        return str(address), port, address
    name = _to_ascii(parts["name"])
    if _ENDS_IN_NUMBER.fullmatch(name):
        address = _parse_ipv4(name)
        return str(address), port, address
    return _check_hostname(name), port, None


def _parse_port(text: str) -> int:
    if not _PORT.fullmatch(text) or int(text) > 0xFFFF:
        raise _Rejected(EgressRejectionReason.PORT, "the port must be a number from 1 to 65535 without leading zeros")
    return int(text)


def _parse_ipv6(text: str) -> Address:
    address = parse_ip_address(text) if ":" in text else None
    if address is None:
        raise _Rejected(
            EgressRejectionReason.HOST,
            "the brackets in the URL must contain an IPv6 address without a zone ID (such as %eth0)",
        )
    return address


def _parse_ipv4(text: str) -> Address:
    # Some parsers read inet_aton's other forms (127.1, 0177.0.0.1, 2130706433, 0x7f000001, a trailing dot) as an
    # address, and others as a hostname.
    address = parse_ip_address(text)
    if address is None:
        raise _Rejected(
            EgressRejectionReason.HOST, "an IPv4 address must be four decimal numbers without leading zeros"
        )
    return address


def _to_ascii(name: str) -> str:
    """Return a hostname in lowercase ASCII, encoding an international name as browsers do (non-transitional UTS 46)."""
    if name.isascii():
        return name.lower()
    try:
        return idna.encode(name, uts46=True, std3_rules=True).decode("ascii")
    except UnicodeError:
        raise _Rejected(
            EgressRejectionReason.HOST, "the international hostname is not valid; write it in its ASCII form (xn--…)"
        ) from None


def _check_hostname(name: str) -> str:
    if not _NAME.fullmatch(name):
        raise _Rejected(
            EgressRejectionReason.HOST,
            (
                "the hostname must be labels of letters, digits and hyphens separated by single dots; it must not "
                "end with a dot, and no label may start or end with a hyphen"
            ),
        )
    return name


def _parse_path(path: str, query: str) -> str:
    if _DOT_SEGMENT.search(path):
        raise _Rejected(EgressRejectionReason.MALFORMED, "the path must not contain . or .. segments")
    return _encode(path + query)


def _encode(text: str, literal: str = "") -> str:
    """Percent-encode the characters that need it, except those in `literal`. Valid escapes stay as they are."""
    return _NEEDS_ENCODING.sub(lambda character: quote(character[0], literal), text)


_QUOTES = "<>\"'`\u2018\u2019\u201c\u201d "
# A lenient URL: it also matches "https:/example.com", "https//example.com" and "example.com/hook".
_PARTS = re.compile(
    r"(?:(?P<scheme>https?)(?::/*|//)|//)?(?:[^/?#]*@)?(?P<host>\[[^\]]*\]|[^/?#:]*)(?::0*(?P<port>[0-9]*))?"
    r"(?P<path>/[^?#]*)?(?P<query>\?[^#]*)?(?:#.*)?",
    re.IGNORECASE,
)


def guess_url(text: str) -> str | None:
    """Repair common mistakes, or return None if the text does not resemble an HTTP URL.

    The result may be invalid. It is only shown to the user, and Relay never sends to it.
    """
    visible = "".join(filter(str.isprintable, text)).strip(_QUOTES)
    before_query, mark, query = visible.partition("?")
    parts = _PARTS.fullmatch(before_query.replace("\\", "/") + mark + query)
    if parts is None or (parts["scheme"] is None and "." not in parts["host"]):
        return None
    host = parts["host"].replace(" ", "").strip(".")
    port = f":{parts['port']}" if parts["port"] else ""
    path = _remove_dot_segments(parts["path"] or "/")
    return f"{parts['scheme'] or 'https'}://{host}{port}{path}{parts['query'] or ''}"


def _remove_dot_segments(path: str) -> str:
    kept: list[str] = []
    for segment in path.split("/")[1:]:
        if unquote(segment) == "..":
            del kept[-1:]  # Unlike `pop`, this does nothing at the root.
        elif unquote(segment) != ".":
            kept.append(segment)
    return "/" + "/".join(kept)
