"""Parse the URLs and ARNs of AWS resources.

Accounts and buckets become parts of hostnames, so each must match a strict pattern. Regions are checked only loosely
here, because a compatible server such as MinIO names its own. The `hosts` module checks a region before it becomes part
of a hostname. Error messages never repeat the input, which may contain a credential.
"""

import re
from typing import NamedTuple
from urllib.parse import quote, unquote

from relay.transports.aws.hosts import DOMAINS, INVALID_REGION, partition_of

MAX_PREFIX_BYTES = 900
"""An S3 key has at most 1,024 bytes, including the date and the delivery ID."""


class _Naming(NamedTuple):
    """How a service names its resources. `noun` is for messages, and `arn_prefix` precedes the name in an ARN."""

    service: str
    noun: str
    name_pattern: str
    arn_prefix: str = ""


_BY_SCHEME = {
    "sqs": _Naming("sqs", "queue", r"[\w-]{1,80}|[\w-]{1,75}\.fifo"),
    "sns": _Naming("sns", "topic", r"[\w-]{1,256}|[\w-]{1,251}\.fifo"),
    "eventbridge": _Naming("events", "bus", r"[\w.-]{1,256}", "event-bus/"),
    "kinesis": _Naming("kinesis", "stream", r"[\w.-]{1,128}", "stream/"),
    # Directory buckets, whose names end in --x-s3, have a different API.
    "s3": _Naming("s3", "bucket", r"(?!.*\.\.|.*--x-s3$)[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]"),
}

_REGION = re.compile(r"[\w-]{1,63}", re.ASCII)
_ACCOUNT = re.compile(r"[0-9]{12}")
# arn:aws:SERVICE:REGION:ACCOUNT:NAME
_ARN = re.compile(r"arn:aws[a-z-]*:([a-z0-9]+):([^:]*):([^:]*):(.+)")
# https://sqs.REGION.amazonaws.com/ACCOUNT/QUEUE
_QUEUE_URL = re.compile(rf"https://sqs\.([a-z0-9-]+)\.(?:{'|'.join(map(re.escape, DOMAINS))})/(.+)")
# BUCKET/PREFIX?region=REGION
_BUCKET_URL = re.compile(r"([^/?#]*)/?([^?#]*)\?region=([^&#]*)")


class InvalidResource(ValueError):
    """The text does not name an AWS resource. The message is for the user."""


class Resource(NamedTuple):
    """A queue, topic, bus, stream or bucket. A bucket has a percent-encoded `prefix` instead of an `account`."""

    scheme: str
    region: str
    account: str
    name: str
    prefix: str = ""

    @property
    def service(self) -> str:
        """The service's name in hostnames, ARNs and signatures."""
        return _BY_SCHEME[self.scheme].service

    @property
    def subdomain(self) -> str:
        """The part of the hostname before the region."""
        if self.service == "kinesis" and partition_of(self.region).name not in ("aws-iso", "aws-iso-b"):
            return f"{self.account}.data-kinesis"
        # The wildcard certificate of S3 does not cover a name with a dot.
        if self.service == "s3" and "." not in self.name:
            return f"{self.name}.s3"
        return self.service

    @property
    def url(self) -> str:
        if self.account:
            return f"{self.scheme}://{self.region}/{self.account}/{self.name}"
        return f"{self.scheme}://{self.name}/{self.prefix}?region={self.region}"

    @property
    def arn(self) -> str:
        location = f"{self.region}:{self.account}" if self.account else ":"
        name = _BY_SCHEME[self.scheme].arn_prefix + self.name
        return f"arn:{partition_of(self.region).name}:{self.service}:{location}:{name}"

    @property
    def is_fifo(self) -> bool:
        return self.name.endswith(".fifo")


def url_format(scheme: str) -> str:
    if scheme == "s3":
        return "s3://BUCKET/PREFIX?region=REGION"
    return f"{scheme}://REGION/ACCOUNT/{_BY_SCHEME[scheme].noun.upper()}"


def normalize(text: str) -> str:
    """Rewrite an ARN or an SQS queue URL as a Relay URL, without validating it. Return other text unchanged."""
    if queue := _QUEUE_URL.fullmatch(text):
        return f"sqs://{queue[1]}/{queue[2]}"
    if arn := _ARN.fullmatch(text):
        service, region, account, name = arn.groups()
        for scheme, naming in _BY_SCHEME.items():
            if naming.service == service:
                parts = (region, account, name.removeprefix(naming.arn_prefix))
                return f"{scheme}://" + "/".join(part for part in parts if part)
    return text


def parse_resource(scheme: str, text: str) -> Resource:
    """Parse a Relay URL, an ARN or an SQS queue URL. Raises `InvalidResource`."""
    naming = _BY_SCHEME[scheme]
    given_scheme, _, rest = normalize(text).partition("://")
    if "@" in rest.partition("/")[0]:
        raise InvalidResource("the URL must not contain credentials; put them in `aws`")
    resource = _split(scheme, rest) if given_scheme.lower() == scheme else None
    if resource is None:
        raise InvalidResource(f"the URL must have the form {url_format(scheme)}")
    if not _REGION.fullmatch(resource.region):
        raise InvalidResource(INVALID_REGION)
    if not re.fullmatch(naming.name_pattern, resource.name, re.ASCII):
        raise InvalidResource(f"the {naming.noun} name is invalid; the URL must have the form {url_format(scheme)}")
    return resource


def _split(scheme: str, rest: str) -> Resource | None:
    if scheme == "s3":
        bucket = _BUCKET_URL.fullmatch(rest)
        if not bucket:
            return None
        name, prefix, region = bucket.groups()
        return Resource(scheme, region, "", name, _parse_prefix(prefix))
    parts = rest.split("/")
    if len(parts) != 3:
        return None
    region, account, name = parts
    if not _ACCOUNT.fullmatch(account):
        raise InvalidResource("the AWS account ID must have 12 digits")
    return Resource(scheme, region, account, name)


def _parse_prefix(text: str) -> str:
    prefix = unquote(text, errors="surrogateescape").removesuffix("/")
    if not prefix.isprintable() or len(prefix.encode()) > MAX_PREFIX_BYTES:
        raise InvalidResource(f"the prefix must be printable text of at most {MAX_PREFIX_BYTES} bytes")
    if "*" in prefix:
        raise InvalidResource("the prefix cannot be a pattern; remove the '*'")
    # HTTP clients and proxies remove such segments, which would change the key.
    if prefix and {"", ".", ".."} & set(prefix.split("/")):
        raise InvalidResource("the prefix must not have an empty, '.' or '..' segment")
    return quote(prefix)
