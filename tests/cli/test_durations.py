"""Every option that takes a duration has the one parser, and only the short ones accept a small bare number."""

import re

import click
import pytest

from relay.cli.input.durations import ShortDuration, WholeDuration
from relay.cli.input.endpoint_options import RETRY_NUMBERS
from relay.cli.input.listing import TimestampType
from relay.cli.input.tenant_settings import settings_body
from relay.cli.input.where import read_conditions
from relay.domain.auth.tenants import SETTINGS
from relay.domain.endpoints.config import OPTIONS
from scripts.docs.cli_reference import commands

SUGGESTS_TIME = re.compile(r"seconds|secs|timeout|duration|interval|delay|expires.in|how long|this long", re.IGNORECASE)
SHORT = {"--timeout", "--every", "--seconds", "--slow", "--throttle"}
"""The timeouts, the polling interval and the load tests' durations."""


def read(option, text):
    """Return the option's value, or None if it is rejected."""
    try:
        if option.name in SETTINGS:
            return settings_body({option.name: text})
        return option.type(f"0.5:{text}" if option.metavar == "SHARE:SECONDS" else text)
    except click.BadParameter, ValueError:
        return None


def takes_seconds(option):
    is_number = isinstance(option.type, click.types.IntParamType | click.types.FloatParamType)
    help_text = getattr(option, "help", "") if is_number else ""
    return SUGGESTS_TIME.search(f"{option.name} {option.metavar} {option.type.name} {help_text}")


def test_every_duration_takes_a_unit_and_only_a_short_one_does_without():
    found = [(ctx, each) for ctx, command in commands() for each in command.params if takes_seconds(each)]

    for ctx, option in found:
        where = (ctx.command_path, option.opts)
        assert read(option, "30s") is not None, where
        assert read(option, "1m") == read(option, "60s"), where
        assert read(option, "1M") is read(option, "1.5M") is None, where
        assert read(option, "30") == (read(option, "30s") if option.opts[0] in SHORT else None), where
        assert read(option, "30d") == read(option, "2592000"), where
    assert {*SHORT, "--payload-retention", "--overlap"} <= {option.opts[0] for _, option in found}


def test_every_time_takes_an_age_only_with_a_unit():
    found = [each for _, command in commands() for each in command.params if isinstance(each.type, TimestampType)]

    assert found
    for option in found:
        assert [text for text in ("30", "20261130", "1M", "1.5M", "30d") if read(option, text)] == ["30d"], option.opts


def test_input_that_is_named_in_seconds_takes_any_number():
    names = [*(option.name for option in OPTIONS), *(f"retry.{name}" for name in RETRY_NUMBERS)]
    for name in (name for name in names if name.endswith("_seconds")):
        assert read_conditions([f"{name}=30"]) == read_conditions([f"{name}=30s"]) == [(name, 30)]
        with pytest.raises(click.BadParameter):
            read_conditions([f"{name}=1M"])


@pytest.mark.parametrize(("kind", "text"), [(ShortDuration(0, 60), "2m"), (WholeDuration(1), "1500ms")])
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
    assert changed_fields(*update) == []
    for token in ("old", "new"):
        assert changed_fields(*update, "--header", f"Authorization:{token}") == ["headers"]
    shown = shell.run_json(*update)
    assert (shown["timeout_seconds"], shown["max_age_seconds"], shown["retry"]["window_seconds"]) == (3, 259_200, 3600)


def test_delay_reaches_the_api_as_whole_seconds(relay, shell):
    create = ("endpoints", "create", f"{relay.started['receiver']}/ok", "--name", "delayed", "--type", "delayed")

    assert shell.run_json(*create, "--delay", "2m")["delay_seconds"] == 120
    assert shell.run_json("endpoints", "update", "delayed", "--delay", "30s")["delay_seconds"] == 30
    assert b"--unset delay" in shell.run("endpoints", "update", "delayed", "--delay", "0").stderr
