"""Tests for bulk dead-letter commands: batching, idempotency keys, dropped responses and termination."""

import time
from typing import Any

import pytest

from relay.api_client import NoResponse, Unreachable, connect
from relay.cli.api import idempotency
from relay.services.dead_letters.models import DeadLettersCounted, DeadLettersWanted
from relay.settings import read
from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.cli.scripted_api import DROP_RESPONSE, Call, ScriptedResponse, scripted, without_tenants
from tests.support.installation import LOOPBACK, free_port
from tests.support.messages import numbers

AS_OF = "2026-01-31T09:05:00.124Z"


def counted(call: Call, count: int, *, more: bool = False, **fields: Any) -> ScriptedResponse:
    """Build the response to a bulk call from the API's own model."""
    fields = {"dry_run": "dry_run" in call.body, "next_cursor": None, "as_of": AS_OF} | fields
    return 202, DeadLettersCounted(count=count, more=more, **fields).model_dump(mode="json")


class FakeDeadLetterApi:
    """A dead-letter API with `count` entries. In each batch, `failing_again` entries fail again, after `AS_OF`."""

    def __init__(self, count: int, *, failing_again: int = 0) -> None:
        self.count = count
        self.failing_again = failing_again
        self.new = 0
        self.stored_responses: dict[str, ScriptedResponse] = {}
        self.batches_to_drop: list[int] = []
        self.errors: list[ScriptedResponse] = []

    def __call__(self, call: Call) -> ScriptedResponse:
        wanted = DeadLettersWanted.model_validate(call.body)
        matching = self.count - self.new if call.body.get("until") == AS_OF else self.count
        taken = min(matching, wanted.limit)
        response = counted(call, taken, more=matching > taken)
        if wanted.dry_run:
            return response
        assert call.key is not None
        if call.key in self.stored_responses:
            return self.stored_responses[call.key]
        if self.errors:
            return self.errors.pop(0)
        self.count += min(taken, self.failing_again) - taken
        self.new += min(taken, self.failing_again)
        self.stored_responses[call.key] = response
        return DROP_RESPONSE if len(self.stored_responses) in self.batches_to_drop else response


def write_calls(calls: list[Call]) -> list[Call]:
    return [call for call in calls if call.method == "POST" and not call.body.get("dry_run")]


def test_each_batch_has_its_own_idempotency_key(offline: Shell) -> None:
    with scripted(without_tenants(FakeDeadLetterApi(2_500))) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("events", "resend", "--state", "dead", "--reason", "exhausted") == {
            "dry_run": False,
            "count": 2_500,
        }
    requests = write_calls(api.calls)
    assert [call.body["limit"] for call in requests] == [1_000, 1_000, 500]
    assert {call.body["reason"] for call in api.calls if call.method == "POST"} == {"exhausted"}
    assert len({call.key for call in requests}) == 3


def test_dead_letters_that_are_held_back_are_reported(offline: Shell) -> None:
    with scripted(without_tenants(lambda call: counted(call, 0, maybe_outdated=3))) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("events", "resend", "--state", "dead") == {
            "dry_run": False,
            "count": 0,
            "maybe_outdated": 3,
        }


def test_dropped_response_is_retried_with_same_key(offline: Shell) -> None:
    letters = FakeDeadLetterApi(1_500)
    letters.batches_to_drop = [1]
    with scripted(without_tenants(letters)) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("dlq", "discard", "--yes")["count"] == 1_500
    keys = [call.key for call in write_calls(api.calls)]
    assert keys[0] == keys[1] != keys[2]
    assert len(keys) == 3


def test_letters_that_fail_again_are_not_redriven_twice(offline: Shell) -> None:
    with scripted(without_tenants(FakeDeadLetterApi(1_200, failing_again=1_000))) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("events", "resend", "--state", "dead")["count"] == 1_200
    assert [call.body["limit"] for call in write_calls(api.calls)] == [1_000, 200]


def test_dry_run_count_is_capped_and_reports_more(offline: Shell) -> None:
    with scripted(without_tenants(FakeDeadLetterApi(10_300))) as api:
        offline.environment["RELAY_URL"] = api.url
        counts = [
            offline.run_json("events", "resend", "--state", "dead", "--dry-run", *args)
            for args in ((), ("--limit", "10200"), ("--limit", "10000"), ("--limit", "7"))
        ]
        assert numbers(run_on_terminal(offline, "dlq", "discard", "--dry-run")) == [10_000]
    assert [(each["count"], each["more"]) for each in counts] == [
        (10_000, True),
        (10_000, True),
        (10_000, False),
        (7, False),
    ]
    assert len([call for call in api.calls if call.method == "POST"]) == 5


@pytest.mark.parametrize("failing_again", [100, 1_000])
def test_large_redrive_sends_each_letter_once(offline: Shell, failing_again: int) -> None:
    with scripted(without_tenants(FakeDeadLetterApi(23_400, failing_again=failing_again))) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("events", "resend", "--state", "dead")["count"] == 23_400


@pytest.mark.parametrize(("until", "sent"), [("2026-01-30", "2026-01-30T00:00:00"), ("2026-02-01T00:00:00Z", AS_OF)])
def test_the_earlier_of_until_and_the_count_ends_the_walk(offline: Shell, until: str, sent: str) -> None:
    with scripted(without_tenants(FakeDeadLetterApi(1))) as api:
        offline.environment["RELAY_URL"] = api.url
        offline.run_json("events", "resend", "--until", until)
    (call,) = write_calls(api.calls)
    assert call.body["until"].startswith(sent)


def test_letters_left_alone_beyond_the_count_are_reported(offline: Shell) -> None:
    def respond(call: Call) -> ScriptedResponse:
        if call.body.get("dry_run"):
            return counted(call, 10_000, more=True)
        return counted(call, 1_000, left_alone={"endpoint_removed": 2})

    with scripted(without_tenants(respond)) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("events", "resend", "--state", "dead")["left_alone"] == {"endpoint_removed": 2}


def test_the_server_walks_the_tenants() -> None:
    def respond(call: Call) -> ScriptedResponse:
        if "cursor" in call.body:
            return counted(call, 2, tenants={"acct_a": 1, "acct_b": 1})
        return counted(call, 1, more=True, next_cursor="acct_a.x", tenants={"acct_a": 1})

    with scripted(respond) as api:
        shell = Shell(RELAY_URL=api.url, RELAY_TENANT="*")
        assert shell.run_json("dlq", "discard", "--dry-run")["tenants"] == {"acct_a": 2, "acct_b": 1}
        assert shell.run_json("dlq", "discard", "--yes")["count"] == 3
    assert [call.path for call in api.calls] == ["/v1/dead-letters/discard?tenant=*"] * 6


def test_limit_above_count_cap_is_honored(offline: Shell) -> None:
    with scripted(without_tenants(FakeDeadLetterApi(23_400))) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("events", "resend", "--state", "dead", "--limit", "12300")["count"] == 12_300
    assert write_calls(api.calls)[-1].body["limit"] == 300


def test_overloaded_response_is_retried(offline: Shell) -> None:
    letters = FakeDeadLetterApi(1)
    letters.errors = [(503, {"code": "overloaded", "title": "later"})]
    with scripted(without_tenants(letters)) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("events", "resend", "--state", "dead")["count"] == 1
    assert len({call.key for call in write_calls(api.calls)}) == 1


def test_error_midway_reports_progress(offline: Shell) -> None:
    letters = FakeDeadLetterApi(1_500)

    def respond(call: Call) -> ScriptedResponse:
        if letters.count == 500 and call.key:
            return 409, {"code": "idempotency_key_reused", "detail": "no"}
        return letters(call)

    with scripted(without_tenants(respond)) as api:
        offline.environment["RELAY_URL"] = api.url
        done = offline.run("events", "resend", "--state", "dead")
    assert done.returncode == 1
    says = only_line(done.stderr)
    assert numbers(says) == [1_000, 1_500]
    assert "idempotency_key_reused" in says
    assert len(write_calls(api.calls)) == 2


@pytest.mark.parametrize(("cursor", "calls"), [(None, 3), ("acct_a.", 4)])
def test_concurrent_redrive_does_not_cause_endless_loop(offline: Shell, cursor: str | None, calls: int) -> None:
    def respond(call: Call) -> ScriptedResponse:
        return counted(call, 5) if call.body.get("dry_run") else counted(call, 0, more=True, next_cursor=cursor)

    with scripted(without_tenants(respond)) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("events", "resend", "--state", "dead")["count"] == 0
    assert len(write_calls(api.calls)) == calls


def test_cursor_is_followed_past_empty_batches(offline: Shell) -> None:
    responses = [(0, "a"), (0, "b"), (0, "c"), (0, "d"), (5, None)]

    def respond(call: Call) -> ScriptedResponse:
        if call.body.get("dry_run"):
            return counted(call, 5)
        count, cursor = responses.pop(0)
        return counted(call, count, more=cursor is not None, next_cursor=cursor)

    with scripted(without_tenants(respond)) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("events", "resend", "--state", "dead")["count"] == 5
    assert [call.body.get("cursor") for call in write_calls(api.calls)] == [None, "a", "b", "c", "d"]


def test_terminal_shows_progress(offline: Shell) -> None:
    with scripted(without_tenants(FakeDeadLetterApi(2_500))) as api:
        offline.environment["RELAY_URL"] = api.url
        shown = run_on_terminal(offline, "events", "resend", "--state", "dead", "--yes")
    assert "1000/2500" in shown
    assert numbers(shown.splitlines()[-2])[-1] == 2_500


@pytest.mark.parametrize("command", ["events resend --state dead", "dlq discard"])
def test_nothing_is_changed_without_dead_letters(offline: Shell, command: str) -> None:
    with scripted(without_tenants(FakeDeadLetterApi(0))) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json(*command.split()) == {"dry_run": False, "count": 0}
    assert write_calls(api.calls) == []


def test_unreachable_relay_fails_without_retries(monkeypatch: pytest.MonkeyPatch) -> None:
    pauses: list[float] = []
    monkeypatch.setattr(time, "sleep", pauses.append)
    with connect(read({"RELAY_URL": f"http://{LOOPBACK}:{free_port()}"})) as relay, pytest.raises(Unreachable):
        idempotency.post_idempotent(relay, "/v1/receipts/rcp_1/redrive", {})
    assert pauses == []


def test_dropped_connection_is_retried_with_backoff(monkeypatch: pytest.MonkeyPatch) -> None:
    pauses: list[float] = []
    monkeypatch.setattr(time, "sleep", pauses.append)
    with (
        scripted(lambda _: DROP_RESPONSE) as api,
        connect(read({"RELAY_URL": api.url})) as relay,
        pytest.raises(NoResponse),
    ):
        idempotency.post_idempotent(relay, "/v1/receipts/rcp_1/redrive", {})
    assert tuple(pauses) == idempotency.RETRY_DELAYS_SECONDS
    assert len({call.key for call in api.calls}) == 1
