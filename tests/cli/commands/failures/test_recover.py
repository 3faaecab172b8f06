"""Test `relay recover` against a running Relay."""

import shlex

import pytest

from tests.cli.conftest import run_on_terminal
from tests.support.doc_blocks import block

pytestmark = pytest.mark.slow


def test_documented_commands_finish_and_can_be_shown_again(relay, shell):
    for line in block("docs/guides/recovery.md", "relay recover ").text.splitlines():
        recovery = shell.run_json(*shlex.split(line)[1:])
        assert (recovery["status"], recovery["scope"]) == ("done", "organization")
    for flag in ("--watch", "--cancel"):
        assert shell.run_json("recover", flag, recovery["id"]) == recovery


@pytest.mark.parametrize("arguments", ["--watch rcv_1 --cancel rcv_1", "--since 1h --cancel rcv_1"])
def test_conflicting_options_are_rejected(shell, arguments):
    assert shell.run("recover", *arguments.split()).returncode == 2


def test_summary_names_the_next_commands(relay, shell):
    shell.run_json(
        "endpoints", "create", f"{relay.started['receiver']}/ok", "--name", "left-alone", "--type", "left-alone"
    )
    shell.run_json("endpoints", "disable", "left-alone")
    output = run_on_terminal(shell, "recover", "--since", "1h", "--endpoint", "left-alone")
    assert ("relay events list" in output, "relay endpoints list" in output) == (True, True)


def test_terminal_shows_the_count_and_asks_if_there_is_no_period(relay, shell):
    receiver = relay.started["receiver"]
    shell.run_json("endpoints", "create", f"{receiver}/status/400", "--name", "asked", "--type", "asked")
    for _ in range(3):
        shell.run("events", "show", shell.run_json("send", "asked")["receipt_id"], "--watch")
    shell.run_json("endpoints", "update", "asked", "--url", f"{receiver}/ok")

    for typed, still_missing in ((b"n\n", 3), (b"y\n", 0)):
        question = run_on_terminal(shell, "recover", "--endpoint", "asked", typed=typed).partition("[y/N]")[0]
        assert "3." in question.split()
        assert len(shell.run_json("dlq", "list", "--endpoint", "asked")) == still_missing
