"""Payload filters: JSON patterns in the syntax of Hookdeck Outpost.

A pattern is compiled once into nested functions. These are its rules:

- All members of an object must match. A member is a field name or an operator.
- A scalar matches an equal value. `true` is not `1`.
- A number in a string is compared by value with a number, and in an ordering.
- Two strings that are both times are compared as instants.
- A scalar or a pattern with field names matches an array if it matches any element. Comparison operators apply to the
  array itself.
- An array of patterns matches an array in which every pattern matches some element.
- A missing field matches only `{"$exist": false}`.
"""

import json
import math
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from relay.domain.filters.event import FIELDS, FilterInput, WorkLimitExceeded, exact_time
from relay.domain.filters.operators import OPERATORS, Test, equal_to
from relay.domain.filters.payload import ARRAYS, MISSING, OBJECTS, ReadLimitExceeded, TooComplex

MAX_BYTES = 4096
MAX_CONDITIONS = 64
MAX_DEPTH = 8
"""Maximum nesting of objects and arrays inside a filter's outer object. The arrays of `$and` and `$or` do not count."""

Path = tuple[str | int, ...]

_LOGICAL = ("$and", "$or", "$not")
_FRACTION_OF_A_SECOND = re.compile(r"\d[.,]\d")


class InvalidFilter(ValueError):
    """The filter is invalid. `path` leads to the part that the message describes."""

    def __init__(self, path: Path, message: str) -> None:
        super().__init__(message)
        self.path = path


@dataclass(frozen=True)
class Filter:
    """A valid filter as JSON text. It is compiled on first use."""

    text: str

    @cached_property
    def _test(self) -> Test:
        return _Compiler().event(json.loads(self.text), (), 0)

    def matches(self, event: FilterInput) -> bool:
        """Return whether the event matches. An event that exceeds the work limit matches, so that it is not lost.

        So does one whose payload is too complex to examine. The filter then adds itself to `event.undecided`.
        """
        try:
            return self._evaluate(event)
        except TooComplex:
            event.undecided.add(self.text)
            return True
        except WorkLimitExceeded:
            return True

    def _evaluate(self, event: FilterInput) -> bool:
        steps_before = event.steps_left
        try:
            return self._test(event, event)  # At the top level, the value under test is the event itself.
        except ReadLimitExceeded, RecursionError:
            # A payload that passed the first syntax check can still overflow the stack, as lazy reads start deeper.
            event.steps_left = steps_before
        # Reading the large payload field by field has failed, so parse all of it and try again.
        event.build()
        return self._test(event, event)


def check_filter(pattern: Mapping[str, Any]) -> Filter:
    """Return the pattern as a `Filter`, or raise `InvalidFilter`."""
    _Compiler(MAX_CONDITIONS).event(pattern, (), 0)
    checked = stored_filter(pattern)
    if len(checked.text.encode()) > MAX_BYTES:
        raise InvalidFilter((), f"A filter can be at most {MAX_BYTES} bytes of compact JSON")
    return checked


def stored_filter(pattern: Mapping[str, Any]) -> Filter:
    """Return a stored pattern as a `Filter`. It can exceed the limits, because storage adds to it and expands 1e30."""
    return Filter(json.dumps(pattern, ensure_ascii=False, separators=(",", ":")))


def compile_value(pattern: object) -> Test:
    """Compile a part of a valid filter that applies to one value."""
    return _Compiler().value(pattern, (), 0)


class _Compiler:
    """Validates and compiles one filter. Each method takes a part of the filter, its path and its depth."""

    def __init__(self, max_conditions: float = math.inf) -> None:
        self._max_conditions = max_conditions
        self.conditions = 0
        # The number of values and comparisons compiled so far. A pattern's `cost` is the number that it adds to this.
        # Trying the pattern on one array element uses that many steps of the event's work limit.
        self._parts_compiled = 0

    def event(self, pattern: object, path: Path, depth: int) -> Test:
        """Compile a pattern that applies to the whole event."""
        if not isinstance(pattern, Mapping):
            raise InvalidFilter(path, 'Use an object, such as {"data": {"status": "paid"}}')
        _check_depth(path, depth)
        tests = []
        for key, member in pattern.items():
            if key in _LOGICAL:
                tests.append(self._logical(key, member, (*path, key), depth, self.event))
            elif key in FIELDS:
                test = self.value(member, (*path, key), depth + 1)  # Even if it goes unused, this validates `member`.
                needs_exact_time = key == "time" and _has_fraction(member)
                tests += _exact_time_tests(member) if needs_exact_time else [_event_field(FIELDS[key], test)]
            else:
                allowed = ", ".join([*FIELDS, *_LOGICAL])
                raise InvalidFilter((*path, key), f"Unknown key. Put payload fields under `data`. Allowed: {allowed}")
        if not tests:
            self._count_condition(path)
        return _all(tests)

    def value(self, pattern: object, path: Path, depth: int) -> Test:
        """Compile a pattern that applies to one JSON value."""
        self._parts_compiled += 1
        if isinstance(pattern, dict | list):
            _check_depth(path, depth)
        if isinstance(pattern, dict) and pattern:
            return self._object(pattern, path, depth)
        if isinstance(pattern, list) and pattern:
            before = self._parts_compiled
            items = [self.value(item, (*path, index), depth + 1) for index, item in enumerate(pattern)]
            return _contains_all(items, self._parts_compiled - before)
        self._count_condition(path)
        if isinstance(pattern, list):  # `[]` matches any array.
            return _contains_all([], cost=1)
        if isinstance(pattern, dict):  # `{}` matches any object.
            return _or_any_element(lambda value, _: type(value) in OBJECTS, cost=1)
        _check_literal(pattern, path, depth)
        return _or_any_element(equal_to(pattern), cost=1)

    def _object(self, pattern: dict[str, Any], path: Path, depth: int) -> Test:
        """Compile an object of field names and operators.

        If it names fields and the value is an array, one element must pass all the tests except the comparisons.
        """
        before = self._parts_compiled
        comparisons, others = [], []
        for key, member in pattern.items():
            here = (*path, key)
            _check_literal(key, here, depth)
            if key in _LOGICAL:
                others.append(self._logical(key, member, here, depth, self.value))
            elif key.startswith("$"):
                comparisons.append(self._comparison(key, member, here, depth))
            else:
                others.append(_field(key, self.value(member, here, depth + 1)))
        if _names_fields(pattern):
            others = [_or_any_element(_all(others), self._parts_compiled - before)]
        return _all([*comparisons, *others])

    def _logical(
        self, name: str, operand: object, path: Path, depth: int, compile_part: Callable[[object, Path, int], Test]
    ) -> Test:
        if name == "$not":
            negated = compile_part(operand, path, depth + 1)
            return lambda value, event: value is not MISSING and not negated(value, event)
        if not isinstance(operand, list) or not operand:
            raise InvalidFilter(path, f"{name} takes an array of one or more patterns")
        tests = [compile_part(item, (*path, index), depth + 1) for index, item in enumerate(operand)]
        return _all(tests) if name == "$and" else lambda value, event: any(test(value, event) for test in tests)

    def _comparison(self, name: str, operand: object, path: Path, depth: int) -> Test:
        if name not in OPERATORS:
            raise InvalidFilter(path, f"Unknown operator. Allowed: {', '.join([*OPERATORS, *_LOGICAL])}")
        operator = OPERATORS[name]
        if not operator.accepts(operand):
            raise InvalidFilter(path, f"{name} takes {operator.operand}")
        _check_literal(operand, path, depth)
        self._count_condition(path)
        self._parts_compiled += 1
        return operator.compile(operand)

    def _count_condition(self, path: Path) -> None:
        self.conditions += 1
        if self.conditions > self._max_conditions:
            raise InvalidFilter(path, f"A filter can have at most {MAX_CONDITIONS} conditions. Combine values with $in")


def _check_depth(path: Path, depth: int) -> None:
    if depth > MAX_DEPTH:
        raise InvalidFilter(path, f"A filter can be nested at most {MAX_DEPTH} levels deep")


def _check_literal(value: object, path: Path, depth: int) -> None:
    """Reject values that JSON or PostgreSQL cannot represent."""
    if isinstance(value, dict | list):
        _check_depth(path, depth)
        for key, member in value.items() if isinstance(value, dict) else enumerate(value):
            _check_literal(key, (*path, key), depth)
            _check_literal(member, (*path, key), depth + 1)
    elif isinstance(value, str) and ("\0" in value or value != value.encode(errors="replace").decode()):
        raise InvalidFilter(path, "Text must not contain a NUL character or an unpaired surrogate")
    elif isinstance(value, float) and not math.isfinite(value):
        raise InvalidFilter(path, "Numbers must be finite")


def _names_fields(pattern: object) -> bool:
    """Return whether a pattern names a field, directly or through logical operators."""
    if not isinstance(pattern, dict):
        return False
    parts = [*pattern.get("$and", ()), *pattern.get("$or", ()), pattern.get("$not")]
    return any(not key.startswith("$") for key in pattern) or any(map(_names_fields, parts))


def _all(tests: Sequence[Test]) -> Test:
    def test_all(value: object, event: FilterInput) -> bool:
        for test in tests:  # noqa: SIM110 - a generator would double the cost of a typical filter
            if not test(value, event):
                return False
        return True

    return tests[0] if len(tests) == 1 else test_all


def _has_fraction(pattern: object) -> bool:
    """Return whether a pattern has a time with a fraction of a second, such as `12:00:00.5`."""
    return bool(_FRACTION_OF_A_SECOND.search(json.dumps(pattern)))


def _exact_time_tests(pattern: object) -> list[Test]:
    """Compile a pattern for the event's `time`, with one test for each operator.

    An operand with a fraction of a second is compared with the exact time of arrival. Any other is compared with that
    time in whole seconds.
    """
    parts = [{name: member} for name, member in pattern.items()] if isinstance(pattern, dict) else [pattern]
    return [_event_field(exact_time if _has_fraction(part) else FIELDS["time"], compile_value(part)) for part in parts]


def _event_field(read: Callable[[FilterInput], object], test: Test) -> Test:
    return lambda _, event: test(read(event), event)


def _field(name: str, test: Test) -> Test:
    return lambda value, event: type(value) in OBJECTS and test(value.get(name, MISSING), event)


def _or_any_element(test: Test, cost: int) -> Test:
    """Extend a test to the elements of arrays, however deeply they are nested. Each element takes `cost` steps."""

    def test_elements(value: Any, event: FilterInput) -> bool:  # noqa: ANN401 - any JSON value
        if type(value) not in ARRAYS:
            return test(value, event)
        arrays = [value]
        while arrays:
            array = arrays.pop()
            event.spend(len(array) * cost)
            for element in array:
                if type(element) in ARRAYS:
                    arrays.append(element)
                elif test(element, event):
                    return True
        return False

    return test_elements


def _contains_all(tests: Sequence[Test], cost: int) -> Test:
    """Return a test for an array in which each of `tests` matches some element. Each element takes `cost` steps."""

    def contains_all(value: Any, event: FilterInput) -> bool:  # noqa: ANN401 - any JSON value
        if type(value) not in ARRAYS:
            return False
        event.spend(len(value) * cost)
        return all(any(test(element, event) for element in value) for test in tests)

    return contains_all
