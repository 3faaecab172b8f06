"""Generate the reference in `docs/reference/cli.md` from the click commands, with every flag and example."""

import inspect
from collections.abc import Iterator, Sequence

import click

from relay.cli.groups import Group
from relay.cli.input.listing import TIME_FORMATS
from relay.cli.input.options import example_lines
from relay.cli.main import relay
from relay.cli.spellings import UNLISTED_FLAGS

_IN_USAGE = {"--tenant": "[--tenant ID]"}
"""Common options. The page's introduction describes them, and each command's arguments show those that apply."""

_COMMON_ROWS = {
    "| `--yes` | Skip the confirmation prompt. |": "[--yes]",
    "| `--no-customers` | Leave out an organization's customers. |": "[--no-customers]",
    "| `--limit N` | Maximum number of results. Default: 50. |": "[--limit N]",
    "| `--all` | List all results. |": "[--all]",
}
"""Options that are common only with this meaning. A command that describes one differently keeps its row."""

_MIN_SHARED = 2
"""A command that shares this many options with an earlier one links to that command's table."""

_FAMILIES = ("--hmac-", "--tls-", "--oauth2-", "--aws-", "--login-", "--gcp-")
"""The flags with one of these prefixes are named together, as in `--tls-*`."""

_SPELLS_OUT_FAMILIES = "relay endpoints create"

_SUMMARIZED_GROUPS = {
    *("events", "endpoints", "customers", "sources", "event-types", "schemas", "keys"),
    *("notices", "deliveries", "dlq", "admin"),
}
"""Their commands get only a summary, examples and the names of their flags. Their `--help` has the rest."""

_IN_FULL = {"relay events list", "relay sources create", "relay sources catch-up"}
"""The exceptions, whose options no other page lists."""


def commands() -> Iterator[tuple[click.Context, click.Command]]:
    """Yield every command that is not a group, in help order, with a context that has its full name."""
    yield from _leaf_commands(click.Context(relay, info_name="relay", **relay.context_settings), relay)


def _leaf_commands(ctx: click.Context, group: click.Group) -> Iterator[tuple[click.Context, click.Command]]:
    for name in group.names if isinstance(group, Group) else group.commands:
        command = group.load_command(name) if isinstance(group, Group) else group.commands[name]
        inner = click.Context(command, parent=ctx, info_name=name)
        if isinstance(command, click.Group):
            yield from _leaf_commands(inner, command)
        else:
            yield inner, command


def reference() -> str:
    """Render each command's description, examples, arguments and options."""
    described_in: dict[str, str] = {}
    return "\n".join(line for ctx, command in commands() for line in _section(ctx, command, described_in))


def _section(ctx: click.Context, command: click.Command, described_in: dict[str, str]) -> Iterator[str]:
    path = ctx.command_path
    is_summarized = path.split()[1] in _SUMMARIZED_GROUPS and path not in _IN_FULL
    description = _help(command)[:1] if is_summarized else _help(command)
    yield from (f"### {path}", "", *description, "")
    yield from ("```sh", *example_lines(command), "```", "")
    options = [each for each in command.get_params(ctx) if isinstance(each, click.Option)]
    own = [each for each in options if not {"--help", "--json", "--text", *_IN_USAGE} & set(each.opts)]
    common = [_COMMON_ROWS[row] for row in map(_row, own) if row in _COMMON_ROWS]
    common += [_IN_USAGE[flag] for each in options for flag in each.opts if flag in _IN_USAGE]
    own = [each for each in own if _row(each) not in _COMMON_ROWS]
    arguments = [piece for piece in command.collect_usage_pieces(ctx) if piece != command.options_metavar]
    if arguments or common:
        yield from (f"Arguments: `{' '.join([*arguments, *common])}`", "")
    if not is_summarized:
        yield from _options(path, own, described_in)
    elif own:
        yield from (f"Options: {_flag_list(own, () if path == _SPELLS_OUT_FAMILIES else _FAMILIES)}.", "")


def _options(path: str, options: list[click.Option], described_in: dict[str, str]) -> Iterator[str]:
    """Render a command's options, and add its rows to `described_in`, which maps a row to its first command."""
    by_command: dict[str, list[click.Option]] = {}
    for option in options:
        if earlier := described_in.get(_row(option)):
            by_command.setdefault(earlier, []).append(option)
    shared = {earlier: group for earlier, group in by_command.items() if len(group) >= _MIN_SHARED}
    rows = [_row(each) for each in options if described_in.get(_row(each)) not in shared]
    if rows:
        yield from ("| Option | Meaning |", "|---|---|", *rows, "")
    for earlier, group in shared.items():
        flags = _flag_list(group)
        yield from (f"It also takes these options of [`{earlier}`](#{earlier.replace(' ', '-')}): {flags}.", "")
    for row in rows:
        described_in.setdefault(row, path)


def _flag_list(options: list[click.Option], families: Sequence[str] = ()) -> str:
    names = []
    for option in options:
        for flag in _flags(option):
            names.append(next((f"{prefix}*" for prefix in families if flag.startswith(prefix)), flag))
    return ", ".join(f"`{name}`" for name in dict.fromkeys(names))


def _help(command: click.Command) -> list[str]:
    """Return the help text with each paragraph on one line."""
    paragraphs = inspect.cleandoc(command.help or "").split("\n\n")
    return "\n\n".join(" ".join(paragraph.split()) for paragraph in paragraphs).splitlines()


def _flags(option: click.Option) -> list[str]:
    return [flag for flag in (*option.opts, *option.secondary_opts) if flag not in UNLISTED_FLAGS]


def _row(option: click.Option) -> str:
    value = "" if option.is_flag else f" {_value(option)}"
    text = (option.help or "").replace(f": {TIME_FORMATS}", "")  # The page's introduction has these formats.
    text = text.replace("Can be repeated.", "Repeatable.")
    default = f" Default: {option.default}." if option.show_default else ""
    return f"| `{', '.join(_flags(option))}{value}` | {text}{default} |"


def _value(option: click.Option) -> str:
    if option.metavar:
        return option.metavar.replace("|", " or ")  # On GitHub, a pipe ends the cell even inside code.
    if isinstance(option.type, click.Choice):
        return "/".join(option.type.choices)
    return option.type.name.split()[0].upper()
