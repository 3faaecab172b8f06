"""Check that a server is new enough. A command has no fallback for an older one."""

import re

from relay import __version__
from relay.command_errors import CommandFailed

_MINOR_RELEASE = re.compile(r"([0-9]{1,9})\.([0-9]{1,9})\.[0-9a-z.]+")


class ServerTooOld(CommandFailed):
    """The server's minor release is older than the command's."""


def require_current_server(version: str, server: str) -> None:
    """Raise `ServerTooOld` unless `version` is this minor release or a newer one."""
    release, own_release = _minor_release(version), _minor_release(__version__)
    if release >= own_release:
        return
    needed = ".".join(map(str, own_release))
    raise ServerTooOld(
        f"{server} runs {version}. The commands that manage it need {needed} or newer. "
        "Upgrade the server, or use the `relay` command of its version."
    )


def _minor_release(version: str) -> tuple[int, ...]:
    """Return a version's first two numbers. Return none for any other text, which makes it older than every release."""
    match = _MINOR_RELEASE.fullmatch(version)
    return tuple(map(int, match.groups())) if match else ()
