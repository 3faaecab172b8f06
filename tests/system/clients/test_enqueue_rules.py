"""`enqueue` takes an event exactly if a gateway that is set up for that event accepts it."""

import json
import sqlite3
from contextlib import closing

import httpx
import pytest

from relay_client import outbox

TEXTS = [
    *(form.format(each) for each in [*map(chr, range(128)), *"ë\xa0\u200b😀\ud800٣"] for form in ("{}", "a{}b", "a{}")),
    *("x" * length for length in (0, 128, 129, 255, 256, 257)),
    *(" a", ".a", "..", "...", "a..b", "😀" * 255, "relayx", 1, True),
    *("acct_" + rest for rest in ("", "a", "a.b", "x" * 64, "x" * 65)),
]
SCHEMAS = ["", "s", "v1", "/v1", "t/v1", *(f"s/{v}" for v in ("v1", "v0", "v01", "V1", "v1\n", "v٣", "v1000000000"))]
PAYLOADS = [
    *(b"", b" ", b"null", b" 1\n", b"NaN", b"01", b"1e999", b"9" * 5000, b"[1,]", b'{"a":1,"a":2}', b"\xef\xbb\xbf1"),
    *(b'"\\ud800"', b'"\\u0000"', b'"\n"', b'"\xff"', b'"\xed\xa0\x80"', b'"\\x"', "1".encode("utf-16")),
    *(b"[" * depth + b"]" * depth for depth in (500, 200_000)),
]
EVENTS = [
    *({name: text} for name in ("type", "tenant", "idempotency_key", "ordering_key", "subject") for text in TEXTS),
    *({"type": "relay.x", "tenant": tenant} for tenant in ("a", "acct_a")),
    *({"type": "s", "schema": schema} for schema in SCHEMAS),
]


@pytest.fixture
def enqueues():
    def enqueues(event):
        try:
            outbox.enqueue(db, **event)
        except (TypeError, ValueError):
            return False
        return True

    with closing(sqlite3.connect(":memory:")) as db:
        outbox.create_table(db)
        yield enqueues


def set_up(api):
    """Create the schemas and every tenant that can exist, and act as an organization that can reach them all."""

    def use_new_key(tenant):
        created = api.post("/v1/keys", json={"name": "a", "scopes": ["operator"]}, headers={"Relay-Tenant": tenant})
        api.headers["Authorization"] = f"Bearer {created.raise_for_status().json()['secret']}"

    use_new_key("acct_default")
    for text in TEXTS:
        if str(text).startswith("acct_"):
            api.post("/v1/tenants", json={"id": text, "name": "a"})
    organization = {"id": "acct_org", "name": "a", "kind": "organization"}
    api.post("/v1/tenants", json=organization).raise_for_status()
    use_new_key("acct_org")
    for text in TEXTS:
        api.post("/v1/tenants", content=json.dumps({"uid": text, "name": "a"}))
    for name in ("s/v1", "t/v1"):
        api.put(f"/v1/schemas/{name}", json={}).raise_for_status()


def accepts(api, events):
    items = []
    for event in events:
        fields = {name.replace("idempotency_key", "event_id"): event[name] for name in event if name != "payload"}
        items.append(b'%b,"payload":%b}' % (json.dumps(fields).encode()[:-1], event["payload"]))
    response = api.post("/v1/events/batch", content=b"[%b]" % b",".join(items))
    if response.status_code == 400:
        return [False]
    return ["error" not in each for each in response.raise_for_status().json()["data"]]


def test_enqueue_agrees_with_the_gateway(long_timeouts, enqueues):
    events = [{"type": "a", "payload": b"{}"} | each for each in EVENTS]
    batches = [events[start : start + 200] for start in range(0, len(events), 200)]
    batches += [[{"type": "a", "payload": each}] for each in PAYLOADS]
    url = long_timeouts.gateway().url
    with httpx.Client(base_url=url, headers={"Content-Type": "application/json"}, timeout=60) as api:
        set_up(api)
        results = [pair for batch in batches for pair in zip(batch, accepts(api, batch), strict=True)]
    assert [(event, accepted) for event, accepted in results if enqueues(event) != accepted] == []


@pytest.mark.slow
def test_the_size_limit_is_the_highest_setting(enqueues):
    limit = 64 * 1024 * 1024
    assert [enqueues({"type": "a", "payload": "x" * (size - 2)}) for size in (limit, limit + 1)] == [True, False]
