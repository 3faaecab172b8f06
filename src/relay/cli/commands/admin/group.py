"""`relay admin`: the group of rare commands."""

import click
from click.shell_completion import BashComplete, FishComplete, ShellComplete, ZshComplete

from relay.cli.groups import ROOT, Group, warn_of_variables
from relay.cli.input.options import Command, example
from relay.cli.spellings import ADMIN_SECTIONS

_SHELLS: dict[str, type[ShellComplete]] = {"bash": BashComplete, "zsh": ZshComplete, "fish": FishComplete}


@click.group("admin", Group, sections=ADMIN_SECTIONS)
@click.pass_context
def command(ctx: click.Context) -> None:
    """Operate a Relay installation."""
    warn_of_variables(ctx)


@click.command("completion", Command, epilog=example("relay admin completion bash > relay-completion.bash"))
@click.argument("shell", type=click.Choice(list(_SHELLS)))
@click.pass_context
def completion(ctx: click.Context, shell: str) -> None:
    """Print the script that completes commands and options. Source it from your shell's startup file."""
    ctx.obj.line(_SHELLS[shell](ctx.find_root().command, {}, ROOT, "_RELAY_COMPLETE").source())
