"""`relay mcp`: serve read-only tools to an AI assistant."""

from __future__ import annotations

import shlex
import sys
from importlib import import_module
from importlib.util import find_spec

import click

from relay.cli.input.options import Command, example
from relay.cli.input.settings import read_settings
from relay.command_errors import CommandFailed


@click.command("mcp", Command, epilog=example("relay mcp", "relay mcp --payloads"))
@click.option("--payloads", is_flag=True, help="Also show payloads, response bodies and error messages.")
def command(payloads: bool) -> None:
    """Serve read-only tools to an AI assistant.

    The assistant starts this command, and speaks the Model Context Protocol on stdin and stdout. The tools call
    RELAY_URL with RELAY_API_KEY. This needs the `mcp` extra.
    """
    if find_spec("mcp") is None:
        python = shlex.quote(sys.executable)
        install = f"{python} -m pip install" if find_spec("pip") else f"uv pip install --python {python}"
        raise CommandFailed(f"`relay mcp` needs an extra. Run `{install} '.[mcp]'` in Relay's source directory.")
    import_module("relay.tools.mcp.server").serve(read_settings(), payloads=payloads)
