"""Compute signatures as the guides to receiving and authentication specify them, without Relay's code."""

import base64
import hashlib
import hmac
import re
import time

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey


def _sha256(key, *parts):
    return hmac.digest(key, b".".join(part if isinstance(part, bytes) else part.encode() for part in parts), "sha256")


def source_headers(source, secret, body):
    """Return the headers with which a source signs a request."""
    timestamp = str(int(time.time()))
    signature = _sha256(secret.encode(), timestamp, body).hex()
    return {"Relay-Source": source, "Relay-Timestamp": timestamp, "Relay-Signature": f"v1={signature}"}


def aws_signature(secret_key, headers, body):
    """Return the Signature Version 4 of a POST to the path `/`."""
    scope, names = re.search(r"Credential=\w+/(\S+), ?SignedHeaders=([^,]+)", headers["Authorization"]).groups()
    lines = [f"{name}:{headers[name]}" for name in names.split(";")]
    canonical = "\n".join(["POST", "/", "", *lines, "", names, hashlib.sha256(body).hexdigest()])
    key = f"AWS4{secret_key}".encode()
    for part in scope.split("/"):
        key = _sha256(key, part)
    digest = hashlib.sha256(canonical.encode()).hexdigest()
    return _sha256(key, "\n".join(["AWS4-HMAC-SHA256", headers["X-Amz-Date"], scope, digest])).hex()


def verify_ed25519(public_keys, headers, body):
    """Raise unless there is one valid `v1a` signature for each key, in the same order."""
    signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
    for key, signature in zip(public_keys, re.findall(r"v1a,(\S+)", headers["webhook-signature"]), strict=True):
        public = Ed25519PublicKey.from_public_bytes(base64.b64decode(key.removeprefix("whpk_")))
        public.verify(base64.b64decode(signature), signed)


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
        case "ed25519":
            verify_ed25519(secrets, headers, body)  # A public key can only verify.
            return {}
        case "none":
            return {"Relay-Signature": None}
    raise ValueError(f"Unknown signature profile {profile!r}.")
