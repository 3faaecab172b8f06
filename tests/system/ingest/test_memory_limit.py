"""The widest and deepest bodies are served or clearly refused, within 512 MiB for a worker and 768 MiB in total.

Relay sizes itself by `RLIMIT_DATA`, as it would by a container's limit. The test samples the memory that a container
could not reclaim, summed over Relay, its sandboxes and its embedded PostgreSQL. A higher limit enlarges Relay's
buffers, so each test runs under both limits.
"""

import gzip
import re
import shutil
import threading
import time
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path
from types import SimpleNamespace
from uuid import uuid4

import pytest

from relay.portability.processes import list_processes
from tests.support.installation import LOOPBACK, Installation, Service, api, free_port
from tests.support.vendor_requests import signed_request, source_fields
from tests.system.conftest import LONG_TIMEOUTS, managed
from tests.system.deployment.browsing import signed_in
from tests.system.ingest.vendor_installation import ALL_TYPES, SCRIPT, add_endpoint, new_key

pytestmark = [
    pytest.mark.slow,
    pytest.mark.real_start,
    pytest.mark.skipif(not shutil.which("prlimit"), reason="needs prlimit"),
]

WORKER_MEMORY = 512 * 2**20
TOTAL_MEMORY = 768 * 2**20
LIMIT = 25 * 2**20
SIZE = LIMIT - 4_000
AT_ONCE = 4
DEADLINE = 120.0
JSON = "application/json"
BUSY = {"overloaded", "body_timeout", "database_unavailable"}


def filled(template, unit):
    return template % (unit * (SIZE // len(unit)))


SHAPES = {
    "wide": lambda: filled(b'{"a":[%b0],"user":"ada"}', b"0,"),
    "keys": lambda: b'{%b"user":"ada"}' % b"".join(b'"%06x":0,' % number for number in range(SIZE // 11)),
    "deep": lambda: b"[" * (SIZE // 2) + b"]" * (SIZE // 2),
}


def unreclaimable_bytes(pid):
    with suppress(FileNotFoundError, ProcessLookupError):
        text = Path(f"/proc/{pid}/smaps_rollup").read_text(encoding="ascii")
        return 1024 * sum(map(int, re.findall(r"Pss_(?:Anon|Shmem): +(\d+)", text)))
    return 0


def peak_memory(pid, stop):
    peak = 0
    while not stop.is_set():
        family, processes = [pid], list_processes()
        for parent in family:
            family += [each.pid for each in processes if each.parent == parent]
        for _ in range(4):
            peak = max(peak, sum(map(unreclaimable_bytes, family)))
            stop.wait(0.2)
    return peak


@pytest.fixture(scope="module", params=[WORKER_MEMORY, TOTAL_MEMORY], ids=["512MiB", "768MiB"])
def running(request, tmp_path_factory):
    settings = LONG_TIMEOUTS | {
        "RELAY_BIND": f"{LOOPBACK}:{free_port()}",
        "RELAY_METRICS_BIND": f"{LOOPBACK}:{free_port()}",
        "RELAY_MAX_PAYLOAD_BYTES": str(LIMIT),
        "RELAY_MAX_BATCH_BYTES": str(LIMIT),
    }
    for installation in managed(Installation(tmp_path_factory.mktemp("memory"), None, settings), request):
        log, limit = installation.directory / "up.log", ("prlimit", f"--data={request.param}")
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
        with ThreadPoolExecutor(1) as pool:
            peak = pool.submit(peak_memory, running.relay.pid, stop := threading.Event())
            yield opened
            stop.set()
    assert LIMIT < peak.result() < TOTAL_MEMORY
    assert running.relay.is_running()
    assert not re.findall(
        rb".*(?:MemoryError|out of memory|met_bug|never retrieved).*", running.relay.log.read_bytes()[logged:]
    )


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


def sender(client, source, body, content_type=JSON, *, is_gzipped, secret=None):
    headers = {"content-type": content_type} | ({"content-encoding": "gzip"} if is_gzipped else {})
    signed = signed_request("github", source["ingest_url"], body, secret=secret, headers=headers)
    content = gzip.compress(body, 1) if is_gzipped else body

    def send():
        headers = {**signed.headers, "x-github-delivery": uuid4().hex, "authorization": ""}
        return client.post(signed.url, headers=headers, content=content)

    return send


def new_source(client):
    places = {"subject_from": "body:a.0", "ordering_key_from": "body:user"}
    return client.post("/v1/sources", json={"name": "github", **source_fields("github"), **places}).json()


@pytest.mark.parametrize("shape", SHAPES)
def test_a_compressed_body_is_read_and_filtered(client, shape):
    body, source = SHAPES[shape](), new_source(client)
    for user in ("ada", "bob"):
        fields = {"name": user, "transport": "pull", "event_types": ALL_TYPES, "filter": {"data": {"user": user}}}
        client.post("/v1/endpoints", json=fields).raise_for_status()

    at_once(sender(client, source, body, is_gzipped=True, secret="guess"), 401, 2)
    at_once(sender(client, source, body, is_gzipped=True), 200, 2)

    receipt = client.get("/v1/receipts").json()["data"][0]["receipt_id"]
    reasons = {each["consumer"]: each["reason"] for each in client.get(f"/v1/receipts/{receipt}").json()["deliveries"]}
    assert reasons == ({"ada": "unfilterable", "bob": "unfilterable"} if shape == "deep" else {"ada": None})


def test_a_wide_form_is_stored_or_refused(client):
    body, source, form = filled(b"%buser=ada", b"a=&"), new_source(client), "application/x-www-form-urlencoded"
    client.post(
        "/v1/endpoints", json={"transport": "pull", "event_types": ALL_TYPES, "filter": {"data": {"user": "ada"}}}
    ).raise_for_status()

    at_once(sender(client, source, body, form, is_gzipped=True, secret="guess"), 401)
    at_once(sender(client, source, body, form, is_gzipped=True), 200)


async def test_bodies_arrive_while_others_are_delivered_and_shown(running, client, receiver):
    body, source = filled('{"user":"ada","a":"%b😀"}'.encode(), b"x"), new_source(client)
    add_endpoint(client, receiver.url(), name="all")
    script = {"code": SCRIPT, "enabled": True}
    scripted = add_endpoint(client, receiver.url("/ok/script"), name="script", transformation=script)["id"]
    pulled = client.post(
        "/v1/endpoints", json={"transport": "pull", "event_types": ALL_TYPES, "filter": {"data": {"user": "ada"}}}
    ).json()["id"]
    send = sender(client, source, body, is_gzipped=False)
    accepted = len(at_once(send, 200))
    receipt = client.get("/v1/receipts").json()["data"][0]["receipt_id"]

    with ThreadPoolExecutor(3) as pool:
        signed = pool.submit(at_once, send, 200)
        forged = pool.submit(at_once, sender(client, source, body, is_gzipped=False, secret="x"), 401)
        waiting = {"wait_seconds": 10}  # Otherwise, a call returns nothing while the other has the deliveries locked.
        pulls = pool.submit(at_once, lambda: client.post(f"/v1/endpoints/{pulled}/receive", json=waiting), 200, 2)
        view_everywhere(running, client, receipt, scripted, body)
    forged.result()
    accepted += len(signed.result())
    received = [each for response in pulls.result() for each in response.json()["data"]]
    assert {(b64decode(each["payload_base64"]) == body, each["ordering_key"]) for each in received} == {(True, "ada")}
    arrivals = await receiver.wait_for_async(accepted, DEADLINE, "/ok")
    assert {each.body == body for each in arrivals} == {True}


def view_everywhere(running, client, receipt, endpoint, body):
    downloads = at_once(lambda: client.get(f"/v1/receipts/{receipt}/payload"), 200)
    assert {each.content == body for each in downloads} == {True}
    at_once(lambda: client.post("/v1/listen", json={"receipt_id": receipt}), 200, 1)
    at_once(lambda: client.get("/v1/receipts", params={"search": "absent"}), 200)
    at_once(lambda: client.post(f"/v1/endpoints/{endpoint}/filter/test", json={"filter": {"data": {"a": 1}}}), 200, 1)
    at_once(lambda: client.post(f"/v1/endpoints/{endpoint}/transformation/test", json={"receipt_id": receipt}), 200, 1)
    with closing(signed_in(running.relay, client.headers["authorization"].removeprefix("Bearer "))) as browser:
        at_once(lambda: browser.get(f"/console/receipts/{receipt}", timeout=DEADLINE), 200)


def test_an_applications_wide_bodies_are_stored_or_refused(client):
    def post(path, body, status, copies=1):
        return at_once(lambda: client.post(path, content=body, headers={"content-type": JSON}), status, copies)

    wide = filled(b'{"type":"a.b","a":[%b0]}', b"{},")
    post("/v1/events", wide, 202, AT_ONCE)
    post("/v1/events", filled(b'{"type":"a.b","a":%b', b"["), 400)
    post("/v1/events/batch", filled(b"[%b0]", b"0,"), 413)
    post("/v1/events/batch", b'[{"type":"a.b","payload":%b}]' % wide, 202)

    messages = f"/api/v1/app/{client.post('/api/v1/app', json={'name': 'Ada'}).json()['id']}/msg"
    post(messages, b'{"eventType":"a.b","payload":%b}' % wide, 202)
    at_once(lambda: client.get(messages), 200, 2)
    post(messages, b'{"eventType":"a.b","payload":{},"transformationsParams":%b}' % wide, 422)
    post("/api/v1/app", wide, 422)

    client.put("/v1/schemas/a.b/v1", json={"required": ["absent"]}).raise_for_status()
    client.headers["relay-schema"] = "a.b/v1"
    post("/v1/events", wide, 422)
