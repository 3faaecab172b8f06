"""Under a memory limit of 512 MiB, the widest and deepest bodies are served or clearly refused.

The limit applies to each process: Relay, its sandboxes and its embedded PostgreSQL.
"""

import gzip
import re
import shutil
import time
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from types import SimpleNamespace
from uuid import uuid4

import pytest

from tests.support.installation import LOOPBACK, Installation, Service, api, eventually, free_port
from tests.support.vendor_requests import signed_request, source_fields
from tests.system.conftest import LONG_TIMEOUTS, managed
from tests.system.deployment.test_console import signed_in
from tests.system.ingest.test_vendor_events import SCRIPT, add_endpoint, new_key

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not shutil.which("prlimit"), reason="needs prlimit")]

LIMIT = 25 * 2**20
SIZE = LIMIT - 4_000
AT_ONCE = 5
DEADLINE = 240.0
JSON, FORM = "application/json", "application/x-www-form-urlencoded"
BUSY = {"overloaded", "body_timeout", "database_unavailable"}


def filled(template, unit):
    return template % (unit * (SIZE // len(unit)))


def many_keys():
    block = b"".join(b'"####%03d":0,' % each for each in range(1_000))
    return b"".join(block.replace(b"####", b"%04d" % each) for each in range(SIZE // len(block)))


# Each has a content type, a body, and whether its field `user` can be read.
SHAPES = {
    "array": (JSON, lambda: filled(b"[%b0]", b"0,"), False),
    "arrays": (JSON, lambda: filled(b'{"a":[%b0],"user":"ada"}', b"[" * 40 + b"]" * 40 + b","), True),
    "keys": (JSON, lambda: rb'{%b"a":"\ud800","user":"ada"}' % many_keys(), True),
    "deep": (JSON, lambda: b"[" * (SIZE // 2) + b"]" * (SIZE // 2), False),
    "deep-and-wide": (JSON, lambda: filled(b'{"user":"ada","a":%b%%b0%b}' % (b"[" * 500, b"]" * 500), b"{},"), True),
    "string": (JSON, lambda: filled('{"user":"ada","a":"%b😀"}'.encode(), b"x"), True),
    "fields": (FORM, lambda: filled(b"%buser=ada", b"a=&"), False),
    "binary-field": (FORM, lambda: filled(b"a=%b&user=ada", b"\xff\xff\1="), True),
    "wrapped": (FORM, lambda: filled(b'payload={"a":[%b0],"user":"ada"}', b"[],"), True),
}


@pytest.fixture(scope="module")
def running(request, tmp_path_factory):
    settings = LONG_TIMEOUTS | {
        "RELAY_BIND": f"{LOOPBACK}:{free_port()}",
        "RELAY_METRICS_BIND": f"{LOOPBACK}:{free_port()}",
        "RELAY_MAX_PAYLOAD_BYTES": str(LIMIT),
        "RELAY_MAX_BATCH_BYTES": str(LIMIT),
    }
    for installation in managed(Installation(tmp_path_factory.mktemp("memory"), None, settings), request):
        log, limit = installation.directory / "up.log", ("prlimit", f"--data={512 * 2**20}")
        relay = Service("up", ("up", "--single-process"), installation.environment, log, limit)
        installation.services.append(relay)
        relay.start()
        with api(relay) as operator:
            operator.headers["authorization"] = new_key(operator, scopes=["operator"])
            yield SimpleNamespace(relay=relay, operator=operator)


@pytest.fixture
def client(running):
    """The admin of a new organization. Afterward, no process may have run out of memory."""
    logged = running.relay.log.stat().st_size
    tenant = running.operator.post("/v1/tenants", json={"name": "Acme", "kind": "organization"}).json()["id"]
    with api(running.relay) as opened:
        opened.timeout = DEADLINE
        opened.headers["authorization"] = new_key(running.operator, scopes=["admin"], tenant=tenant)
        opened.headers["connection"] = "close"
        yield opened
    assert running.relay.is_running()
    assert not re.findall(rb".*(?:MemoryError|out of memory|met_bug).*", running.relay.log.read_bytes()[logged:])


def is_busy(response):
    return response.status_code in (408, 503) and response.json()["code"] in BUSY


def at_once(call, status, copies=AT_ONCE):
    """Make concurrent calls, and return the served ones. If all are refused, a later one must be served."""
    with ThreadPoolExecutor(copies) as pool:
        responses = list(pool.map(lambda _: call(), range(copies)))
    deadline = time.monotonic() + DEADLINE
    while not (served := [each for each in responses if not is_busy(each)]):
        assert time.monotonic() < deadline, responses[0].text
        time.sleep(int(responses[0].headers.get("retry-after", 1)))
        responses = [call()]
    assert [(each.status_code, each.text[:300]) for each in served if each.status_code != status] == []
    return served


def sender(client, source, body, content_type, *, is_gzipped, secret=None):
    headers = {"content-type": content_type} | ({"content-encoding": "gzip"} if is_gzipped else {})
    signed = signed_request("github", source["ingest_url"], body, secret=secret, headers=headers)
    content = gzip.compress(body, 1) if is_gzipped else body

    def send():
        headers = {**signed.headers, "x-github-delivery": uuid4().hex, "authorization": ""}
        return client.post(signed.url, headers=headers, content=content)

    return send


@pytest.mark.parametrize("shape", SHAPES)
async def test_a_vendors_body_is_filtered_delivered_and_shown(running, client, receiver, shape):
    content_type, build, has_user = SHAPES[shape]
    body, places = build(), {"subject_from": "body:a.0", "ordering_key_from": "body:user"}
    source = client.post("/v1/sources", json={"name": shape, **source_fields("github"), **places}).json()
    add_endpoint(client, receiver.url(), name="all")
    script = {"code": SCRIPT, "enabled": True}
    scripted = add_endpoint(client, receiver.url("/ok/script"), name="script", transformation=script)["id"]
    pulled = client.post("/v1/endpoints", json={"transport": "pull"}).json()["id"]
    for user in ("ada", "bob"):
        fields = {"name": user, "transport": "pull", "filter": {"data": {"user": user}}}
        client.post("/v1/endpoints", json=fields).raise_for_status()

    accepted = 0
    for is_gzipped in (False, True):
        at_once(sender(client, source, body, content_type, is_gzipped=is_gzipped, secret="guess"), 401)
        accepted += len(at_once(sender(client, source, body, content_type, is_gzipped=is_gzipped), 200))

    receipt = client.get("/v1/receipts").json()["data"][0]["receipt_id"]
    names = {each["consumer"] for each in client.get(f"/v1/receipts/{receipt}").json()["deliveries"]}
    if shape != "array":  # Searching its elements exceeds the work limit, so every filter matches.
        assert names & {"ada", "bob"} == ({"ada"} if has_user else set())
    for response in at_once(lambda: client.post(f"/v1/endpoints/{pulled}/receive", json={}), 200):
        for each in response.json()["data"]:
            is_intact = b64decode(each["payload_base64"]) == body
            assert (is_intact, each["ordering_key"]) == (True, "ada" if has_user else None)
    view_everywhere(running, client, receipt, scripted, body)
    arrivals = await receiver.wait_for_async(accepted, DEADLINE, "/ok")
    assert {each.body == body for each in arrivals} == {True}

    async def has_script_ended():
        deliveries = client.get(f"/v1/receipts/{receipt}").json()["deliveries"]
        return any(each["consumer"] == "script" and each["status"] in ("dead", "delivered") for each in deliveries)

    await eventually(has_script_ended, DEADLINE, "the script has run or failed")


def view_everywhere(running, client, receipt, endpoint, body):
    downloads = at_once(lambda: client.get(f"/v1/receipts/{receipt}/payload"), 200)
    assert {each.content == body for each in downloads} == {True}
    at_once(lambda: client.post("/v1/listen", json={"receipt_id": receipt}), 200, 3)
    at_once(lambda: client.get("/v1/receipts", params={"search": "3"}), 200, 1)
    at_once(lambda: client.post(f"/v1/endpoints/{endpoint}/filter/test", json={"filter": {"data": {"a": 1}}}), 200, 1)
    at_once(lambda: client.post(f"/v1/endpoints/{endpoint}/transformation/test", json={"receipt_id": receipt}), 200, 2)
    with closing(signed_in(running.relay, client.headers["authorization"].removeprefix("Bearer "))) as browser:
        at_once(lambda: browser.get(f"/console/receipts/{receipt}", timeout=DEADLINE), 200)


def test_an_applications_wide_bodies_are_stored_or_refused(client):
    def post(path, body, status, copies=AT_ONCE, content_type=JSON):
        return at_once(lambda: client.post(path, content=body, headers={"content-type": content_type}), status, copies)

    wide = filled(b'{"type":"a.b","a":[%b0]}', b"{},")
    post("/v1/events", wide, 202)
    post("/v1/events", filled(b'{"type":"a.b","a":%b', b"["), 400)
    post("/v1/events/batch", filled(b"[%b0]", b"0,"), 413)
    post("/v1/events/batch", b'[{"type":"a.b","payload":%b}]' % wide, 202)
    event = b'{%b"specversion":"1.0","id":"1","source":"/a","type":"a.b"}' % many_keys()
    post("/v1/events", event, 202, 1, "application/cloudevents+json")

    messages = f"/api/v1/app/{client.post('/api/v1/app', json={'name': 'Ada'}).json()['id']}/msg"
    post(messages, b'{"eventType":"a.b","payload":%b}' % wide, 202)
    at_once(lambda: client.get(messages), 200)
    post(messages, b'{"eventType":"a.b","payload":{},"transformationsParams":%b}' % wide, 422)
    post("/api/v1/app", wide, 422)

    client.put("/v1/schemas/a.b/v1", json={"required": ["absent"]}).raise_for_status()
    client.headers["relay-schema"] = "a.b/v1"
    post("/v1/events", wide, 422)
