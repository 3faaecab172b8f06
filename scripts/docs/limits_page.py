"""Generate the limits page by filling `limits.md.in` with the values of the code's constants.

A placeholder is one of these:

- `{relay.web.bodies.READ_SECONDS}` is a constant. A tuple of steps stands for their sum.
- `{relay.net.SendLimits[idle_seconds]}` is the default of a parameter, or an item of a mapping.
- `{RELAY_MAX_BATCH_BYTES}` is the default of a setting.

Add `:size` to format bytes, or `:time` to format seconds or a `timedelta`.
"""

import inspect
import pkgutil
import re
from collections.abc import Mapping
from datetime import timedelta
from pathlib import Path

from relay.cli.bundled_client import use_bundled_client
from relay.settings.definitions import setting_definitions

TEMPLATE = Path(__file__).with_name("limits.md.in")

_PLACEHOLDER = re.compile(r"\{([\w.]+)(?:\[([\w -]+)\])?(?::(\w+))?\}")


def reference() -> str:
    """Return the body of the page."""
    use_bundled_client()
    return fill(TEMPLATE.read_text(encoding="utf-8"))


def fill(template: str) -> str:
    """Replace each placeholder. Raise an exception if one names a constant or a format that does not exist."""
    formats = {None: _number, "size": _size, "time": _time}
    return _PLACEHOLDER.sub(lambda match: formats[match[3]](_look_up(match[1], match[2])), template)


def _look_up(name: str, key: str | None) -> float:
    if name.startswith("RELAY_"):
        return float({setting.name: setting.default for setting in setting_definitions()}[name])
    value = pkgutil.resolve_name(name)
    if key is not None:
        value = value[key] if isinstance(value, Mapping) else inspect.signature(value).parameters[key].default
    if isinstance(value, timedelta):
        return value.total_seconds()
    return sum(value) if isinstance(value, tuple) else value


def _number(value: float) -> str:
    return f"{value:,}".removesuffix(".0")


def _size(count: float) -> str:
    for unit, name in ((1 << 20, "MiB"), (1 << 10, "KiB")):
        if count % unit == 0:
            return f"{_number(count / unit)} {name}"
    return f"{_number(count)} bytes"


def _time(seconds: float) -> str:
    """Use the largest unit that gives a whole number above one, as in "24 hours" and "7 days"."""
    for unit, name in ((86_400, "days"), (3_600, "hours"), (60, "minutes")):
        if seconds > unit and seconds % unit == 0:
            return f"{_number(seconds / unit)} {name}"
    return "1 second" if seconds == 1 else f"{_number(seconds)} seconds"
