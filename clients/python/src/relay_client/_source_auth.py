"""Sign a request to Relay as a source.

`v1` authenticates the body. `v2` also covers the idempotency key and the tenant, so that Relay can tell another event
with an equal body from a replay.
"""

import hmac

import httpx


def signature_headers(request: httpx.Request, source: str, secret: str, timestamp: int) -> dict[str, str]:
    def mac(prefix: str) -> str:
        return hmac.digest(secret.strip().encode(), prefix.encode() + request.content, "sha256").hex()

    path = "/v1/" + request.url.path.rpartition("/v1/")[2]  # The client's URL may have a prefix.
    key, tenant = request.headers.get("Idempotency-Key", ""), request.headers.get("Relay-Tenant", "")
    v1, v2 = mac(f"{timestamp}."), mac(f"{timestamp}\n{path}\n{key}\n{tenant}\n")
    return {"Relay-Source": source, "Relay-Timestamp": str(timestamp), "Relay-Signature": f"v1={v1},v2={v2}"}
