"""Tests for how `relay notices add` reports its test."""

import json

import pytest

from tests.cli.conftest import Shell, run_on_terminal
from tests.cli.scripted_api import scripted

RECIPIENT = {
    "id": "ep_1",
    "name": "ops",
    "endpoint_id": "ep_1",
    "state": "active",
    "last_result": None,
    "detail": "WHY",
}


@pytest.mark.parametrize(
    ("latest", "code"),
    [
        ({"last_result": "delivered"}, 0),
        ({"last_result": "failed"}, 1),
        ({"last_result": "pending"}, 1),
        ({"last_result": "delivered", "state": "paused"}, 1),
    ],
)
def test_add_prints_the_secret_and_succeeds_only_if_the_test_arrives(latest, code):
    def respond(call):
        if call.path.endswith("/recipients"):
            return 200, RECIPIENT | {"secret": "whsec_new", "warnings": []}
        return 200, {"data": [RECIPIENT | latest], "warnings": []}

    with scripted(respond) as api:
        done = Shell(RELAY_URL=api.url).run("notices", "add", "https://example.com", "--timeout", "0")
    assert (done.returncode, b"WHY" in done.stderr) == (code, bool(code))
    assert json.loads(done.stdout).items() >= (latest | {"secret": "whsec_new"}).items()


def test_add_shows_the_response_and_what_is_not_covered():
    response = {"status_code": 200, "snippet": '{"code":\n19002}', "advice": "ADVICE"}

    def respond(call):
        if call.path.endswith("/recipients"):
            return 200, RECIPIENT | {"secret": None, "not_covered": ["GAP"], "warnings": []}
        return 200, {"data": [RECIPIENT | {"last_result": "delivered", "last_response": response}], "warnings": []}

    with scripted(respond) as api:
        printed = run_on_terminal(Shell(RELAY_URL=api.url), "notices", "add", "https://example.com")
    assert all(each in printed for each in ('200 {"code": 19002}', "ADVICE", "GAP"))
