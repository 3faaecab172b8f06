"""Parse and normalize a RabbitMQ endpoint's URL."""

import re
from dataclasses import dataclass
from urllib.parse import quote, unquote

from relay.domain.egress.policy import EgressPolicy, check_server
from relay.domain.egress.rejection import EgressRejection, EgressRejectionReason
from relay.domain.egress.url import parse_url

URL_FORMAT = "amqps://HOST/VHOST?exchange=EXCHANGE&routing_key=KEY"
PORTS = {"amqps": 5671, "amqp": 5672}
MAX_SHORT_STRING_BYTES = 255
MAX_NAME_BYTES = 127

_URL = re.compile(
    r"(?P<scheme>amqps?)://(?P<host>\[[^/?#]*\]|[^/?#:]+)(?::(?P<port>[0-9]{1,5}))?"
    r"(?:/(?P<vhost>[^/?#]*))?(?:\?(?P<query>[^#]*))?",
    re.IGNORECASE | re.ASCII,
)
_USERINFO = re.compile(r"[^?]*@")
_EXCHANGE = re.compile(rf"[\w.:@#,/+ -]{{0,{MAX_NAME_BYTES}}}", re.ASCII)


@dataclass(frozen=True, slots=True)
class Exchange:
    """An exchange and its server. The default exchange has an empty `name`."""

    scheme: str
    host: str
    port: int
    vhost: str
    name: str
    # None means that each event's type is its routing key.
    routing_key: str | None

    @property
    def uses_tls(self) -> bool:
        return self.scheme == "amqps"

    @property
    def server(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    @property
    def url(self) -> str:
        parameters = {"exchange": self.name or None, "routing_key": self.routing_key}
        query = "&".join(f"{name}={quote(value, safe='')}" for name, value in parameters.items() if value is not None)
        vhost = "" if self.vhost == "/" else quote(self.vhost, safe="")
        default_port = f":{PORTS[self.scheme]}"
        return f"{self.scheme}://{self.server.removesuffix(default_port)}/{vhost}?{query}"


def check_exchange(url: str, policy: EgressPolicy) -> Exchange | EgressRejection:
    """Parse a URL and check its server against the egress policy."""
    if _USERINFO.match(url):
        return EgressRejection(EgressRejectionReason.USERINFO, "the URL must not contain credentials; use `login`")
    try:
        exchange = parse_exchange(url)
    except ValueError as error:
        return EgressRejection(EgressRejectionReason.MALFORMED, str(error))
    server = check_server(policy, exchange.server, tls=exchange.uses_tls, standard_ports=PORTS.values())
    return server if isinstance(server, EgressRejection) else exchange


def parse_exchange(url: str, url_format: str = URL_FORMAT) -> Exchange:
    """Parse a URL, or raise `ValueError` with a message that quotes no part of it."""
    parts = _URL.fullmatch(url.strip())
    if parts is None:
        raise ValueError(f"the URL must have the form {url_format}")
    scheme = parts["scheme"].lower()
    server = parse_url(f"https://{parts['host']}:{parts['port'] or PORTS[scheme]}/")
    if isinstance(server, EgressRejection):
        raise ValueError("the URL's hostname or port is invalid")  # noqa: TRY004 - the value is wrong, not its type
    query_text = parts["query"] or ""
    pairs = [parameter.partition("=") for parameter in query_text.split("&") if parameter]
    query = {name: value for name, _, value in pairs}
    if len(query) != len(pairs) or not query.keys() <= {"exchange", "routing_key"}:
        raise ValueError("the URL accepts only the parameters exchange and routing_key, once each")
    if not any(query.values()):
        raise ValueError("the URL needs ?exchange=EXCHANGE, or ?routing_key=QUEUE to publish directly to a queue")
    name, key = unquote(query.get("exchange", "")), query.get("routing_key")
    if not _EXCHANGE.fullmatch(name):
        raise ValueError(f"the exchange must be at most {MAX_NAME_BYTES} letters, digits, spaces or any of -_.:@#,/+")
    vhost = _decode(parts["vhost"] or "/", "virtual host", MAX_NAME_BYTES)
    routing_key = _decode(key, "routing key", MAX_SHORT_STRING_BYTES) if key else key
    return Exchange(scheme, server.host, server.port, vhost, name, routing_key)


def _decode(encoded: str, label: str, max_bytes: int) -> str:
    text = unquote(encoded, errors="surrogateescape")
    if not text.isprintable() or len(text.encode()) > max_bytes:
        raise ValueError(f"the {label} must be at most {max_bytes} bytes of printable UTF-8 text")
    return text
