"""The requests that receivers get, for each signature profile and transport.

Header values are recorded with a placeholder for each part that varies. A signature gets its placeholder only if it is
correct, so a change to the signed content or to the key shows as a changed value.
"""

import base64
import hashlib
import hmac
import json
import re
from collections.abc import Iterator
from typing import Any

from tests.released.interface.facts import Fact, json_shape
from tests.released.interface.instance import Relay
from tests.released.interface.receiver import Request

_BODY = b'{"amount": 1.0}'
_TRACE_ID = "0af7651916cd43dd8448eb211c80319c"
_FORWARDED_HEADERS = {
    "traceparent": f"00-{_TRACE_ID}-b7ad6b7169203331-01",
    "tracestate": "vendor=value",
    "ce-specversion": "1.0",
    "ce-id": "event-1",
    "ce-source": "/billing",
    "ce-type": "forwarded",
}
_CHATS = {
    "telegram": ("telegram://-1001", "1:an-example-token"),
    "discord": ("discord://1234567890123456789", "an-example-token"),
    "slack": ("slack://T0123/B0456", "anExampleTokenForSlack00"),
}
_UNIX_TIME = r"\b\d{10}\b"
_VARIABLE_PARTS = {
    r"^msg_[0-9A-Za-z]{27}$": "<message id>",
    _UNIX_TIME: "<Unix time>",
    r"(?<=^00-)[0-9a-f]{32}": "<new trace id>",
    r"(?<=-)[0-9a-f]{16}(?=-)": "<span id>",
    r"(?<=Relay/)\S+": "<version>",
}


def collect(relay: Relay) -> Iterator[Fact]:
    for profile in ("relay", "standard", "stripe", "github", "svix", "none"):
        yield from _webhook(relay, profile, {"signature": profile})
        if profile != "none":
            yield from _webhook(relay, f"{profile}-rotating", {"signature": profile}, rotate=True)
    yield from _webhook(relay, "forwarded", {"headers": {"X-Team": "billing"}}, headers=_FORWARDED_HEADERS)
    yield from _webhook(relay, "ordered", {"ordering": "key"}, headers={"relay-ordering-key": "order-1"})
    branded = {"user_agent": "Shop-Webhooks/1", "channels": ["v1"]}
    yield from _webhook(relay, "branded", branded, headers={"relay-channels": "v1,v2"})
    yield from _pubsub(relay)
    for transport, (url, token) in _CHATS.items():
        relay.add_endpoint(transport, "", url=url, secret=token)
        _send(relay, transport, {})
        request = relay.receiver.wait_for_request(f"/{transport}/")
        yield f"{transport} path", request.path
        yield f"{transport} header content-type", request.headers["content-type"]
        yield from json_shape(f"{transport} body", json.loads(request.body))


def _pubsub(relay: Relay) -> Iterator[Fact]:
    url = "pubsub://shop-123456/orders?region=europe-west1"
    relay.add_endpoint("pubsub", "", url=url, gcp={"endpoint_url": relay.receiver.url}, ordering="key")
    _send(relay, "pubsub", {"relay-ordering-key": "order-1"})
    request = relay.receiver.wait_for_request("/v1/projects/")
    (message,) = json.loads(request.body)["messages"]
    yield "pubsub path", request.path
    yield "pubsub body is unchanged", base64.b64decode(message["data"]) == _BODY
    yield from json_shape("pubsub message", message)


def _webhook(
    relay: Relay, name: str, fields: dict[str, Any], *, rotate: bool = False, headers: dict[str, str] | None = None
) -> Iterator[Fact]:
    path = f"/webhooks/{name}/"
    endpoint = relay.add_endpoint(name, path, **fields)
    secrets = {"secret": endpoint["secret"]}
    if rotate:
        rotated = relay.call("POST", f"/v1/endpoints/{endpoint['id']}/rotate-secret")
        secrets = {"secret": rotated["secret"], "previous secret": endpoint["secret"]}
    accepted = _send(relay, name, headers or {})
    request = relay.receiver.wait_for_request(path)
    delivery_id = accepted["deliveries"][0]["id"]
    placeholders = _signatures(request, delivery_id, secrets) | {
        delivery_id: "<delivery id>",
        _TRACE_ID: "<sender's trace id>",
        accepted["receipt_id"]: "<receipt id>",
        accepted["received_at"]: "<received at>",
        accepted["journal_pos"]: "<journal position>",
        relay.receiver.url.removeprefix("http://"): "<host>",
    }
    yield f"{name} body is unchanged", request.body == _BODY
    for header, value in request.headers.items():
        yield f"{name} header {header}", _mask(value, placeholders)


def _send(relay: Relay, event_type: str, headers: dict[str, str]) -> dict[str, Any]:
    own = {"relay-event-type": event_type, "content-type": "application/json", "idempotency-key": f"key-{event_type}"}
    return relay.call("POST", "/v1/events", content=_BODY, headers=own | headers)


def _signatures(request: Request, delivery_id: str, secrets: dict[str, str | None]) -> dict[str, str]:
    """Map each signature that the documented schemes produce for a request to its placeholder."""
    timestamps = re.findall(_UNIX_TIME, " ".join(request.headers.values()))
    placeholders = {}
    for name, secret in secrets.items():
        if secret is None:
            continue
        key, decoded_key = secret.encode(), base64.b64decode(secret.removeprefix("whsec_"))
        placeholders[_sign(key, "").hex()] = f"<hex HMAC of body with {name}>"
        for timestamp in timestamps:
            placeholders[_sign(key, f"{timestamp}.").hex()] = f"<hex HMAC of time.body with {name}>"
            signed_id = request.headers.get("svix-id", delivery_id)
            standard = base64.b64encode(_sign(decoded_key, f"{signed_id}.{timestamp}.")).decode()
            placeholders[standard] = f"<base64 HMAC of id.time.body with decoded {name}>"
    return placeholders


def _sign(key: bytes, prefix: str) -> bytes:
    return hmac.digest(key, prefix.encode() + _BODY, hashlib.sha256)


def _mask(value: str, placeholders: dict[str, str]) -> str:
    for text, placeholder in placeholders.items():
        value = value.replace(text, placeholder)
    for pattern, placeholder in _VARIABLE_PARTS.items():
        value = re.sub(pattern, placeholder, value)
    return value
