"""Every option that takes seconds also takes a duration with a unit."""

import re

import click
import pytest

from relay.cli.input.durations import Seconds, WholeSeconds
from relay.cli.input.tenant_settings import settings_body
from relay.domain.auth.tenants import SETTINGS
from scripts.docs.cli_reference import commands

SUGGESTS_TIME = re.compile(r"seconds|secs|timeout|duration|interval|delay|expires.in|how long|this long", re.IGNORECASE)


def read(option, text):
    if option.name in SETTINGS:
        return settings_body({option.name: text})
    return option.type(f"0.5:{text}" if option.metavar == "SHARE:SECONDS" else text)


def takes_seconds(option):
    is_number = isinstance(option.type, click.types.IntParamType | click.types.FloatParamType)
    help_text = getattr(option, "help", "") if is_number else ""
    return SUGGESTS_TIME.search(f"{option.name} {option.metavar} {option.type.name} {help_text}")


def test_every_option_in_seconds_takes_a_unit():
    found = [(ctx, each) for ctx, command in commands() for each in command.params if takes_seconds(each)]

    for ctx, option in found:
        assert read(option, "1m") == read(option, "60s") == read(option, "60"), (ctx.command_path, option.opts)
    assert {"--timeout", "--every", "--slow", "--payload-retention"} <= {option.opts[0] for _, option in found}


@pytest.mark.parametrize(
    ("kind", "text"),
    [(Seconds(0, 60), "2m"), (Seconds(0), "nan"), (WholeSeconds(1), "1500ms"), (WholeSeconds(1), "inf")],
)
def test_a_duration_must_fit_its_option(kind, text):
    with pytest.raises(click.BadParameter):
        kind(text)


def test_update_takes_durations_and_prints_only_the_changes(relay, shell):
    shell.run_json("endpoints", "create", f"{relay.started['receiver']}/ok", "--name", "timed", "--type", "timed")
    update = ("endpoints", "update", "timed", "--timeout", "3s", "--max-age", "3d", "--retry", "window_seconds=1h")

    def changed_fields(*args):
        done = shell.run(*args, "--text")
        assert done.returncode == 0, done.stderr
        return [line.split(":")[0].strip() for line in done.stdout.decode().splitlines()[1:]]

    assert changed_fields(*update) == ["max_age_seconds", "retry", "timeout_seconds"]
    assert changed_fields(*update) == []
    assert changed_fields(*update, "--retry", "base_seconds=1m") == ["retry.base_seconds", "retry_duration_seconds"]
    assert changed_fields(*update) == ["retry.base_seconds", "retry_duration_seconds"]
    for token in ("old", "new"):
        assert changed_fields(*update, "--header", f"Authorization:{token}") == ["headers"]
    shown = shell.run_json(*update)
    assert (shown["timeout_seconds"], shown["max_age_seconds"], shown["retry"]["window_seconds"]) == (3, 259_200, 3600)


def test_delay_reaches_the_api_as_whole_seconds(relay, shell):
    create = ("endpoints", "create", f"{relay.started['receiver']}/ok", "--name", "delayed", "--type", "delayed")

    assert shell.run_json(*create, "--delay", "2m")["delay_seconds"] == 120
    assert shell.run_json("endpoints", "update", "delayed", "--delay", "30")["delay_seconds"] == 30
    assert b"--unset delay" in shell.run("endpoints", "update", "delayed", "--delay", "0").stderr
