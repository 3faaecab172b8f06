"""`relay mcp`: serve read-only tools to an AI assistant."""

import shlex
import shutil
import sys
from importlib import import_module
from importlib.util import find_spec

import click

from relay.cli.input.options import Command, example
from relay.cli.input.settings import read_settings
from relay.command_errors import CommandFailed

_SDK = "mcp>=2.4.1,<3"


@click.command("mcp", Command, epilog=example("relay mcp", "relay mcp --payloads"))
@click.option("--payloads", is_flag=True, help="Also show payloads, response bodies and error messages.")
def command(payloads: bool) -> None:
    """Serve read-only tools to an AI assistant.

    The assistant starts this command, and speaks the Model Context Protocol on stdin and stdout. The tools call
    RELAY_URL with RELAY_API_KEY. This needs the `mcp` extra.
    """
    try:
        import_module("mcp.server.mcpserver")  # Version 1 of the SDK lacks this module.
    except ModuleNotFoundError:
        raise CommandFailed(f"`relay mcp` needs Relay's [mcp] extra. Run `{_install_command()}`.") from None
    import_module("relay.extras.mcp.server").serve(read_settings(), payloads=payloads)


def _install_command() -> str:
    """Return a command that installs the SDK.

    It does not use Relay's extra, because Relay is not on PyPI and its source directory may be gone.
    """
    python, sdk = shlex.quote(sys.executable), shlex.quote(_SDK)
    if find_spec("pip"):
        return f"{python} -m pip install {sdk}"
    if shutil.which("uv"):
        return f"uv pip install --python {python} {sdk}"
    return f"{python} -m ensurepip && {python} -m pip install {sdk}"
