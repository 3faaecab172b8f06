"""Check that a server is new enough. A command has no fallback for an older one.

Authenticated responses name the server's version. A response without one is from 0.12.0 or an older release.
"""

from __future__ import annotations

import re

import httpx

from relay import __version__
from relay.command_errors import CommandFailed

_MINOR_RELEASE = re.compile(r"([0-9]{1,9})\.([0-9]{1,9})\.[0-9a-z.]+")


class ServerTooOld(CommandFailed):
    """The server's minor release is older than the command's."""


def require_current_server(response: httpx.Response, server: str) -> None:
    """Raise `ServerTooOld` unless an authenticated response is from this minor release or a newer one."""
    version = response.headers.get("relay-version", "")
    release, own_release = _minor_release(version), _minor_release(__version__)
    if release >= own_release:
        return
    found = version if release else "0.12.0 or older, or a proxy removes its Relay-Version header"
    needed = ".".join(map(str, own_release))
    raise ServerTooOld(
        f"{server} runs {found}. The commands that manage it need {needed} or newer. "
        "Upgrade the server, or use the `relay` command of its version."
    )


def _minor_release(version: str) -> tuple[int, ...]:
    """Return a version's first two numbers. Return none for any other text, which makes it older than every release."""
    match = _MINOR_RELEASE.fullmatch(version)
    return tuple(map(int, match.groups())) if match else ()
