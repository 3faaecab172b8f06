"""Parse `kafkas://HOST:PORT,HOST:PORT/TOPIC`. The scheme `kafka` means no TLS. No error quotes the URL."""

import re
from typing import NamedTuple

from relay.domain.egress.aws_regions import is_aws_region
from relay.domain.egress.rejection import EgressRejection, EgressRejectionReason
from relay.domain.egress.url import parse_url

SCHEMES = ("kafkas", "kafka")
URL_FORMAT = "kafkas://HOST:PORT,HOST:PORT/TOPIC"
DEFAULT_PORT = 9092
STANDARD_PORTS = (DEFAULT_PORT, 9093, 9094, 9096, 9098, 9194, 9196, 9198)
"""Amazon MSK has a port for each of TLS, SCRAM and IAM, and a public one that is 100 higher."""

MAX_BROKERS = 6

_BROKER = re.compile(r"(?P<host>\[[0-9A-Fa-f:.]+\]|[\w.-]+)(?::(?P<port>[0-9]{1,5}))?")
_TOPIC = re.compile(r"[A-Za-z0-9._-]{1,249}")
# For example, b-1.name.abc123.c2.kafka.eu-west-1.amazonaws.com. The group is the region.
_MSK_HOST = re.compile(r".+\.kafka(?:-serverless)?\.([^.]+)\.amazonaws\.(?:com|com\.cn|eu)")


class Broker(NamedTuple):
    """A broker's address. An IPv6 `host` has no brackets."""

    host: str
    port: int

    @property
    def msk_region(self) -> str | None:
        """The region in the hostname, if it belongs to Amazon MSK."""
        match = _MSK_HOST.fullmatch(self.host)
        return match[1] if match and is_aws_region(match[1]) else None

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


class KafkaUrl(NamedTuple):
    """A topic and the bootstrap brokers of its cluster. `str` returns the normalized URL."""

    brokers: tuple[Broker, ...]
    topic: str
    tls: bool
    # The AWS region, for brokers whose hostnames do not contain it.
    region: str | None = None

    @property
    def msk_region(self) -> str | None:
        """The region in the brokers' hostnames, if all of them belong to Amazon MSK."""
        regions = {broker.msk_region for broker in self.brokers}
        return regions.pop() if len(regions) == 1 else None

    def __str__(self) -> str:
        query = f"?region={self.region}" if self.region else ""
        return f"{'kafkas' if self.tls else 'kafka'}://{','.join(map(str, self.brokers))}/{self.topic}{query}"


def parse_kafka_url(url: str) -> KafkaUrl | EgressRejection:
    """Check a URL's syntax. This does not apply the egress policy."""
    scheme, _, rest = url.partition("://")
    servers, _, path = rest.partition("/")
    topic, question_mark, query = path.partition("?")
    if scheme.lower() not in SCHEMES:
        return EgressRejection(EgressRejectionReason.SCHEME, f"a Kafka URL has the form {URL_FORMAT}")
    if "@" in rest:
        detail = "the URL must not contain a username or password; put them in `login`"
        return EgressRejection(EgressRejectionReason.USERINFO, detail)
    if not _TOPIC.fullmatch(topic) or topic in (".", ".."):
        detail = "the URL must end with /TOPIC, which has up to 249 letters, digits, periods, underscores and hyphens"
        return EgressRejection(EgressRejectionReason.MALFORMED, detail)
    parameter, _, region = query.partition("=")
    if question_mark and not (parameter == "region" and is_aws_region(region)):
        detail = "the URL's only parameter is the AWS region for `aws`, as in ?region=eu-west-1"
        return EgressRejection(EgressRejectionReason.MALFORMED, detail)
    if servers.count(",") >= MAX_BROKERS:
        detail = f"list at most {MAX_BROKERS} brokers; Relay discovers the others"
        return EgressRejection(EgressRejectionReason.TOO_LONG, detail)
    brokers = []
    for broker in map(_parse_broker, servers.split(",")):
        if isinstance(broker, EgressRejection):
            return broker
        if broker not in brokers:
            brokers.append(broker)
    return KafkaUrl(tuple(brokers), topic, tls=scheme.lower() == "kafkas", region=region or None)


def _parse_broker(text: str) -> Broker | EgressRejection:
    if (match := _BROKER.fullmatch(text)) is None:
        return EgressRejection(EgressRejectionReason.HOST, "write each broker as HOST:PORT, separated by commas")
    parsed = parse_url(f"https://{match['host']}:{match['port'] or DEFAULT_PORT}/")
    return parsed if isinstance(parsed, EgressRejection) else Broker(parsed.host, parsed.port)
