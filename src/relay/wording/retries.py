"""Describe a change that shortens an endpoint's retries, or that sets a retry limit which is never reached.

A `RetryWarning` describes the retries `before` and `after` the change, as a number of attempts and a duration. It does
so for most events (`usual`), and separately for vendors' events (`of_vendors`), which can have their own policy.

`ended_by` names the limit that ends the retries first. `unused` names a limit that the request set but that is never
reached. It is "retry" if the endpoint's maximum age cuts off a retry policy that the request extended.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, NamedTuple

from relay.domain.endpoints.retry_changes import RetryAdvice, RetryWarning
from relay.domain.plurals import inflect
from relay.wording.endpoint_flags import flags_for, shell_line


class _Unit(NamedTuple):
    """A unit of time. A duration of less than `min_amount` of it is written in a smaller unit."""

    name: str
    seconds: int
    min_amount: int


_UNITS = (_Unit("day", 86_400, 3), _Unit("hour", 3_600, 2), _Unit("minute", 60, 2), _Unit("second", 1, 0))


def describe_retries(warning: RetryWarning | None, *, with_flags: bool = False) -> list[str]:
    """Return one warning or none. `with_flags` repeats the advice as flags of `relay endpoints update`."""
    if warning is None:
        return []
    before, after = warning.before, warning.after
    has_no_retries = after.usual.attempts == after.of_vendors.attempts == 1
    if has_no_retries and warning.advice is None:  # A user who turns retries off on purpose gets no advice.
        longest = max(before.usual.seconds, before.of_vendors.seconds)
        if longest:
            return [f"Retries are off: a delivery gets one attempt instead of retries for {_duration(longest)}."]
    if after.usual.attempts == 1:
        sentences = ["Retries are off: no retry fits within the limits."]
    elif warning.is_shorter:
        sentences = [f"Retries end after {_instead_of(after.usual.seconds, before.usual.seconds)}."]
    else:
        sentences = [f"Retries end after {_duration(after.usual.seconds)}."]
    if warning.unused:
        goal = "the last attempt that `retry` plans" if warning.unused == "retry" else f"`{warning.unused}`"
        sentences.append(
            f"`{warning.ended_by}` stops them at attempt {after.usual.attempts}, before they reach {goal}."
        )
    vendors_differ = (before.of_vendors, after.of_vendors) != (before.usual, after.usual)
    if warning.is_shorter_for_vendors and vendors_differ:
        if not (warning.is_shorter or warning.unused):
            sentences.clear()  # There is nothing to warn about for other events.
        change = _instead_of(after.of_vendors.seconds, before.of_vendors.seconds)
        sentences.append(f"Retries of vendors' events end after {change}.")
    if warning.advice:
        sentences.append(_describe_advice(warning.advice, with_flags=with_flags))
    return [" ".join(sentences)]


def _describe_advice(advice: RetryAdvice, *, with_flags: bool) -> str:
    """Say which options to set instead, and which retries they would give."""
    usual, of_vendors = advice.outlook
    result = f"{usual.attempts} attempts over {_duration(usual.seconds)}"
    if of_vendors != usual:
        result += f" ({_duration(of_vendors.seconds)} for vendors' events)"
    options = _without_fractions(advice.options)
    settings = " and ".join(f"`{name}` to {json.dumps(value)}" for name, value in options.items())
    goal = f"If you did not mean that, keep {result}:" if advice.undoes_request else f"For {result},"
    text = f"{goal} set {settings}."
    return f"{text} In the CLI: {shell_line(flags_for(options))}" if with_flags else text


def _without_fractions(options: Mapping[str, Any]) -> dict[str, Any]:
    """Convert whole floats to integers, so that 60.0 is written as 60."""
    plain = dict(options)
    for name, value in options.items():
        if isinstance(value, dict):
            plain[name] = _without_fractions(value)
        elif isinstance(value, float) and value.is_integer():
            plain[name] = int(value)
    return plain


def _instead_of(new: float, old: float) -> str:
    """Write two durations, in smaller units if they would otherwise look equal."""
    for skipped_units in range(len(_UNITS)):
        new_text, old_text = _duration(new, skipped_units), _duration(old, skipped_units)
        if new_text != old_text:
            return f"{new_text} instead of {old_text}"
    return f"{new:g} seconds instead of {old:g}"


def _duration(seconds: float, skipped_units: int = 0) -> str:
    """Write a duration in the largest unit that suits it, apart from the `skipped_units` largest ones."""
    unit = next(unit for unit in _UNITS[skipped_units:] if seconds >= unit.min_amount * unit.seconds)
    if unit.name == "day":
        amount = round(seconds / unit.seconds * 2) / 2  # The nearest half day.
    elif seconds >= 10:
        amount = round(seconds / unit.seconds)
    else:
        amount = round(seconds, 3)
    return f"{amount:,g} {inflect(amount, unit.name)}"
