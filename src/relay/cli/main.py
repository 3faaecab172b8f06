"""Entry point of the `relay` command: the root group and the mapping of errors to exit codes.

Expected errors never print a traceback. Only the module of the invoked command is imported.
"""

import atexit
import gc
import re
import sys
from collections.abc import Sequence
from functools import partial
from importlib import import_module
from pathlib import Path

import click

from relay import __version__
from relay.cli.groups import ROOT, Group, warn_of_variables
from relay.cli.input.tenant import accepts_tenant, tenant_option
from relay.cli.output.streams import Streams, open_streams
from relay.cli.spellings import SECTIONS
from relay.command_errors import DONE, FAILED, INTERRUPTED, WRONG_USAGE, CommandFailed
from relay.portability.imports import block_import


@click.command(
    ROOT,
    Group,
    sections=SECTIONS,
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 100},
    params=[tenant_option()],
)
@click.version_option(__version__, message="%(prog)s %(version)s")
@click.pass_context
def relay(ctx: click.Context) -> None:
    """Send and receive webhooks, with receipts. To try it, run `relay up --dev`."""
    warn_of_variables(ctx)


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a command and return its exit code."""
    if arguments is None:
        arguments = sys.argv[1:]
        _skip_unneeded_work()
    with open_streams(partial(accepts_tenant, relay)) as streams:
        streams.arguments = arguments
        code = _run(list(arguments), streams)
        return streams.finish(code)


def _skip_unneeded_work() -> None:
    """Shorten the start and the exit of this process, which are most of a short command's CPU time."""
    block_import("httpx._main")  # httpx works without its own command line, which loads rich and pygments.
    atexit.register(gc.freeze)  # Python's last garbage collections would scan every imported module.


def _run(arguments: list[str], streams: Streams) -> int:
    for argument in arguments:
        if _is_undecodable(argument):
            message = f"Cannot decode the argument {argument!a}. Use UTF-8 and a locale such as C.UTF-8."
            streams.error(_hide_passwords(message, arguments))
            return WRONG_USAGE
    try:
        outcome: object = relay.main(arguments, prog_name="relay", standalone_mode=False, obj=streams)
    except click.exceptions.Abort, KeyboardInterrupt:
        return INTERRUPTED
    except click.exceptions.NoArgsIsHelpError as no_args:
        no_args.show()
        return WRONG_USAGE
    except click.UsageError as error:
        streams.error(_usage_message(error, arguments))
        return WRONG_USAGE
    except click.ClickException as error:
        streams.error(error.format_message())
        return FAILED
    except CommandFailed as error:
        streams.error(str(error))
        return error.exit_code
    except ImportError as missing:
        # Import this lazily, so that `relay --help` loads no other package.
        streams.error(import_module("relay.process.errors").import_error_message(missing))
        return FAILED
    except SystemExit:  # Click raises SystemExit when the program that reads the help text closes the pipe.
        return DONE
    return outcome if isinstance(outcome, int) else DONE


def _is_undecodable(argument: str) -> bool:
    """Return whether an argument has bytes that the locale cannot decode. Names of existing files are exempt."""
    # Python represents such bytes as surrogates.
    return any("\ud800" <= character <= "\udfff" for character in argument) and not Path(argument).exists()


def _hide_passwords(message: str, arguments: list[str]) -> str:
    """Replace each quoted argument that may be a connection string with a password."""
    for argument in sorted(arguments, key=len, reverse=True):
        if re.search(r"://.*:.*@|password=", argument, re.DOTALL | re.IGNORECASE):
            value = re.sub(r"^--[\w-]+=", "", argument)
            # A message may quote the argument as it is, or escaped by `repr` or `ascii`.
            for form in (value, repr(value)[1:-1], ascii(value)[1:-1]):
                message = message.replace(form, "***")
    return message


def _usage_message(error: click.UsageError, arguments: list[str]) -> str:
    """Format a usage error as one line that points to the command's help."""
    command = error.ctx.command_path if error.ctx else "relay"
    message = " ".join(_hide_passwords(error.format_message(), arguments).split())
    if not message.endswith((".", "?", "!")):
        message += "."
    return f"{message} See `{command} --help`."
