"""Tests that `relay send --batch` sends every event unchanged and reports the result accurately."""

import json
import re
from pathlib import Path
from typing import Any

import httpx
import pytest

from relay.cli.input import batch
from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.cli.scripted_api import Call, ScriptedResponse, scripted
from tests.support.installation import NO_CA_CONTEXT, Service
from tests.support.messages import numbers

UNUSUAL_PAYLOADS = [b'{"n": 1.0, "n": 1e400}', b'"\\ud800"', b"[ 1,2 ]", b"null"]


def event(payload: bytes) -> bytes:
    return b'{"type": "in.batch", "payload": ' + payload + b"}"


def payloads(relay: Service, results: Any) -> list[bytes]:
    paths = [f"{relay.url}/v1/receipts/{each['receipt_id']}/payload" for each in results]
    return [httpx.get(path, trust_env=False, verify=NO_CA_CONTEXT).content for path in paths]


def test_each_line_is_sent_byte_for_byte(relay: Service, shell: Shell, tmp_path: Path) -> None:
    (tmp_path / "events.ndjson").write_bytes(b"\r\n".join(map(event, UNUSUAL_PAYLOADS)) + b"\n\n")
    sent = shell.run_json("send", "--batch", str(tmp_path / "events.ndjson"))
    assert payloads(relay, sent["data"]) == UNUSUAL_PAYLOADS


def test_json_array_is_read_from_stdin(relay: Service, shell: Shell) -> None:
    text = b" [" + b" ,\n".join(event(each) for each in (UNUSUAL_PAYLOADS[0], UNUSUAL_PAYLOADS[2])) + b"]\n"
    sent = shell.run_json("send", "--batch", "-", stdin=text)
    assert payloads(relay, sent["data"]) == [UNUSUAL_PAYLOADS[0], UNUSUAL_PAYLOADS[2]]


def test_rejected_event_exits_1_and_others_are_accepted(shell: Shell) -> None:
    done = shell.run("send", "--batch", "-", stdin=event(b"1") + b'\n{"payload": 2}\n' + event(b"3"))
    assert done.returncode == 1
    error, repeat_warning = done.stderr.decode().splitlines()
    assert (numbers(error)[0], "type_missing" in error, "event_id" in repeat_warning) == (2, True, True)
    assert ["error" in each for each in json.loads(done.stdout)["data"]] == [False, True, False]


def test_rejected_event_is_named_by_its_line_and_id(shell: Shell) -> None:
    events = b'{"type": "in.batch", "event_id": "kept", "payload": 1}\n\n\n{"event_id": "untyped", "payload": 2}'
    error = only_line(shell.run("send", "--batch", "-", stdin=events).stderr)
    assert (list(numbers(error)[:2]), "untyped" in error) == ([2, 4], True)


@pytest.mark.parametrize(
    ("words", "stdin", "says"),
    [
        (("a.b", "--batch", "-"), b"", r"TYPE"),
        (("--batch", "-", "--key", "k"), b"", r"TYPE"),
        (("--batch", "no-such-file"), b"", r"no-such-file"),
        (("--batch", "-"), b'{"type": "a"}\n{]\n', r"^\D*2\b"),
        (("--batch", "-"), b"[1, ", r"truncated"),
        ((), b"", r"TYPE"),
    ],
    ids=["type", "key", "no file", "bad line", "bad array", "nothing"],
)
def test_invalid_input_is_a_usage_error(offline: Shell, words: tuple[str, ...], stdin: bytes, says: str) -> None:
    done = offline.run("send", *words, stdin=stdin)
    assert done.returncode == 2
    assert re.search(says, only_line(done.stderr))


def accept_all(call: Call) -> ScriptedResponse:
    return 202, {"data": [{"receipt_id": f"rcp_{each['payload']}"} for each in call.body]}


def event_lines(count: int) -> bytes:
    return b"\n".join(event(str(number).encode()) for number in range(count))


def test_large_batch_is_split_into_ordered_requests(offline: Shell) -> None:
    with scripted(accept_all) as api:
        offline.environment["RELAY_URL"] = api.url
        sent = offline.run_json("send", "--batch", "-", stdin=event_lines(2_300))
    assert [len(call.body) for call in api.calls] == [1_000, 1_000, 300]
    assert [each["receipt_id"] for each in sent["data"]] == [f"rcp_{number}" for number in range(2_300)]


def test_requests_are_split_by_size() -> None:
    requests = batch._requests([batch._Event(1, b"x" * size) for size in (60, 30, 200, 1)], max_bytes=100)
    assert [[len(each.text) for each in request] for request in requests] == [[60, 30], [200], [1]]


def test_error_midway_reports_progress(offline: Shell) -> None:
    def respond(call: Call) -> ScriptedResponse:
        return accept_all(call) if len(call.body) == 1_000 else (503, {"code": "overloaded", "title": "later"})

    with scripted(respond) as api:
        offline.environment["RELAY_URL"] = api.url
        done = offline.run("send", "--batch", "-", stdin=event_lines(1_001))
    assert done.returncode == 1
    progress, repeat_warning = done.stderr.decode().splitlines()
    assert (sorted(numbers(progress)), "event_id" in repeat_warning) == ([1_000, 1_000, 1_001], True)
    assert "overloaded" in progress


def test_terminal_shows_accepted_count(offline: Shell, tmp_path: Path) -> None:
    (tmp_path / "events.ndjson").write_bytes(event_lines(2_300))
    with scripted(accept_all) as api:
        offline.environment["RELAY_URL"] = api.url
        shown = run_on_terminal(offline, "send", "--batch", str(tmp_path / "events.ndjson"))
    assert "1000/2300" in shown
    assert numbers(shown.splitlines()[-1])[-2:] == [2_300, 0]


@pytest.mark.parametrize(
    ("fields", "lookups"),
    [
        (b'"tenant": "cus_2", "payload": {}', []),
        (b'"payload": {"tenant": "cus_2"}', ["/v1/receipts/rcp_1"]),
        *((b'"payload": ' + each, ["/v1/receipts/rcp_1"]) for each in UNUSUAL_PAYLOADS[:2]),
    ],
)
def test_only_an_event_without_a_tenant_is_checked(offline: Shell, fields: bytes, lookups: list[str]) -> None:
    """The lookup gets no response, which must not fail the command."""
    accepted = {"data": [{"receipt_id": f"rcp_{number}", "deliveries": []} for number in range(2)]}
    events = b'{"type": "a", "tenant": "cus_1", "payload": {}}\n{"type": "a", %s}\n' % fields
    with scripted(lambda call: (202, accepted) if call.method == "POST" else None) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("send", "--batch", "-", stdin=events) == accepted
    assert [call.path for call in api.calls[1:]] == lookups


def test_nothing_is_sent_if_the_end_of_a_long_input_is_invalid(offline: Shell) -> None:
    lines = [event(b'"' + b"x" * 100_000 + b'"')] * 100 + [b"{]"]
    with scripted(accept_all) as api:
        offline.environment["RELAY_URL"] = api.url
        done = offline.run("send", "--batch", "-", stdin=b"\n".join(lines))
    assert (done.returncode, numbers(only_line(done.stderr))[0], api.calls) == (2, 101, [])
