"""Real HTTP responses that OpenAPI omits or that are not built from its models: ingest, problems and health."""

from collections.abc import Iterator

import httpx

from tests.released.interface.facts import Fact, json_paths, json_shape
from tests.released.interface.instance import Relay
from tests.released.interface.program import wait_for

_TRANSPORT_HEADERS = {"date", "content-length", "connection", "transfer-encoding"}
_HEADERS_WITH_FIXED_VALUES = {"content-type", "cache-control", "x-content-type-options", "relay-idempotent-replay"}
_PROBLEM_FIELDS_WITH_FIXED_VALUES = {"type", "status", "code", "reason", "scope", "limit_bytes", "limit_events"}


def collect(relay: Relay) -> Iterator[Fact]:
    relay.require_credentials()
    for requests in (_health, _ingest, _ingest_problems, _api_problems, _testkit):
        for label, response in requests(relay):
            yield from _response_facts(label, response)


def _response_facts(label: str, response: httpx.Response) -> Iterator[Fact]:
    yield f"{label}: status", response.status_code
    for name, value in response.headers.items():
        if name not in _TRANSPORT_HEADERS:
            yield f"{label}: header {name}", value if name in _HEADERS_WITH_FIXED_VALUES else True
    media_type = response.headers.get("content-type", "")
    if "json" in media_type:
        # The keys of the testkit's `counts` are delivery ids.
        yield from (fact for fact in json_shape(f"{label}:", response.json()) if "$.counts." not in fact[0])
    if "problem+json" in media_type:
        for path, value in json_paths(response.json()):
            if path.removeprefix("$.") in _PROBLEM_FIELDS_WITH_FIXED_VALUES or path == "$.errors[].pointer":
                yield f"{label}: {path} is {value}", True


def _health(relay: Relay) -> Iterator[tuple[str, httpx.Response]]:
    def when_ready(url: str) -> httpx.Response:
        return wait_for(f"200 from {url}", lambda: (response := relay.http.get(url)).status_code != 503 and response)

    for process, base in (("gateway", ""), ("dispatcher", relay.dispatcher_url)):
        yield f"{process} /healthz", relay.http.get(f"{base}/healthz")
        yield f"{process} /readyz", when_ready(f"{base}/readyz")
        yield f"{process} /metrics", relay.http.get(f"{base}/metrics")
        openmetrics = {"accept": "application/openmetrics-text; version=1.0.0"}
        yield f"{process} /metrics as OpenMetrics", relay.http.get(f"{base}/metrics", headers=openmetrics)
    yield "gateway /readyz?for=intake", when_ready("/readyz?for=intake")
    yield "gateway /docs", relay.http.get("/docs")


def _ingest(relay: Relay) -> Iterator[tuple[str, httpx.Response]]:
    post = relay.http.post
    endpoint = relay.add_endpoint("ingest", "/ingest")
    event, key = {"type": "ingest"}, {"idempotency-key": "first"}
    accepted = post("/v1/events", json=event, headers=key)
    yield "event", accepted
    yield "repeated event", post("/v1/events", json=event, headers=key)
    yield "reused idempotency key", post("/v1/events", json=event | {"other": 1}, headers=key)
    yield "event with an unknown header", post("/v1/events", json=event, headers={"relay-chanels": "v1"})
    yield "batch", post("/v1/events/batch?atomic=false", json=[event | {"payload": {}}, {"payload": {}}])
    yield "payload", relay.http.get(f"/v1/receipts/{accepted.json()['receipt_id']}/payload")
    path = f"/v1/endpoints/{endpoint['id']}"
    yield "test event", post(f"{path}/test")
    yield "endpoint", relay.http.get(path)
    yield "stale If-Match", relay.http.patch(path, json={"burst": 5}, headers={"if-match": '"stale"'})


def _ingest_problems(relay: Relay) -> Iterator[tuple[str, httpx.Response]]:
    post = relay.http.post
    event = {"type": "checked"}
    relay.call("PUT", "/v1/schemas/checked/v1", json={"properties": {"amount": {"type": "integer"}}})
    yield "event that violates its schema", post("/v1/events", json=event | {"amount": "1"})
    yield "event with a short schema name", post("/v1/events", json=event, headers={"relay-schema": "v1"})
    yield "event without a type", post("/v1/events", json={})
    yield "malformed event", post("/v1/events", content="{", headers={"content-type": "application/json"})
    yield "event as plain text", post("/v1/events", content="text", headers={"content-type": "text/plain"})
    yield "event in a loop", post("/v1/events", json=event, headers={"relay-hops": "9"})
    yield "oversized batch", post("/v1/events/batch", json=[event | {"payload": 1}] * 1001)


def _api_problems(relay: Relay) -> Iterator[tuple[str, httpx.Response]]:
    get, post = relay.http.get, relay.http.post
    yield "unknown path", get("/v1/unknown")
    yield "wrong method", relay.http.delete("/v1/events")
    yield "unknown filter", get("/v1/endpoints?unknown=1")
    yield "bad cursor", get("/v1/endpoints?cursor=bad")
    yield "invalid field", post("/v1/endpoints", json={"url": relay.receiver.url, "burst": 0})
    yield "rejected URL", post("/v1/endpoints", json={"url": "ftp://127.0.0.1/"})
    yield "unknown key", get("/v1/endpoints", headers={"authorization": "Bearer unknown"})
    reader = relay.call("POST", "/v1/keys", json={"name": "reader", "scopes": ["read"]})["secret"]
    yield "key without the scope", get("/v1/audit", headers={"authorization": f"Bearer {reader}"})
    anonymous = relay.http.build_request("GET", "/v1/endpoints")
    del anonymous.headers["authorization"]
    yield "no key", relay.http.send(anonymous)


def _testkit(relay: Relay) -> Iterator[tuple[str, httpx.Response]]:
    testkit = relay.ready_line["receiver"]
    yield "testkit /received", relay.http.get(f"{testkit}/received?headers=0")
