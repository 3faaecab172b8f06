"""Sample messages and routes."""

from dataclasses import replace
from datetime import datetime

from relay.domain.auth.secret import Secret
from relay.transports.aws.credentials import AwsCredentials
from relay.transports.aws.resources import parse_resource
from relay.transports.aws.route import Route
from relay.transports.interface import Platforms
from relay.transports.message import Message

KEY = AwsCredentials("AKIAEXAMPLE", Secret("dummy/secret+key"))
MESSAGE = Message(
    body='{"a": "é & + \\n",  "b": 1.10}\r\n'.encode(),
    attributes={"Content-Type": "application/json", "Relay-Ordering-Key": "a  b"},
    delivery_id="d1",
    deduplication_id="d1-0",
    group_key="order-1",
    event_type="order.paid",
    received_at=datetime.fromisoformat("2026-03-05T01:00:00+02:00"),
    timestamp=1_800_000_000,
    timeout_seconds=60,
)


def resource(scheme, name="orders", region="eu-west-1"):
    url = f"s3://{name}?region={region}" if scheme == "s3" else f"{scheme}://{region}/123456789012/{name}"
    return parse_resource(scheme, url)


def route(target, **changes):
    return replace(Route(target, KEY, Platforms(), "acct_a", "external-a"), **changes)
