"""Load settings for a command. All invalid settings are reported together as a usage error."""

from __future__ import annotations

import os
from collections.abc import Mapping
from types import MappingProxyType

from relay.cli.errors import WRONG_USAGE, CommandFailed
from relay.settings import Settings, SettingsError, read

NOTHING: Mapping[str, str] = MappingProxyType({})


def read_settings(
    *, command_line: Mapping[str, str] = NOTHING, command_defaults: Mapping[str, str] = NOTHING
) -> Settings:
    """Load this process's settings. Raise `CommandFailed` if any are invalid."""
    try:
        return read(os.environ, command_line=command_line, command_defaults=command_defaults)
    except SettingsError as fault:
        raise CommandFailed(str(fault), WRONG_USAGE) from fault
