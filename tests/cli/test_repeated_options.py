"""A second value for an option is an error, unless the option takes several."""

import click
import pytest

from relay.cli.input.options import Command, parse_pairs
from relay.cli.main import relay
from relay.cli.output.suggestions import repeat_in
from relay_client.__main__ import _parser

# Click keeps the help option that a command's first context gives it, so other tests would see the wrong one.
SETTINGS = relay.context_settings


def commands(command):
    yield command
    if isinstance(command, click.Group):
        for name in command.names:
            yield from commands(command.load_command(name))


def test_every_command_rejects_a_second_value():
    checked = set()
    for command in commands(relay):
        for option in command.params:
            if isinstance(option, click.Option) and not (option.is_flag or option.multiple):
                arguments = [option.opts[0], *["a"] * option.nargs, option.opts[-1], *["b"] * option.nargs]
                with pytest.raises(click.UsageError, match="2 times"):
                    command.make_context(command.name, arguments, **SETTINGS)
                checked.add((command.name, option.opts[0]))
    assert ("apply", "--channel") in checked


def test_only_lists_and_plain_flags_can_repeat():
    options = [
        click.Option(["--tag"], multiple=True),
        click.Option(["--yes"], is_flag=True),
        click.Option(["--on/--off"]),
    ]
    command = Command("try", params=options)
    given = command.make_context("try", ["--tag", "--on", "--tag=b", "--yes", "--yes", "--on"]).params
    assert given == {"tag": ("--on", "b"), "yes": True, "on": True}
    with pytest.raises(click.UsageError):
        command.make_context("try", ["--on", "--off"])


def test_the_tenant_has_one_value_before_and_after_the_command():
    root = relay.make_context("relay", ["--tenant", "a", "endpoints", "list"])
    command = relay.load_command("endpoints").load_command("list")
    command.make_context("list", ["--tenant", "a"], parent=root)
    with pytest.raises(click.BadParameter):
        command.make_context("list", ["--tenant", "b"], parent=root)


@pytest.mark.parametrize("typed", [[], ["--tenant", "a"], ["--tenant=a"], ["--customer", "a"]])
def test_a_command_that_is_repeated_in_another_tenant_names_only_that_one(typed):
    command = relay.load_command("endpoints").load_command("list")
    with command.make_context("list", [*typed, "--", "--tenant"], resilient_parsing=True, **SETTINGS):
        assert repeat_in("b") == "list --tenant b -- --tenant"


def test_a_name_in_a_list_of_pairs_has_one_value():
    with pytest.raises(click.BadParameter):
        parse_pairs(["team=a", "team =b"], "=", "NAME=VALUE")


@pytest.mark.parametrize(
    "arguments", [["discard", "--tenant", "a", "--tenant=b"], ["status", "--limit=20", "--limit=5"]]
)
def test_the_outbox_command_rejects_a_second_value(arguments):
    parser, database = _parser("relay-outbox"), "--database-url=postgresql:///shop"
    assert parser.parse_args([*arguments[:-1], database]).command == arguments[0]
    with pytest.raises(SystemExit, match="2"):
        parser.parse_args([*arguments, database])
