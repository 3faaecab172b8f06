"""Tests for the help, the old spellings and the corrections of unknown words."""

import re

import click
import pytest

from relay.cli.main import relay
from relay.cli.spellings import GUESSED_COMMANDS, OLD_SPELLINGS
from scripts.docs.cli_reference import commands
from tests.cli.conftest import only_line
from tests.cli.scripted_api import scripted

CURRENT = {ctx.command_path: command for ctx, command in commands()}
OLD_COMMANDS = [old for old in OLD_SPELLINGS if not old.startswith("-")]


def resolve(words):
    command, ctx = relay, click.Context(relay)
    for word in words.split():
        command = command.get_command(ctx, word)
    return command


@pytest.mark.parametrize("group", [(), ("admin",)])
def test_help_fits_one_screen(offline, group):
    lines = offline.run(*group, "--help", environment={"COLUMNS": "80"}).stdout.decode().splitlines()
    assert 20 < len(lines) <= 40
    assert max(map(len, lines)) <= 80


@pytest.mark.parametrize("old", OLD_COMMANDS)
def test_old_spelling_resolves_and_is_not_listed(offline, old):
    new, module = OLD_SPELLINGS[old]
    new = new.partition(" --")[0]
    assert any(f"{path} ".startswith(f"relay {new} ") for path in CURRENT)
    assert resolve(old) is not None
    assert module or resolve(old) is resolve(new)
    *group, name = old.split()
    listed = re.findall(r"^  ([a-z-]+)  ", offline.run(*group, "--help").stdout.decode(), re.MULTILINE)
    assert listed
    assert (name in listed) is (old == "deliveries")


def test_help_omits_old_options(offline):
    shown = offline.run("dlq", "list", "--help").stdout
    assert (b"--endpoint" in shown, b"--consumer" in shown) == (True, False)


def test_every_command_with_json_has_text():
    flags = [{flag for each in command.params for flag in each.opts} for command in CURRENT.values()]
    assert {"--text" in each for each in flags if "--json" in each} == {True}


def test_every_guess_names_a_command():
    named = {each for each in GUESSED_COMMANDS.values() if not each.startswith("-")}
    assert {each for each in named if not any(f"{path} ".startswith(f"relay {each} ") for path in CURRENT)} == set()


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("retry", "events resend"),
        ("replay rcp_1", "events resend"),
        ("resend", "events resend"),
        ("events retry", "events resend"),
        ("dlq retry", "events resend"),
        ("deliveries retry x", "events resend"),
        ("webhooks", "endpoints"),
        ("webhooks add", "endpoints create"),
        ("endpoint list", "endpoints list"),
        ("add endpoint", "endpoints create"),
        ("add", "endpoints create"),
        ("get event", "events show"),
        ("list customers", "customers list"),
        ("messages", "events list"),
        ("messages get", "events show"),
        ("logs", "events list"),
        ("endpoints rm", "endpoints delete"),
        ("endpoints lst", "endpoints list"),
        ("endpoints enable", "endpoints resume"),
        ("endpoints recover", "recover"),
        ("events get", "events show"),
        ("events create", "send"),
        ("customers add", "customers create"),
        ("completion", "admin completion"),
        ("admin doctor", "doctor"),
        ("bakup", "admin backup"),
        ("xyzzy", None),
    ],
)
def test_unknown_word_is_corrected(offline, typed, meant):
    done = offline.run(*typed.split())
    assert done.returncode == 2
    assert re.findall(r"Did you mean `relay ([^`]+)`", only_line(done.stderr)) == ([meant] if meant else [])


@pytest.mark.parametrize("line", ["list", "list --status dead", "list --endpoint list"])
def test_deliveries_still_accepts_an_endpoint_named_like_a_verb(offline, line):
    endpoint = {"id": "ep_" + "1" * 32, "name": "list"}

    def respond(call):
        return 200, {"data": [endpoint] if call.path.startswith("/v1/endpoints?") else [], "next_cursor": None}

    with scripted(respond) as api:
        done = offline.run("deliveries", *line.split(), environment={"RELAY_URL": api.url})
    assert done.returncode == 0, done.stderr
    assert api.calls[-1].path.startswith(f"/v1/endpoints/{endpoint['id']}/deliveries")


@pytest.mark.parametrize(
    ("line", "usage"), [("--help", "deliveries [OPTIONS] COMMAND"), ("cancel -h", "deliveries cancel [OPTIONS] ID")]
)
def test_help_for_deliveries_is_that_of_the_current_commands(offline, line, usage):
    assert offline.run("deliveries", *line.split()).stdout.decode().startswith(f"Usage: relay {usage}")
