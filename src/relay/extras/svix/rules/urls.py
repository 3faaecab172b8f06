"""Convert the URLs that Svix accepts to Relay's strict form. Svix parses URLs as leniently as browsers do.

The result is the URL that Svix would request, and the egress policy still checks it. A user name and password move to
the header `URL_AUTHORIZATION`. As in Svix, they change with the URL, and a custom `Authorization` header wins.
"""

import re
from base64 import b64decode, b64encode
from collections.abc import Mapping
from urllib.parse import quote, unquote, unquote_to_bytes

import idna

from relay.domain.delivery.headers import URL_AUTHORIZATION
from relay.domain.endpoints.config import EndpointConfig

_URL = re.compile(r"(?P<scheme>https?):[/\\]*(?P<authority>[^/\\?#]*)(?P<path>[^?#]*)(?P<query>[^#]*)", re.IGNORECASE)
_PADDING = "".join(map(chr, range(0x21)))  # The control characters and the space.
_IGNORED = re.compile(r"[\t\n\r]")
_NOT_VISIBLE_ASCII = re.compile(r"[^!-~]+")
# A colon without a port, as in `host:`, or a port's leading zeros, as in `host:0080`.
_PORT_PADDING = re.compile(r":\Z|(?<=:)0+(?=[1-9][0-9]*\Z)")
# `Basic` and valid base64.
_BASIC = re.compile(r"Basic ((?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}[A-Za-z0-9+/=]=)?)")
_PLAIN_IN_USERINFO = "!$&'()*+,"
_MAX_HOSTNAME_LENGTH = 253


def split_url(text: str) -> tuple[str, str | None]:
    """Split an HTTP URL into the URL to request and a header value for its credentials. Other text is unchanged."""
    parts = _URL.match(_IGNORED.sub("", text.strip(_PADDING)))
    if parts is None:
        return text, None
    userinfo, _, address = parts["authority"].rpartition("@")
    host, colon, port = _PORT_PADDING.sub("", address).partition(":")
    query = parts["query"].replace("'", "%27")
    target = _NOT_VISIBLE_ASCII.sub(lambda run: quote(run[0]), _resolve_dots(parts["path"]) + query)
    user, _, password = userinfo.partition(":")
    credentials = f"{user}:{password}"
    basic = f"Basic {b64encode(unquote_to_bytes(credentials)).decode()}" if user or password else None
    return f"{parts['scheme']}://{_ascii_host(host)}{colon}{port}{target}", basic


def join_url(config: EndpointConfig) -> str:
    """Put the credentials back in a URL, unless their header is masked."""
    basic = _BASIC.fullmatch(url_authorization(config) or "")
    if basic is None:
        return config.url
    userinfo = ":".join(quote(part, _PLAIN_IN_USERINFO) for part in b64decode(basic[1]).split(b":", 1))
    return config.url.replace("://", f"://{userinfo.removesuffix(':')}@", 1)


def url_authorization(config: EndpointConfig) -> str | None:
    """Return the header value for the URL's credentials, which may be masked."""
    return config.headers.get(URL_AUTHORIZATION) if config.has_url_credentials else None


def custom_headers(config: EndpointConfig) -> dict[str, str]:
    """Return an endpoint's headers without its URL's credentials."""
    headers = dict(config.headers)
    if url_authorization(config):
        del headers[URL_AUTHORIZATION]
    return headers


def header_options(custom: Mapping[str, str], basic: str | None) -> dict[str, object]:
    """Return the endpoint options that store these custom headers and a URL's credentials."""
    if basic is None or URL_AUTHORIZATION in map(str.title, custom):
        return {"headers": dict(custom), "has_url_credentials": False}
    return {"headers": {**custom, URL_AUTHORIZATION: basic}, "has_url_credentials": True}


def _ascii_host(host: str) -> str:
    """Decode and encode a hostname as browsers do. Return any other text unchanged."""
    try:
        name = idna.uts46_remap(unquote(host), std3_rules=False).removesuffix(".")
    except UnicodeError:
        return host
    if len(name) > _MAX_HOSTNAME_LENGTH:
        return host
    name = ".".join(_ascii_label(label) for label in name.split("."))
    # A decoded delimiter, such as %2F, must not end the hostname early.
    return name if quote(name, safe="") == name else host


def _ascii_label(label: str) -> str:
    return label if label.isascii() else f"xn--{label.encode('punycode').decode()}"


def _resolve_dots(path: str) -> str:
    """Resolve the `.` and `..` segments of a path. If the last segment is one of them, the result ends in a slash."""
    kept: list[str] = []
    decoded = ""
    for segment in path.replace("\\", "/").split("/")[1:]:
        decoded = unquote(segment)
        if decoded == "..":
            del kept[-1:]  # Unlike `pop`, this accepts an empty list.
        elif decoded != ".":
            kept.append(segment)
    ends_in_dots = decoded in (".", "..")
    return "/" + "/".join([*kept, ""] if ends_in_dots else kept)
