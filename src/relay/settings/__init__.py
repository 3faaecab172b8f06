"""Read settings from the environment into one immutable, validated `Settings` object.

Loading does not resolve hostnames, and opens only the files that `*_FILE` variables name.
"""

from relay.settings.definitions import Origin, Row, Settings, rows
from relay.settings.display import Effective, effective, reference
from relay.settings.loader import Fault, SettingsError, cautions, check_database, read
from relay.settings.parsers import Bind, LogFormat, LogLevel

__all__ = [
    "Bind",
    "Effective",
    "Fault",
    "LogFormat",
    "LogLevel",
    "Origin",
    "Row",
    "Settings",
    "SettingsError",
    "cautions",
    "check_database",
    "effective",
    "read",
    "reference",
    "rows",
]
