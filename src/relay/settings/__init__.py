"""Read settings from the environment into one immutable, validated `Settings` object.

Loading does not resolve hostnames, and opens only the files that `*_FILE` variables name.
"""

from relay.settings.definitions import Origin, Settings
from relay.settings.loader import (
    EffectiveSetting,
    SettingsError,
    check_database,
    effective_settings,
    read,
    security_warnings,
)
from relay.settings.memory import memory_warnings
from relay.settings.parsers import BindAddress, LogFormat, LogLevel

__all__ = [
    "BindAddress",
    "EffectiveSetting",
    "LogFormat",
    "LogLevel",
    "Origin",
    "Settings",
    "SettingsError",
    "check_database",
    "effective_settings",
    "memory_warnings",
    "read",
    "security_warnings",
]
