"""Sign a request as Relay signs a delivery."""

import time
from datetime import UTC, datetime
from typing import get_args
from uuid import NAMESPACE_OID, uuid4, uuid5

from relay_client._signatures import Profile, signature


def sign(
    body: bytes | str,
    secret: str,
    *,
    profile: Profile = "relay",
    type: str = "test.event",  # noqa: A002 - the name in Relay's API
    delivery_id: str | None = None,
    timestamp: datetime | float | None = None,
    endpoint_id: str = "ep_test",
) -> dict[str, str]:
    """Return the headers of a delivery of `body`.

    Repeat a `delivery_id` to simulate a duplicate. `timestamp` is the time of signing, and defaults to now.
    For Ed25519, `secret` is a `whsk_` private key, and the `v2a` signature covers `endpoint_id`.
    """
    if not isinstance(body, bytes | str):
        raise TypeError("`body` must be the bytes or text that you will post, not parsed JSON.")
    if profile not in get_args(Profile):
        raise ValueError(f"Unknown profile {profile!r}. Allowed: {', '.join(get_args(Profile))}.")
    if isinstance(timestamp, datetime):
        timestamp = timestamp.timestamp()
    seconds = int(time.time() if timestamp is None else timestamp)
    delivery_id = delivery_id or str(uuid4())
    event_id = uuid5(NAMESPACE_OID, delivery_id)
    signed_id = f"msg_{event_id.hex[:27]}" if profile == "svix" else delivery_id
    prefix = {"relay": f"{seconds}.", "stripe": f"{seconds}.", "github": ""}.get(profile, f"{signed_id}.{seconds}.")
    value = _signature(profile, prefix, body.encode() if isinstance(body, str) else body, secret or "", endpoint_id)
    standard = {"webhook-id": signed_id, "webhook-timestamp": str(seconds), "webhook-signature": value}
    by_profile = {
        "relay": {"Relay-Timestamp": str(seconds), "Relay-Signature": f"v1={value}"},
        "standard": standard,
        "ed25519": standard,
        "svix": standard | {name.replace("webhook", "svix"): each for name, each in standard.items()},
        "stripe": {"Stripe-Signature": f"t={seconds},v1={value}"},
        "github": {"X-Hub-Signature-256": f"sha256={value}", "X-GitHub-Event": type, "X-GitHub-Delivery": delivery_id},
    }
    return {
        "Content-Type": "application/json",
        "Relay-Delivery-Id": delivery_id,
        "Relay-Receipt-Id": f"rcp_{event_id.hex}",
        "Relay-Event-Id": str(event_id),
        "Relay-Event-Type": type,
        "Relay-Received-At": f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%SZ}",
        "Relay-Attempt": "1",
        **by_profile[profile],
    }


def _signature(profile: Profile, prefix: str, body: bytes, secret: str, endpoint_id: str) -> str:
    if profile == "ed25519" or (profile == "svix" and secret.startswith("whsk_")):
        from relay_client._ed25519 import signatures  # noqa: PLC0415 - needs an optional dependency

        return signatures(secret.strip(), endpoint_id, prefix.encode() + body)
    value = secret and signature(profile, prefix, body, secret.strip())
    if not value:
        raise ValueError("`secret` cannot be empty. For `standard` and `svix`, it is whsec_ followed by base64.")
    return f"v1,{value}" if profile in ("standard", "svix") else value
