"""Tests for looking up resources by ID or name."""

import pytest

from tests.cli.conftest import Shell, only_line
from tests.cli.scripted_api import Call, ScriptedResponse, scripted

TARGET, NAMESAKE = "0" * 32, "1" * 32

COMMANDS = [
    ("keys", ("delete", "{}", "--yes")),
    ("sources", ("delete", "{}", "--yes")),
    ("endpoints", ("pause", "{}")),
]


def command_line(kind: str, command: tuple[str, ...], reference: str) -> list[str]:
    """Build the command's arguments for this ID or name."""
    return [kind, *(each.format(reference) for each in command)]


def resources(kind: str, *named: tuple[str, str]) -> list[dict[str, str]]:
    """Build API list entries from (ID suffix, name) pairs."""
    return [{"id": f"{PREFIXES[kind]}{number}", "name": name} for number, name in named]


PREFIXES = {"keys": "key_", "sources": "src_", "endpoints": "ep_"}


@pytest.mark.parametrize(("kind", "command"), COMMANDS)
def test_id_takes_precedence_over_matching_name(offline: Shell, kind: str, command: tuple[str, ...]) -> None:
    target_id = f"{PREFIXES[kind]}{TARGET}"
    listed = resources(kind, (NAMESAKE, target_id), (TARGET, "shop"))

    def respond(call: Call) -> ScriptedResponse:
        if call.method == "GET" and "?" in call.path:
            return 200, {"data": listed, "next_cursor": None}
        return 404, {"code": "not_found", "title": call.path}

    with scripted(respond) as api:
        offline.run(*command_line(kind, command, target_id), environment={"RELAY_URL": api.url})
    (changed,) = [call for call in api.calls if call.method != "GET"]
    assert changed.path.split("/")[3] == target_id


@pytest.mark.parametrize(("kind", "command"), COMMANDS)
def test_ambiguous_name_is_rejected_with_matching_ids(offline: Shell, kind: str, command: tuple[str, ...]) -> None:
    pages = [resources(kind, (NAMESAKE, "shop")), resources(kind, (TARGET, "shop"))]

    def respond(call: Call) -> ScriptedResponse:
        first = "cursor=" not in call.path
        return 200, {"data": pages[0 if first else 1], "next_cursor": "next" if first else None}

    with scripted(respond) as api:
        done = offline.run(*command_line(kind, command, "shop"), environment={"RELAY_URL": api.url})
    assert done.returncode == 1
    for part in ("shop", f"{PREFIXES[kind]}{NAMESAKE}", f"{PREFIXES[kind]}{TARGET}"):
        assert part in only_line(done.stderr)
    assert {call.method for call in api.calls} == {"GET"}
