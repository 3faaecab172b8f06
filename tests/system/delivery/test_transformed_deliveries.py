"""Real dispatchers send only a script's output, and every attempt runs the current script."""

import json
import re
import signal
from base64 import b64encode
from datetime import datetime
from hashlib import sha256
from uuid import uuid4

import pytest

from relay.broker.address import DEFAULT_STREAM
from tests.cli.conftest import Shell, run_on_terminal
from tests.support.installation import add_endpoint, api, eventually, kill, metrics, post
from tests.support.processes import children
from tests.support.servers.stream_server import StreamServer, valkey
from tests.support.vendors import STANDARD_PYPI, STRIPE_PYPI
from tests.system.faults.broker_modes import wait_for_mode, wait_until_empty

DEADLINE = 60.0
PRIVATE = "private-4f9a1c"
BODY = b'{"id": 9007199254740993, "private": "%s"}' % PRIVATE.encode()
VOLATILE = "w.payload = {id: w.payload.id, at: Date.now(), draw: Math.random()}"
HOURLY = {"max_attempts": 6, "base_seconds": 3600, "max_seconds": 3600, "window_seconds": 86400}


def script(statements, **variables):
    return {"code": f"function handler(w) {{\n{statements};\nreturn w }}", "variables": variables, "enabled": True}


class Endpoint:
    """An endpoint with its own event type."""

    def __init__(self, gateway, url, transformation, **fields):
        self.gateway, self.type = gateway, f"shape.t{uuid4().hex}"
        self.shown = add_endpoint(gateway, url, event_types=[self.type], transformation=transformation, **fields)
        self.path = f"endpoints/{self.shown['id']}"

    def call(self, method, path, body=None):
        with api(self.gateway) as client:
            response = client.request(method, f"/v1/{path}", json=body)
        assert response.is_success, response.text
        return response.content and response.json()

    def edit(self, transformation):
        self.call("PATCH", self.path, {"transformation": transformation})

    def post(self, body=BODY, **headers):
        return post(self.gateway, body, relay_event_type=self.type, **headers).json()["deliveries"][0]["id"]

    async def until(self, delivery, status, attempts=1):
        async def check():
            found = self.call("GET", f"deliveries/{delivery}")
            found["attempts"] = [each for each in found["attempts"] if each["outcome_class"] != "deferred"]
            return (found["status"], len(found["attempts"])) == (status, attempts) and found

        return await eventually(check, DEADLINE, f"the delivery is {status} after {attempts} attempts")


@pytest.mark.slow
@pytest.mark.real_start
async def test_retries_are_identical_across_dispatchers_and_a_crash(installation, vendors, receiver):
    gateway, first = installation.gateway(), installation.dispatcher()
    cases = []
    for library in (STANDARD_PYPI, STRIPE_PYPI):
        hook = vendors.hook(library, "transformed")
        endpoint = Endpoint(gateway, hook.url, script(VOLATILE), signature=library.profile, retry=HOURLY)
        hook.trust(endpoint.shown["secret"], busy=2)
        delivery = endpoint.post()
        await endpoint.until(delivery, "pending")
        cases.append((endpoint, hook, delivery))
    interrupted = Endpoint(gateway, receiver.url("/hang"), script(VOLATILE))
    interrupted.post()
    await receiver.wait_for_async(1, DEADLINE)
    kill(first.worker(), signal.SIGKILL)
    first.kill()
    interrupted.call("PATCH", interrupted.path, {"url": receiver.url()})
    await installation.fetch("update deliveries set lease_until = now() where status = 'in_flight'")
    installation.dispatcher()

    for endpoint, hook, delivery in cases:
        for attempt, status in ((2, "pending"), (3, "delivered")):
            await installation.fetch("update deliveries set due_at = now() where id = $1", delivery)
            shown = await endpoint.until(delivery, status, attempt)
        runs = [each["transformation"] for each in shown["attempts"]]
        digest = sha256(runs[-1]["output"].encode()).hexdigest()
        assert json.loads(runs[-1]["output"])["id"] == 9007199254740993
        assert [(each.status, each.sha256) for each in hook.seen()] == [(503, digest), (503, digest), (204, digest)]
        assert {(each["revision"], each["output_sha256"], each["verified"]) for each in runs} == {(1, digest, True)}
    before, after = await receiver.wait_for_async(2, DEADLINE)
    assert before.body == after.body != BODY


@pytest.mark.slow
@pytest.mark.real_start
async def test_rate_limit_holds_while_the_worker_starts(installation, receiver):
    gateway = installation.gateway()
    installation.dispatcher()
    endpoint = Endpoint(gateway, receiver.url(), None, rate_per_second=5, burst=1)
    await endpoint.until(endpoint.post(), "delivered")  # An endpoint that has responded gets several slots.
    endpoint.edit(script("w.payload = 1"))
    deliveries = [endpoint.post() for _ in range(4)]
    shown = [await endpoint.until(each, "delivered") for each in deliveries]
    sent_at = [datetime.fromisoformat(each["attempts"][0]["at"]).timestamp() for each in shown]
    assert max(sent_at) - min(sent_at) > 2.5 / 5


async def test_every_attempt_runs_the_current_script(running, receiver):
    code = "w.headers = {'x-key': w.env.KEY}; w.payload = [1]"
    endpoint = Endpoint(running.gateway, receiver.url("/status/503"), script(code, KEY="revoked-token"), retry=HOURLY)
    delivery = endpoint.post()
    await endpoint.until(delivery, "pending")
    other_code = code.replace("[1]", "[2]")
    edits = [script(code, KEY="new-token"), script(other_code, KEY="new-token"), None, script(code, KEY="new-token")]
    for attempt, edited in enumerate(edits, 2):
        endpoint.edit(edited)
        await running.installation.fetch("update deliveries set due_at = now() where id = $1", delivery)
        shown = await endpoint.until(delivery, "pending", attempt)

    arrivals = receiver.received()
    assert [each.body for each in arrivals] == [b"[1]", b"[1]", b"[2]", BODY, b"[1]"]
    assert [b"revoked-token" in each.header_lines for each in arrivals] == [True, False, False, False, False]
    runs = {each["attempt"]: each["transformation"] for each in shown["attempts"]}
    revisions = {attempt: run and run["revision"] for attempt, run in runs.items()}
    assert revisions == {1: 1, 2: 2, 3: 3, 4: None, 5: 4}


async def test_catalog_example_is_marked_as_a_test(running, receiver):
    endpoint = Endpoint(running.gateway, receiver.url(), script("w.payload = [1]"))
    endpoint.call("PUT", f"event-types/{endpoint.type}", {"example": {"id": 1}})
    sample = endpoint.call("POST", f"{endpoint.path}/test", {"type": endpoint.type})
    await endpoint.until(sample["deliveries"][0]["id"], "delivered")
    await endpoint.until(endpoint.post(), "delivered")
    assert [b"relay-test: true" in each.header_lines.lower() for each in receiver.received()] == [True, False]


async def test_script_shapes_the_request(running, receiver):
    code = "w.method = 'PUT'; w.url += '?id=' + w.payload.id; w.headers = {'x-key': w.env.KEY}; w.payload = [1]"
    endpoint = Endpoint(running.gateway, receiver.url(), script(code, KEY="from-script"), headers={"X-Key": "replaced"})
    (attempt,) = (await endpoint.until(endpoint.post(), "delivered"))["attempts"]
    (arrival,) = receiver.received()
    assert (arrival.method, arrival.query, arrival.body) == ("PUT", "id=9007199254740993", b"[1]")
    assert b"from-script" in arrival.header_lines
    assert b"replaced" not in arrival.header_lines
    request = attempt["request"]
    assert request["headers"]["Content-Digest"] == f"sha-256=:{b64encode(sha256(b'[1]').digest()).decode()}:"
    assert request["headers"]["Content-Digest"].encode() in arrival.header_lines
    assert (request["method"], request["headers"]["x-key"], request["body_is_payload"]) == ("PUT", "***", False)


async def test_output_that_cannot_be_reproduced_is_not_shown(running, receiver):
    endpoint = Endpoint(running.gateway, receiver.url(), script("w.payload = [w.url]"))
    delivery = endpoint.call("POST", f"{endpoint.path}/test")["deliveries"][0]["id"]
    await endpoint.until(delivery, "delivered")
    assert json.loads(receiver.bodies()[0]) == [receiver.url()]
    endpoint.call("PATCH", endpoint.path, {"url": receiver.url("/ok?moved")})
    (attempt,) = (await endpoint.until(delivery, "delivered"))["attempts"]
    run = attempt["transformation"]
    assert (run["verified"], run["output"], attempt["request"]) == (False, None, None)


@pytest.mark.parametrize(
    "statements",
    [
        "for (;;) {}",
        "new ArrayBuffer(1e9)",
        "(function f() { f() })()",
        "/(a+)+$/.test('a'.repeat(60) + 'b')",
        "w.payload = ['x'.repeat(2e7)]",
    ],
)
async def test_runaway_script_makes_a_dead_letter(running, receiver, statements):
    endpoint = Endpoint(running.gateway, receiver.url(), script(statements))
    assert (await endpoint.until(endpoint.post(), "dead"))["reason"] == "transformation_failed"
    assert not receiver.received()


@pytest.mark.slow
async def test_waiting_for_a_worker_is_not_a_failure(installation, receiver):
    large = json.dumps({"text": "x" * 140_000}).encode()  # Only the workers for slow scripts take this size.
    gateway = installation.gateway()
    for _ in range(6):
        add_endpoint(gateway, receiver.url(), transformation=script("w.payload = []"), retry={"max_attempts": 1})
    for _ in range(4):
        post(gateway, large, relay_event_type="report.ready").raise_for_status()
    await installation.fetch("update endpoint_state set answered_at = now()")
    dispatcher = installation.dispatcher()
    await installation.wait_until_delivered(4, DEADLINE)
    samples = metrics(dispatcher)
    assert samples['relay_deliveries_handed_back_total{reason="script"}'] > 0
    assert samples['relay_deliveries_handed_back_total{reason="local"}'] == 0
    assert await installation.value("select max(attempts) from deliveries") == 1


async def test_failures_spare_the_breaker_and_a_redrive_uses_the_current_script(running, receiver):
    endpoint = Endpoint(running.gateway, receiver.url(), script("throw Error('no ' + w.env.KEY.slice(2))", KEY=PRIVATE))
    for delivery in [endpoint.post() for _ in range(12)]:
        dead = await endpoint.until(delivery, "dead")
    assert dead["last_error"].endswith("no *** (line 2)")
    assert endpoint.call("GET", f"receipts/{dead['receipt_id']}")["diagnosis"]["code"] == "transformation_failed"
    assert endpoint.call("GET", endpoint.path).items() >= {"health": "failing", "last_error": dead["reason"]}.items()
    state = """select breaker::text, failures, failing_reported_at is not null,
                      describe_delivery(failed_delivery) #>> '{last_attempt,error_class}'
               from endpoint_state where endpoint_id = $1"""
    (row,) = await running.installation.fetch(state, endpoint.shown["id"].partition("_")[2])
    assert tuple(row) == ("closed", 0, True, "transformation_failed")
    for attempt, current in ((2, script("w.payload = [2]")), (3, None)):
        endpoint.edit(current)
        endpoint.call("POST", f"deliveries/{delivery}/redrive")
        await endpoint.until(delivery, "delivered", attempt)
    assert receiver.bodies() == [b"[2]", BODY]


async def test_cancel_completes_the_delivery_and_releases_its_key(running, receiver):
    cancel = script("w.cancel = 'private' in w.payload")
    endpoint = Endpoint(running.gateway, receiver.url(), cancel, ordering="endpoint", ack="explicit")
    canceled, following = endpoint.post(), endpoint.post(b"{}")
    assert not (await endpoint.until(following, "in_flight"))["canceled"]
    shown = await endpoint.until(canceled, "delivered")
    receipt = endpoint.call("GET", f"receipts/{shown['receipt_id']}")
    assert (receipt["state"], receipt["diagnosis"]["code"], shown["canceled"]) == ("closed", "canceled", True)
    assert (shown["attempts"][0]["request"], receiver.bodies()) == (None, [b"{}"])


async def test_cancellation_is_not_reported_as_a_success(installation, receiver):
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    endpoint = Endpoint(gateway, receiver.url(), script("w.cancel = true"))
    delivery = await endpoint.until(endpoint.post(), "delivered")
    assert dispatcher.stop() == 0  # This flushes its statistics.
    assert await installation.value("select count(*) from recent_attempts") == 0
    assert endpoint.call("GET", endpoint.path)["health"] == "unknown"
    assert endpoint.call("GET", f"{endpoint.path}/health")["rates"]["attempts"] == 0
    with api(gateway) as client:
        assert client.get("/v1/attempts/export?format=jsonl").json()["outcome"] == "canceled"
        shell = Shell(RELAY_URL=str(client.base_url))
    receipt = ("events", "show", delivery["receipt_id"])
    for command in (receipt, (*receipt, "--watch"), ("events", "list"), ("deliveries", "show", delivery["id"])):
        output = run_on_terminal(shell, *command)
        assert "canceled" in output.lower()
        assert not re.search(r"\b(delivered|success|acked|ack)\b", output), output


@pytest.mark.parametrize("number", [signal.SIGKILL, pytest.param(signal.SIGSTOP, marks=pytest.mark.slow)])
async def test_lost_or_stalled_worker_costs_no_attempt(installation, receiver, number):
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    endpoint = Endpoint(gateway, receiver.url(), script("w.payload = []"), retry=HOURLY | {"max_attempts": 1})
    await endpoint.until(endpoint.post(), "delivered")
    workers = children(dispatcher.worker())
    assert workers
    for worker in workers:
        kill(worker, number)
    for _ in range(5):
        endpoint.post()
    await installation.wait_until_delivered(6, DEADLINE)
    assert receiver.bodies() == [b"[]"] * 6
    assert dispatcher.stop() == 0


@pytest.mark.slow
async def test_every_outcome_settles_its_broker_message(installation, receiver, tmp_path):
    with StreamServer(valkey(), tmp_path / "broker") as broker:
        gateway, dispatcher = installation.gateway(), installation.dispatcher(broker_url=broker.url)
        await wait_for_mode(dispatcher, 1)
        for statements, status in (
            ("w.payload = [1]", "delivered"),
            ("w.cancel = true", "delivered"),
            ("w.a.b", "dead"),
        ):
            endpoint = Endpoint(gateway, receiver.url(), script(statements))
            delivery = endpoint.post()
            await endpoint.until(delivery, status)
        endpoint.edit(script("w.payload = [2]"))
        endpoint.call("POST", f"deliveries/{delivery}/redrive")
        await endpoint.until(delivery, "delivered", 2)
        await wait_until_empty(broker)
        assert broker.client.xinfo_stream(DEFAULT_STREAM)["entries-added"] > 0
        assert receiver.bodies() == [b"[1]", b"[2]"]
        assert dispatcher.stop() == 0


async def stored_text(installation):
    tables = "select format('select t::text from %I t', tablename) from pg_tables where schemaname = 'public'"
    rows = await installation.fetch(" union all ".join(row[0] for row in await installation.fetch(tables)))
    return "\n".join(row[0] for row in rows)


@pytest.mark.parametrize("removal", ["erasure", pytest.param("expiry", marks=pytest.mark.slow)])
async def test_removed_payload_leaves_no_trace(installation, receiver, removal):
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    endpoint = Endpoint(gateway, receiver.url(), script("throw new Error(w.payload.private)"))
    delivery = endpoint.post()
    assert PRIVATE in (await endpoint.until(delivery, "dead"))["last_error"]
    endpoint.edit(script("const p = w.payload.private; console.log(p); w.url += '?' + p; w.payload = [p]"))
    endpoint.call("POST", f"deliveries/{delivery}/redrive")
    receipt = f"receipts/{(await endpoint.until(delivery, 'delivered', 2))['receipt_id']}"
    traces = [PRIVATE, PRIVATE.encode().hex(), receiver.received()[0].sha256]
    before = await stored_text(installation)
    assert all(each in before for each in traces)

    if removal == "erasure":
        endpoint.call("DELETE", f"{receipt}/payload")
    else:
        await installation.fetch("update tenants set payload_retention_seconds = 1")
    await eventually(lambda: installation.value("select max(erased_at) from journal"), DEADLINE, "the payload is gone")

    shown = json.dumps(endpoint.call("GET", f"deliveries/{delivery}"))
    after = await stored_text(installation) + gateway.log.read_text() + dispatcher.log.read_text() + shown
    assert [each for each in traces if each in after] == []


@pytest.mark.slow
async def test_undecryptable_variables_send_nothing(installation, receiver):
    endpoint = Endpoint(installation.gateway(), receiver.url(), script("w.payload = []", KEY=PRIVATE))
    swap = "update secrets set ciphertext = $1 where id = (select secret_id from transformations)"
    intact = await installation.value("select ciphertext from secrets join transformations on id = secret_id")
    await installation.fetch(swap, intact[:-4])
    delivery = endpoint.post()
    installation.dispatcher()
    await eventually(lambda: installation.value("select internal_failures from deliveries"), DEADLINE, "a try fails")
    await installation.fetch(swap, intact)
    await endpoint.until(delivery, "delivered")
    assert receiver.bodies() == [b"[]"]


async def test_customer_cannot_read_the_output_of_its_organizations_script(installation, receiver):
    gateway, _ = installation.gateway(), installation.dispatcher()
    with api(gateway) as client:

        def call(method, path, body=None):
            return client.request(method, f"/v1/{path}", json=body).raise_for_status().json()

        def use_new_key(*scopes):
            client.headers["Authorization"] = (
                f"Bearer {call('POST', 'keys', {'name': 'k', 'scopes': scopes})['secret']}"
            )

        use_new_key("operator", "admin")
        call("PATCH", "tenants/acct_default", {"kind": "organization"})
        call("PUT", "tenants/ada", {})
        client.headers["Relay-Tenant"] = "ada"
        call("POST", "endpoints", {"url": receiver.url(), "transformation": script("w.payload = w.env", KEY=PRIVATE)})
        path = f"deliveries/{call('POST', 'events', {'type': 'invoice.paid'})['deliveries'][0]['id']}"
        await installation.wait_until_delivered(1, DEADLINE)
        assert PRIVATE in str(call("GET", path))
        failing = script("throw w.env.KEY.slice(1)", KEY=PRIVATE)
        call("POST", "endpoints", {"url": receiver.url(), "transformation": failing})
        call("POST", "events", {"type": "invoice.sent"})
        error = "select max(last_error) from deliveries where dead_reason = 'transformation_failed'"
        assert PRIVATE[1:] not in await eventually(lambda: installation.value(error), DEADLINE, "the script fails")
        use_new_key("admin")
        del client.headers["Relay-Tenant"]
        shown = call("GET", path)
    assert shown["attempts"][-1]["transformation"]["verified"]
    assert PRIVATE not in str(shown)
