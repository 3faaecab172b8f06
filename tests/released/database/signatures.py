"""Compute signatures as the guides to receiving and authentication specify them, without Relay's code."""

import base64
import hmac
import time


def _sha256(key, *parts):
    return hmac.digest(key, b".".join(part if isinstance(part, bytes) else part.encode() for part in parts), "sha256")


def source_headers(source, secret, body):
    """Return the headers with which a source signs a request."""
    timestamp = str(int(time.time()))
    signature = _sha256(secret.encode(), timestamp, body).hex()
    return {"Relay-Source": source, "Relay-Timestamp": timestamp, "Relay-Signature": f"v1={signature}"}


def signature_headers(profile, secrets, request):
    """Return the signature header that a delivered request must have. `secrets` lists the newest secret first."""
    headers, body = request.headers, request.body
    match profile:
        case "relay":
            codes = [_sha256(secret.encode(), headers["Relay-Timestamp"], body) for secret in secrets]
            return {"Relay-Signature": ",".join(f"v1={code.hex()}" for code in codes)}
        case "standard" | "svix":
            prefix = "svix" if profile == "svix" else "webhook"
            keys = [base64.b64decode(secret.removeprefix("whsec_")) for secret in secrets]
            codes = [_sha256(key, headers[f"{prefix}-id"], headers[f"{prefix}-timestamp"], body) for key in keys]
            return {f"{prefix}-signature": " ".join(f"v1,{base64.b64encode(code).decode()}" for code in codes)}
        case "stripe":
            timestamp = headers["Stripe-Signature"].split(",")[0].removeprefix("t=")
            codes = [_sha256(secret.encode(), timestamp, body) for secret in secrets]
            return {"Stripe-Signature": ",".join([f"t={timestamp}", *(f"v1={code.hex()}" for code in codes)])}
        case "github":
            return {"X-Hub-Signature-256": f"sha256={_sha256(secrets[0].encode(), body).hex()}"}
        case "none":
            return {"Relay-Signature": None}
    raise ValueError(f"Unknown signature profile {profile!r}.")
