"""Parse Relay's systemd units."""

import shlex
from collections import defaultdict
from collections.abc import Mapping, Sequence
from pathlib import Path

from tests.docs.tree import ROOT

DIRECTORY = ROOT / "ops" / "systemd"
NAMES = ("relay-migrate", "relay-gateway", "relay-dispatcher")
SINGLE = "relay"
CATCH_UP = "relay-catch-up@"
COMMAND = "/opt/relay/bin/relay"
CREDENTIALS = "%d"


def unit(name: str) -> Mapping[str, Sequence[str]]:
    """Return all values of each directive, ignoring sections."""
    directives: defaultdict[str, list[str]] = defaultdict(list)
    for line in (DIRECTORY / f"{name}.service").read_text().splitlines():
        if not line.startswith(("#", "[")):
            directive, _, value = line.partition("=")
            directives[directive].append(value)
    return directives


def command(name: str) -> list[str]:
    """Return the arguments of the unit's first `ExecStart` command."""
    program, *args = shlex.split(unit(name)["ExecStart"][0])
    assert program == COMMAND
    return args


def environment(name: str, credentials: Path) -> dict[str, str]:
    """Return the unit's environment, with `credentials` as the credentials directory."""
    pairs = (line.partition("=") for line in unit(name)["Environment"])
    return {key: value.replace(CREDENTIALS, str(credentials)) for key, _, value in pairs}
