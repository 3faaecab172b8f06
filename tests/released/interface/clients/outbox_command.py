"""The subcommands, options, environment variables and exit codes of `relay-outbox`."""

import argparse
from collections.abc import Iterator
from pkgutil import resolve_name
from unittest import mock

from tests.released.interface import program
from tests.released.interface.clients.python import project
from tests.released.interface.facts import Fact

_NAME = "relay-outbox"


def collect() -> Iterator[Fact]:
    defaults = dict(_parser_facts(_NAME, _parser({})))
    yield from defaults.items()
    # The database guard covers RELAY_API_KEY, which is no option's default.
    for variable in ("DATABASE_URL", "RELAY_URL"):
        for key, value in _parser_facts(_NAME, _parser({variable: f"${variable}"})):
            if value != defaults[key]:
                yield f"{key} with {variable}", value
    for command in ("", "--help", "schema", "unknown", "forward", "create-tables --database-url malformed"):
        code = _run(command, {}).exit_code
        yield f"{_NAME} {command}: exit code", 1 if isinstance(code, str) else code  # A message exits with 1.


def _run(command: str, settings: dict[str, str]) -> program.Result:
    return program.run_script(resolve_name(project()["scripts"][_NAME]), [_NAME, *command.split()], settings)


def _parser(settings: dict[str, str]) -> argparse.ArgumentParser:
    with mock.patch.object(argparse.ArgumentParser, "parse_args", autospec=True, side_effect=SystemExit) as parse:
        _run("", settings)
    return parse.call_args.args[0]


def _parser_facts(path: str, parser: argparse.ArgumentParser) -> Iterator[Fact]:
    actions = parser._actions  # argparse has no public list.
    yield f"{path} requires", sorted(max(a.option_strings, key=len, default="argument") for a in actions if a.required)
    for action in actions:
        for flag in action.option_strings:
            kind = "flag" if action.nargs == 0 else (action.type or str).__name__
            yield f"{path} {flag}", {"type": kind, "default": action.default}
        if action.nargs == argparse.PARSER:
            for name, subcommand in action.choices.items():
                yield from _parser_facts(f"{path} {name}", subcommand)
