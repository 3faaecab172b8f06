"""Create endpoints and messages through the Svix-compatible API."""

MESSAGE = {"eventType": "invoice.paid", "payload": {"total": 5}}


def add_endpoint(api, url, uid, **fields):
    return api.post("/app/ada/endpoint", json={"url": url, "uid": uid, **fields}).raise_for_status().json()["id"]


def post(api, key=None, app="ada", **fields):
    return api.post(f"/app/{app}/msg", json=MESSAGE | fields, headers={"idempotency-key": key} if key else {})
