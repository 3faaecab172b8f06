"""Commands, options and arguments, read from the click command tree."""

from collections.abc import Iterator
from typing import Any
from unittest import mock

import click

from tests.released.interface import program
from tests.released.interface.facts import Fact
from tests.released.interface.instance import Relay

# The names of Relay's own parameter types are not part of the interface, so each is described by its base class.
_BASE_TYPES = {
    click.Choice: "choice",
    click.Path: "path",
    click.types.BoolParamType: "boolean",
    click.types.IntParamType: "integer",
    click.types.FloatParamType: "number",
}
_TYPE_CONSTRAINTS = ("min", "max", "min_open", "max_open", "clamp", "exists", "file_okay", "dir_okay", "allow_dash")


def collect(_: Relay) -> Iterator[Fact]:
    # The entry point is a plain function. Intercepting its call to click reveals the root command.
    with mock.patch.object(click.Command, "main", autospec=True, return_value=0) as main:
        program.run(["--help"], {})
    return command_facts("relay", main.call_args.args[0])


def command_facts(path: str, command: click.Command, parent: click.Context | None = None) -> Iterator[Fact]:
    context = click.Context(command, parent, **command.context_settings)
    parameters = command.get_params(context)
    options = [each for each in parameters if isinstance(each, click.Option)]
    # An argument's name is only a Python identifier. Its position is what callers depend on.
    arguments = [each for each in parameters if isinstance(each, click.Argument)]
    yield f"{path} required options", sorted(max(each.opts, key=len) for each in options if each.required)
    yield f"{path} required arguments", sum(each.required for each in arguments)
    for position, argument in enumerate(arguments, 1):
        yield from _parameter_facts(f"{path} argument {position}", argument)
    for option in options:
        for flag in option.opts:
            yield from _parameter_facts(f"{path} {flag}", option)
        for flag in option.secondary_opts:
            yield f"{path} {flag}", "negated flag"
    if isinstance(command, click.Group):
        for name in command.list_commands(context):
            yield from command_facts(f"{path} {name}", command.get_command(context, name), context)


def _parameter_facts(label: str, parameter: click.Parameter) -> Iterator[Fact]:
    info = parameter.to_info_dict()
    description: dict[str, Any] = {
        "type": next((name for base, name in _BASE_TYPES.items() if isinstance(parameter.type, base)), "text"),
        **{key: info["type"].get(key) for key in _TYPE_CONSTRAINTS},
        **{key: info.get(key) for key in ("default", "is_flag", "multiple", "count")},
        "nargs": None if info["nargs"] == 1 else info["nargs"],
    }
    yield label, {key: value for key, value in description.items() if value is not None and value is not False}
    for choice in info["type"].get("choices", ()):
        yield f"{label} choice {parameter.type.normalize_choice(choice, None)}", True
    for variable in [info["envvar"]] if isinstance(info["envvar"], str) else info["envvar"] or ():
        yield f"{label} environment variable {variable}", True
