"""Tests for transformation scripts, in real worker processes."""

import asyncio
import json
import os
import signal
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest
import pytest_asyncio

from relay.domain.transformations.mistakes import property_warnings
from relay.domain.transformations.script import MAX_LOG_LINES, MAX_MESSAGE_LENGTH, Canceled, FailureKind, Script
from relay.sandbox.scripts import DEFAULT_LIMITS, script_pool
from relay.sandbox.workers import WorkerBusy, WorkerUnavailable
from tests.support.scripts import URL, handler, script_input

pytestmark = pytest.mark.asyncio(loop_scope="module")

LIMITS = replace(DEFAULT_LIMITS, waiting_seconds=120, answering_seconds=120)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def pool():
    async with script_pool(LIMITS) as created:
        yield created


async def run(pool, statements, tenant="acme", **changes):
    script = Script(handler(statements), {"b": "2", "a": "1"})
    return await pool.run(tenant, script, script_input(**changes), max_body_bytes=500_000)


async def evaluate(pool, expression, **changes):
    return json.loads((await run(pool, f"webhook.payload = {expression}", **changes)).outcome.body)


def children():
    return set(map(int, Path("/proc/thread-self/children").read_text().split()))


def read_proc(pid, name):
    return Path(f"/proc/{pid}/{name}").read_text()


async def test_handler_gets_svix_properties(pool):
    assert await evaluate(pool, "{...webhook}", params=b'{"p":1}') == {
        "method": "POST",
        "url": URL,
        "eventType": "order.paid",
        "env": {"a": "1", "b": "2"},
        "headers": {},
        "cancel": False,
        "transformationsParams": {"p": 1},
        "payload": {},
    }
    assert await evaluate(pool, "Object.keys(webhook.env)") == ["a", "b"]


async def test_byte_order_mark_is_skipped_and_kept(pool):
    payload = b'\xef\xbb\xbf{"a": 1}'
    assert await evaluate(pool, "webhook.payload.a", payload=payload) == 1
    assert (await run(pool, "", payload=payload)).outcome.body == payload


async def test_unchanged_payload_keeps_its_bytes(pool):
    payload = b'{"a": "\\u002C", "b": 1.10, "2": 1e400, "1": 9007199254740993}\n'
    sent = (
        await run(pool, 'webhook.method = "PUT"; webhook.url += "?a"; webhook.headers.A = "b"', payload=payload)
    ).outcome
    assert (sent.method, sent.url, sent.headers, sent.body) == ("PUT", f"{URL}?a", {"A": "b"}, payload)


@pytest.mark.parametrize("number", [2**53 - 1, 2**53 + 1, -(2**63), 10**40 + 1])
async def test_integers_stay_exact(pool, number):
    expression = "[webhook.payload, `${webhook.payload}`, JSON.stringify(webhook.payload)]"
    assert await evaluate(pool, expression, payload=b"%d" % number) == [number, str(number), str(number)]


@pytest.mark.parametrize("number", [b"1234567890.123456789012", b"1.00000000000000000001", b"1e400", b"-1.5E-400"])
async def test_untouched_decimal_keeps_its_digits(pool, number):
    result = await run(
        pool, "webhook.payload[1] = 2; webhook.payload.push(1, 0)", payload=b"[%s,%s]" % (number, number)
    )
    assert result.outcome.body == b"[%s,2,1,0]" % number


async def test_moved_decimal_keeps_its_digits_unless_another_has_the_same_value(pool):
    payload = b"[0.12345678901234567891,0.33333333333333333331,0.33333333333333333332]"
    result = await run(pool, "const p = webhook.payload; webhook.payload = [p, p[0], p[1]]", payload=payload)
    assert result.outcome.body == b"[%s,0.12345678901234567891,0.3333333333333333]" % payload


async def test_headers_need_no_prototype(pool):
    assert (await run(pool, 'webhook.headers = {__proto__: null, A: "b"}')).outcome.headers == {"A": "b"}


async def test_long_and_unusual_text_survives(pool):
    text = "é😀\0\n\ud800" * 10_000
    assert await evaluate(pool, "[webhook.payload]", payload=json.dumps(text).encode()) == [text]


async def test_time_stands_still_in_utc(pool):
    assert (
        await evaluate(pool, "[new Date, new Date(Date.now()), new (new Date().constructor)]")
        == ["2026-01-02T03:04:05.678Z"] * 3
    )
    assert await evaluate(pool, "[Date(), +new Date(1970, 0), new Date instanceof Date, typeof performance]") == [
        "Fri Jan 02 2026 03:04:05 GMT+0000",
        0,
        True,
        "undefined",
    ]


async def test_random_numbers_depend_only_on_the_seed(pool):
    first, again, other = [await evaluate(pool, "Array.from({length: 50}, Math.random)", seed=seed) for seed in "sst"]
    assert first == again
    assert first[0] == 0.5126257296185811  # Retries must also agree across versions.
    assert len({each for each in first + other if 0 <= each < 1}) == 100


async def test_computed_name_finds_the_same_clock(pool):
    assert await evaluate(pool, 'new globalThis["Da" + "te"]') == "2026-01-02T03:04:05.678Z"


@pytest.mark.parametrize(
    ("statements", "payload", "body"),
    [
        ("webhook.payload[0] = true", b"[1]", b"[true]"),
        ("delete webhook.payload.user.ssn", b'{"user":{"ssn":1},"user":{}}', b'{"user":{}}'),
        ("webhook.payload[0].a = null", b'[{"a":"private","\\u0061":null}]', b'[{"a":null}]'),
        ('BigInt.prototype.toJSON = () => "id"', b"[9007199254740993, 1e400]", b'["id",1e400]'),
        ("webhook.payload.a = null", b'{"a":1e400}', b'{"a":null}'),
        ("webhook.payload = null", b"-1E+400", b"null"),
        ("webhook.payload = [0xffn]", b"1", b"[255]"),
    ],
)
async def test_subtle_change_is_sent(pool, statements, payload, body):
    assert (await run(pool, statements, payload=payload)).outcome.body == body


async def test_no_state_survives_a_call(pool):
    for _ in range(2):
        assert await evaluate(pool, "Array.prototype.calls = ([].calls ?? 0) + 1") == 1


async def test_setting_body_does_not_fail_a_delivery(pool):
    assert (await run(pool, "webhook.body = {}", payload=b'{"id": 7}')).outcome.body == b'{"id": 7}'


@pytest.mark.parametrize(
    ("statements", "names"),
    [
        ("webhook.body = {id: 7}", ["body"]),
        ("webhook.body = 1; webhook.payload = 2", ["body"]),
        ("return {...webhook, ...webhook.payload}", ["body"]),
        ("return {...webhook, eventType: 'a', path: '/b'}", ["eventType", "path"]),
        ("return {...webhook, payload: {body: 1}}", []),
    ],
)
async def test_ignored_properties_get_warnings(pool, statements, names):
    given = script_input(payload=b'{"body": "text"}')
    result = await pool.run("acme", Script(handler(statements)), given, max_body_bytes=100, is_preview=True)
    assert result.outcome.body
    assert list(result.warnings) == property_warnings(names)


async def test_cancel(pool):
    assert (await run(pool, "webhook.cancel = true")).outcome == Canceled()


async def test_logs_are_bounded_and_survive_an_error(pool):
    result = await run(
        pool,
        'console.log("a", {b: 1n}); for (let i = 99; i--;) console.warn("a" + "😀".repeat(999));'
        'throw Error("\\0".repeat(9999))',
    )
    assert result.logs[0] == 'a {"b":1}'
    assert len(result.logs) == MAX_LOG_LINES
    assert all(len(text) <= MAX_MESSAGE_LENGTH and "\0" not in text for text in (*result.logs, result.outcome.message))


@pytest.mark.parametrize(
    ("statements", "message", "line"),
    [
        ('throw Error("boom")', "Error: boom", 2),
        ("\nwebhook.a.b", "TypeError", 3),
        ('JSON.parse("\\n\\n\\n\\n{")', "SyntaxError", 2),
        ('throw "boom"', "boom", None),
        ("webhook.payload.a = Promise.resolve()", "TypeError", None),
        ("handler(webhook)", "RangeError", 2),
        ("try { null.a } catch {}\nwebhook.a.b", "TypeError", 3),
        ('try { JSON.parse("\\n\\n\\n\\n{") } finally {}', "SyntaxError", 2),
        ("try { handler(webhook) } finally {}", "RangeError", None),
    ],
)
async def test_exception_has_its_message_and_line(pool, statements, message, line):
    failure = (await run(pool, statements)).outcome
    assert (failure.kind, failure.line) == (FailureKind.EXCEPTION, line)
    assert failure.message.startswith(message)
    assert "\n" not in failure.message


@pytest.mark.parametrize(
    ("statements", "kind"),
    [
        ("for (;;) try { for (;;); } catch {}", FailureKind.TIME_LIMIT),
        ('for (;;) new Date().toLocaleString("en", {timeZone: "Asia/Tokyo"})', FailureKind.TIME_LIMIT),
        ("new Promise(() => { for (;;); })", FailureKind.TIME_LIMIT),
        ("let a; new Promise(() => { for (;;); a = {}; }); a.b", FailureKind.TIME_LIMIT),
        ('/(a+)+$/.test("a".repeat(50) + "b")', FailureKind.TIME_LIMIT),
        ('"a".repeat(1e6).indexOf("a".repeat(1e5) + "b")', FailureKind.TIME_LIMIT),
        ("new ArrayBuffer(2e8)", FailureKind.MEMORY_LIMIT),
        ("try { new ArrayBuffer(2e8) } catch {}", FailureKind.MEMORY_LIMIT),
        ('try { "a".repeat(2e8) } finally { return webhook }', FailureKind.MEMORY_LIMIT),
        ("new Promise(() => new ArrayBuffer(2e8))", FailureKind.MEMORY_LIMIT),
        ("throw null", FailureKind.EXCEPTION),
        ('webhook.payload = new TextEncoder().encode("a")', FailureKind.EXCEPTION),
        ('webhook.headers = new Map([["A", "b"]])', FailureKind.INVALID_OUTPUT),
        ('webhook.headers = Object.create({A: "b"})', FailureKind.INVALID_OUTPUT),
        ("return", FailureKind.INVALID_OUTPUT),
        ("return webhook.payload", FailureKind.INVALID_OUTPUT),
        ("return Promise.resolve(webhook)", FailureKind.INVALID_OUTPUT),
        ('webhook.payload = "é".repeat(250000)', FailureKind.INVALID_OUTPUT),
        ('webhook.url += "a".repeat(3e5)', FailureKind.INVALID_OUTPUT),
    ],
)
async def test_failure_does_not_affect_the_next_call(pool, statements, kind):
    assert (await run(pool, statements)).outcome.kind is kind
    assert await evaluate(pool, "1") == 1


@pytest.mark.parametrize("payload", [b"", b"a=1", b'"\xff"', b"{}\0private", pytest.param(b"[" * 100_000, id="deep")])
async def test_payload_must_be_json(pool, payload):
    assert (await run(pool, "", payload=payload)).outcome.kind is FailureKind.INVALID_PAYLOAD


@pytest.mark.parametrize(
    "code", [handler("throw 1"), "const handler = (w) => w; Symbol()", "var console = {}, handler = (w) => w // \ud800"]
)
async def test_check_accepts_a_handler_without_calling_it(pool, code):
    assert await pool.check("acme", code) is None


@pytest.mark.parametrize(
    ("code", "line"),
    [
        (handler("a(;"), 2),
        (handler("try {;)"), 2),
        ("let a", None),
        ("async " + handler(""), None),
        (handler("") + "\0", None),
    ],
)
async def test_check_rejects(pool, code, line):
    failure = await pool.check("acme", code)
    assert (failure.kind, failure.line) == (FailureKind.EXCEPTION, line)


async def test_quick_and_slow_scripts_do_not_wait_for_twenty_new_runaways():
    large = b"1" + b" " * 200_000
    async with script_pool(LIMITS) as pool:
        before = children()
        await run(pool, "", payload=large)
        (trial_worker,) = children() - before
        os.kill(trial_worker, signal.SIGSTOP)
        slow = [asyncio.create_task(run(pool, "for (;;);", tenant=f"customer-{n}")) for n in range(20)]
        try:
            assert await asyncio.create_task(evaluate(pool, "1")) == 1
            assert (await run(pool, "", payload=large)).outcome.body == large
            assert not any(task.done() for task in slow)
        finally:
            for task in slow:
                task.cancel()
            await asyncio.wait(slow)


async def test_overloaded_worker_is_not_a_script_failure():
    async with script_pool(replace(LIMITS, max_waiting=1)) as pool:
        first, second = await asyncio.gather(run(pool, ""), run(pool, ""), return_exceptions=True)
    assert first.outcome.body == b"{}"
    assert isinstance(second, WorkerBusy)


async def test_worker_that_cannot_start_is_not_a_script_failure(monkeypatch, tmp_path):
    monkeypatch.setenv("PYTHONHOME", str(tmp_path))
    async with script_pool(LIMITS) as pool:
        with pytest.raises(WorkerUnavailable) as caught:
            await run(pool, "")
    assert not isinstance(caught.value, WorkerBusy)


async def test_worker_starts_on_first_use_with_a_filter_and_no_secrets(monkeypatch):
    monkeypatch.setenv("ANY_TOKEN", "s3cret")
    before = children()
    async with script_pool(LIMITS) as pool:
        assert children() == before
        await run(pool, "", payload=b"1" + b" " * 200_000)
        (worker,) = children() - before
        assert "s3cret" not in read_proc(worker, "environ")
        assert {"Seccomp:\t2", "NoNewPrivs:\t1", "Threads:\t1"} <= set(read_proc(worker, "status").splitlines())
        assert await pool.is_confined()


@pytest.mark.parametrize("action", ["open('file', 'w')", "socket.socket()", "os.fork()"])
async def test_worker_cannot_open_a_file_or_socket_or_fork(action, tmp_path):
    program = f"""
import os, socket
from relay.sandbox.javascript.worker import main
main()
try:
    {action}
except PermissionError:
    os._exit(42)
"""
    command = (sys.executable, "-c", program, "0")
    result = await asyncio.to_thread(subprocess.run, command, input=b"", cwd=tmp_path, timeout=60)
    assert result.returncode == 42
