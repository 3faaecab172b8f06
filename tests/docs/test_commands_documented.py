"""Tests for `docs/reference/cli.md` and the commands' help texts."""

import re
import shlex
import sys

import click
import pytest

from relay.cli.output.streams import Streams
from relay.cli.spellings import UNLISTED_FLAGS
from scripts import generate_docs
from scripts.docs.cli_reference import commands, example_lines

ALL = [(ctx.command_path, ctx, command) for ctx, command in commands()]

CREATE = next(command for path, _, command in ALL if path == "relay endpoints create")
CREATE_FLAGS = {flag for each in CREATE.params for flag in each.opts}
"""The flags that a family such as `--hmac-*` stands for."""

each_command = pytest.mark.parametrize(("path", "ctx", "command"), ALL, ids=[path for path, _, _ in ALL])


def test_command_reference_is_up_to_date() -> None:
    part = generate_docs.COMMANDS
    assert part.read() == part.make(), f"docs/reference/cli.md is out of date: run `{generate_docs.COMMAND}`"


def test_every_command_is_documented_once() -> None:
    headings = re.findall(r"^### (relay .+)$", generate_docs.COMMANDS.read(), re.MULTILINE)
    assert headings == [path for path, _, _ in ALL]


def test_each_section_names_every_flag_of_its_command() -> None:
    sections = generate_docs.COMMANDS.read().split("### ")[1:]
    for (path, _, command), section in zip(ALL, sections, strict=True):
        flags = {flag for each in command.params for flag in (*each.opts, *each.secondary_opts) if flag[0] == "-"}
        named = set(re.findall(r"-[\w-]+", section.rpartition("```")[2]))
        for prefix in re.findall(r"`(--[\w-]+-)\*`", section):
            named |= {flag for flag in CREATE_FLAGS if flag.startswith(prefix)}
        assert flags - named <= {"--json", "--text", "--customer", *UNLISTED_FLAGS}, path


def test_page_names_the_commands_without_json() -> None:
    (row,) = re.findall(r"^\| `--json` \|.*", generate_docs.COMMANDS.page.read_text(), re.MULTILINE)
    without = {path for path, _, command in ALL if not any("--json" in each.opts for each in command.params)}
    assert set(re.findall(r"`(relay [a-z -]+)`", row)) == without


@each_command
def test_command_example_is_valid_usage(path: str, ctx: click.Context, command: click.Command) -> None:
    lines = example_lines(command)
    assert any(path in line for line in lines), "the example shows the command itself"
    for line in lines:
        for usage in re.findall(rf"{path}\b[^|)>\"]*", line):
            arguments = shlex.split(usage)[len(path.split()) :]
            command.make_context(ctx.info_name, arguments, parent=ctx.parent, obj=Streams(sys.stdout, sys.stderr))


@each_command
def test_every_option_has_help_sentence(path: str, ctx: click.Context, command: click.Command) -> None:
    options = [each for each in command.get_params(ctx) if isinstance(each, click.Option)]
    assert [each.opts[0] for each in options if not re.search(r"\w.{4,}[.\]]$", each.help or "")] == []


def test_every_listed_command_loads_under_its_name() -> None:
    assert [path for path, ctx, command in ALL if command.name != ctx.info_name] == []
