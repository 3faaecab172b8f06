"""Load settings for a command. All invalid settings are reported together as a usage error."""

from __future__ import annotations

import os
from collections.abc import Mapping
from types import MappingProxyType

from relay.cli.errors import WRONG_USAGE, CommandFailed
from relay.settings import Settings, SettingsError, read

NO_OVERRIDES: Mapping[str, str] = MappingProxyType({})


def read_settings(
    *, command_line: Mapping[str, str] = NO_OVERRIDES, command_defaults: Mapping[str, str] = NO_OVERRIDES
) -> Settings:
    """Load this process's settings. Raise `CommandFailed` if any are invalid."""
    try:
        return read(os.environ, command_line=command_line, command_defaults=command_defaults)
    except SettingsError as error:
        raise CommandFailed(str(error), WRONG_USAGE) from error
