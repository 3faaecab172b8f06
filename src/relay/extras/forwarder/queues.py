"""Find the queue that a URL names, and its credentials. No error quotes the URL, which may contain a password."""

# ruff: noqa: PLC0415 - the brokers' libraries are optional

import re
from collections.abc import Mapping
from importlib.util import find_spec
from urllib.parse import parse_qs

from relay.domain.auth.secret import Secret
from relay.domain.egress.rejection import EgressRejection
from relay.domain.egress.url import parse_url
from relay.extras.forwarder.broker import Queue
from relay.extras.forwarder.sqs import SqsQueue
from relay.transports.aws.connector import identity
from relay.transports.aws.connector.client import KeySource
from relay.transports.aws.connector.keys import OWN_KEY_SECONDS, CachedKey, StaticKey
from relay.transports.aws.hosts import HostVariant, regional_origin
from relay.transports.aws.resources import normalize, parse_resource
from relay.transports.aws.sigv4 import AccessKey
from relay.transports.kafka.url import parse_kafka_url
from relay.transports.login import Login, LoginMechanism
from relay.transports.rabbitmq.url import parse_exchange

_MSK_IAM = "AWS_MSK_IAM"
_RABBITMQ_FORMAT = "amqps://HOST/VHOST?queue=QUEUE"
_LOGIN_VARIABLES = {
    **dict.fromkeys(("kafka", "kafkas"), "KAFKA_USERNAME and KAFKA_PASSWORD"),
    **dict.fromkeys(("amqp", "amqps"), "RABBITMQ_USERNAME and RABBITMQ_PASSWORD"),
    **dict.fromkeys(("sqs", "http", "https"), "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"),
}


def find_queue(url: str, environ: Mapping[str, str], *, is_source: bool, group: str | None = None) -> Queue:
    """Return the queue at a URL. Raise `ValueError` if the URL or a credential is invalid, or a library is missing.

    `is_source` means that the forwarder reads from the queue. `group` is a Kafka consumer group.
    """
    scheme = normalize(url).partition("://")[0].lower()
    if scheme not in _LOGIN_VARIABLES:
        outbox = "postgresql://HOST/DATABASE, " if is_source else ""
        raise ValueError(f"use {outbox}sqs://REGION/ACCOUNT/QUEUE, kafkas://HOST:PORT/TOPIC or {_RABBITMQ_FORMAT}")
    if "@" in url.partition("?")[0]:
        raise ValueError(f"the URL must not contain credentials; set {_LOGIN_VARIABLES[scheme]}")
    if scheme in ("kafka", "kafkas"):
        return _kafka(url, environ, group)
    if group is not None:
        raise ValueError("--group needs a Kafka URL")
    if scheme in ("amqp", "amqps"):
        return _rabbitmq(url, environ, is_source=is_source)
    return _sqs(normalize(url), environ)


def _kafka(url: str, environ: Mapping[str, str], group: str | None) -> Queue:
    topic = parse_kafka_url(url)
    if isinstance(topic, EgressRejection):
        raise ValueError(topic.detail)  # noqa: TRY004 - the value is wrong, not its type
    _require_extra("Kafka", "kafka", "aiokafka", "cramjam")
    from relay.extras.forwarder.kafka import KafkaTopic, MskTokens

    mechanism = (environ.get("KAFKA_SASL_MECHANISM") or LoginMechanism.PLAIN).upper()
    group = group or f"relay-forward.{topic.topic}"
    if mechanism == _MSK_IAM:
        if (region := topic.region or topic.msk_region) is None:
            raise ValueError("the hostnames do not name an AWS region; add it to the URL, as in ?region=eu-west-1")
        return KafkaTopic(topic, MskTokens(region, _aws_key(environ, "MSK IAM")), group)
    if topic.region:
        raise ValueError(f"set KAFKA_SASL_MECHANISM={_MSK_IAM}, or remove the region from the URL")
    if mechanism not in list(LoginMechanism):
        raise ValueError(f"KAFKA_SASL_MECHANISM must be one of {', '.join((*LoginMechanism, _MSK_IAM))}")
    pair = _read_pair(environ, "KAFKA_USERNAME", "KAFKA_PASSWORD")
    login = None if pair is None else Login(*pair, LoginMechanism(mechanism))
    return KafkaTopic(topic, login, group)


def _rabbitmq(url: str, environ: Mapping[str, str], *, is_source: bool) -> Queue:
    url = url.replace("//?", "/?", 1)  # Celery writes the default virtual host as a second slash.
    parameters = parse_qs(url.partition("?")[2]).keys()
    if not parameters or parameters - {"queue", "routing_key", "exchange"}:
        raise ValueError(f"name a queue and no other parameter, as in {_RABBITMQ_FORMAT}")
    # The default exchange routes by a queue's name, so an endpoint's `routing_key=QUEUE` means the same.
    exchange = parse_exchange(re.sub(r"(?<=[?&])queue=", "routing_key=", url), _RABBITMQ_FORMAT)
    if is_source and exchange.name:
        raise ValueError(f"name a queue, as in {_RABBITMQ_FORMAT}")
    _require_extra("RabbitMQ", "rabbitmq", "aiormq")
    from relay.extras.forwarder.rabbitmq import RabbitMqQueue

    pair = _read_pair(environ, "RABBITMQ_USERNAME", "RABBITMQ_PASSWORD")
    username, password = pair or ("guest", Secret("guest"))
    return RabbitMqQueue(exchange, Login(username, password))


def _sqs(url: str, environ: Mapping[str, str]) -> Queue:
    variable = "AWS_ENDPOINT_URL_SQS" if environ.get("AWS_ENDPOINT_URL_SQS") else "AWS_ENDPOINT_URL"
    if url.lower().startswith("http"):  # Convert https://SERVER/ACCOUNT/QUEUE to the sqs:// form.
        server, *path = url.rsplit("/", 2)
        if server != environ.get(variable, "").rstrip("/"):
            raise ValueError(f"set {variable} to the queue URL's server, or use sqs://REGION/ACCOUNT/QUEUE")
        region = environ.get("AWS_REGION") or environ.get("AWS_DEFAULT_REGION") or "us-east-1"
        url = f"sqs://{region}/{'/'.join(path)}"
    queue = parse_resource("sqs", url)
    fips = environ.get("AWS_USE_FIPS_ENDPOINT", "").lower() == "true"
    dual_stack = environ.get("AWS_USE_DUALSTACK_ENDPOINT", "").lower() == "true"
    origin = environ.get(variable) or regional_origin("sqs", queue.region, HostVariant(fips, dual_stack))
    if not re.fullmatch(r"https?://[^/?#@]+/?", origin) or isinstance(parse_url(origin), EgressRejection):
        raise ValueError(f"{variable} must have the form https://HOST:PORT")
    return SqsQueue(queue, origin.rstrip("/"), _sqs_key_source(environ))


def _sqs_key_source(environ: Mapping[str, str]) -> KeySource:
    if key := _aws_key(environ, "SQS"):
        return StaticKey(key)
    return CachedKey(lambda attempt: identity.load_key(timeout=attempt.remaining_seconds), OWN_KEY_SECONDS)


def _aws_key(environ: Mapping[str, str], feature: str) -> AccessKey | None:
    """Return the key in the environment, or None if botocore must find one."""
    pair = _read_pair(environ, "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")
    token = environ.get("AWS_SESSION_TOKEN", "")
    if pair is None:
        _require_extra(f"{feature} without AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", "aws", "botocore")
        return None
    key_id, secret = pair
    if not re.fullmatch(r"[!-~]+", key_id + token):  # Printable ASCII without spaces.
        raise ValueError("AWS_ACCESS_KEY_ID or AWS_SESSION_TOKEN contains invalid characters; copy it again")
    return AccessKey(key_id, secret, Secret(token) if token else None)


def _read_pair(environ: Mapping[str, str], user: str, password: str) -> tuple[str, Secret] | None:
    if bool(environ.get(user)) != bool(environ.get(password)):
        raise ValueError(f"set both {user} and {password}")
    return (environ[user], Secret(environ[password])) if environ.get(user) else None


def _require_extra(feature: str, extra: str, *modules: str) -> None:
    if not all(map(find_spec, modules)):
        raise ValueError(f"{feature} needs an extra; run `pip install '.[{extra}]'` in Relay's source directory")
