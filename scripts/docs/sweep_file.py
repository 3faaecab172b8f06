"""Read the result file of `make load-test`."""

from __future__ import annotations

import msgspec

from relay.tools.loadtest.scenarios.sweep import FORMAT, SweepResult


class InvalidSweepFile(ValueError):
    """The file is not a sweep result in the supported format."""


def decode(text: str | bytes) -> SweepResult:
    """Parse a result file. Raise `InvalidSweepFile` if it is not one."""
    try:
        sweep = msgspec.json.decode(text, type=SweepResult)
    except msgspec.MsgspecError as error:
        raise InvalidSweepFile(f"not a sweep result: {error}") from error
    if sweep.form != FORMAT:
        raise InvalidSweepFile(f"the format is {sweep.form!r}, but {FORMAT!r} was expected")
    return sweep
