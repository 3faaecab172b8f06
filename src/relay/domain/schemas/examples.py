"""Find a payload's example in its JSON Schema.

A schema's own example is used as it is. Otherwise, one is assembled if any field has an example. Required fields that
lack one then get an ordinary value of their type, and optional ones are left out. Such a value can break a rule such as
a `pattern`, so validate an assembled example before you show it.
"""

import math
from collections.abc import Sequence
from fractions import Fraction
from typing import Any, NamedTuple

import msgspec

from relay.domain.schemas.alternatives import ANY_TYPE, Alternative, Reader, TooComplex
from relay.domain.schemas.references import References
from relay.domain.schemas.values import number_of

_MAX_STEPS = 100_000
_MAX_DEPTH = 32
_MAX_BYTES = 64 * 1024
_MAX_EXPONENT = 30
_NAME_FIELDS = ("type", "event_type")
_BY_FORMAT = {
    "date-time": "2025-01-01T00:00:00Z",
    "date": "2025-01-01",
    "time": "00:00:00Z",
    "duration": "PT1M",
    "ipv4": "192.0.2.1",
    "ipv6": "2001:db8::1",
    "email": "user@example.com",
    "uri": "https://example.com/",
    "uuid": "00000000-0000-4000-8000-000000000000",
    "uuid4": "00000000-0000-4000-8000-000000000000",
    "url": "https://example.com/",
    "iri": "https://example.com/",
    "hostname": "example.com",
    "idn-hostname": "example.com",
    "idn-email": "user@example.com",
    "json-pointer": "/id",
    "byte": "c3RyaW5n",
    "decimal": "0",
}


class Example(NamedTuple):
    """A payload's example. `value` is None if there is none."""

    value: Any = None
    is_assembled: bool = False


class _Sample(NamedTuple):
    """A value for part of the payload, with its approximate size as JSON.

    `has_example` is true if it uses one of the schema's examples. `is_guess` is true if it ignores a `pattern`.
    """

    value: Any
    size: int
    has_example: bool = False
    is_guess: bool = False


def example_of(schema: object, event_type: str | None = None) -> Example:
    """Return the payload's example. There is none if the schema has no examples, or is too large to assemble one.

    Where the schema allows several types' names, an assembled example has `event_type`.
    """
    reader = Reader(References(schema), _MAX_STEPS)
    if isinstance(schema, dict) and (own := _written(schema)):
        return Example(own[0])
    try:
        alternatives = reader.read([schema])
        if len(alternatives) == 1 and (own := _whole_examples(alternatives[0])):
            return Example(own[0])
        sample = _Builder(reader, event_type).sample([schema])
    except TooComplex:
        return Example()
    return Example(sample.value, is_assembled=True) if sample and sample.has_example else Example()


class _Builder:
    """The assembly of one example. A method returns None if its value is too large or would contain itself."""

    def __init__(self, reader: Reader, event_type: str | None) -> None:
        self._reader = reader
        self._event_type = event_type
        self._samples: dict[Alternative, _Sample | None] = {}
        self._enclosing: list[set[int]] = []

    def sample(self, schemas: Sequence[object]) -> _Sample | None:
        """Return the first alternative that has an example, or else the first that needs no guess. Null comes last."""
        samples = []
        alternatives = sorted(self._reader.read(schemas), key=lambda each: each.type == "null")
        if len(alternatives) > 1:
            alternatives = list(filter(self._names_event_type, alternatives)) or alternatives
        for alternative in alternatives:
            if sample := self._of(alternative):
                sample = self._of_base(sample, alternative, alternatives) or sample
                samples.append(sample)
                if sample.has_example and not sample.is_guess:
                    break
        return min(samples, key=lambda each: (each.is_guess, not each.has_example), default=None)

    def _names_event_type(self, alternative: Alternative) -> bool:
        lists = [alternative.values, *(self._reader.field_values(alternative, name) for name in _NAME_FIELDS)]
        return self._event_type is not None and any(self._event_type in each.values() for each in lists if each)

    def _of_base(self, sample: _Sample, own: Alternative, alternatives: Sequence[Alternative]) -> _Sample | None:
        """Return the sample of an alternative that `own` extends. A `oneOf` rejects a value that fits them both."""
        if not (own.required and isinstance(sample.value, dict)):
            return None
        self._reader.spend(len(alternatives) // 100)
        for other in alternatives:
            if not (other.required and other.required.keys() < own.required.keys()):
                continue
            base = self._of(other)
            if base and base.has_example == sample.has_example and not base.is_guess:
                return base
        return None

    def _of(self, alternative: Alternative) -> _Sample | None:
        if alternative in self._samples:
            return self._samples[alternative]
        identity = set(map(id, alternative.all("properties", dict)))
        if (identity and identity in self._enclosing) or len(self._enclosing) > _MAX_DEPTH:
            return None
        self._enclosing.append(identity)
        sample = self._build(alternative)
        self._enclosing.pop()
        self._samples[alternative] = sample if sample and sample.size <= _MAX_BYTES else None
        return self._samples[alternative]

    def _build(self, alternative: Alternative) -> _Sample | None:
        written = _whole_examples(alternative)
        if alternative.values is not None:
            allowed = list(alternative.values.values())
            fitting = [each for each in written if each in allowed]
            defaults = [each for each in alternative.all("default") if each in allowed]
            own = [self._event_type] if self._names_event_type(alternative) else []
            return self._given((own or fitting or defaults or allowed)[0], has_example=bool(fitting))
        if written:
            return self._given(written[0], has_example=True)
        if alternative.type == "object" or alternative.fields:
            return self._object(alternative)
        if alternative.type == "array":
            return self._array(alternative)
        if defaults := [each for each in alternative.all("default") if each is not None]:
            return self._given(defaults[0])
        if alternative.type == "string":
            return _text(alternative)
        if alternative.type in ("integer", "number"):
            return self._given(_number(alternative))
        return self._given({"boolean": False, "null": None, ANY_TYPE: None}[alternative.type])

    def _given(self, value: object, *, has_example: bool = False) -> _Sample:
        size = len(msgspec.json.encode(value))
        self._reader.spend(size // 100)
        return _Sample(value, size, has_example)

    def _object(self, alternative: Alternative) -> _Sample | None:
        partial = [each for part in alternative.parts for each in _written(part) if isinstance(each, dict)]
        fields = {}
        for name, schemas in alternative.fields.items():
            is_constant = len(self._reader.field_values(alternative, name) or ()) == 1
            written = [] if is_constant else [each[name] for each in partial if name in each]
            sample = self._given(written[0], has_example=True) if written else self.sample(schemas)
            if sample is None and name in alternative.required:
                return None
            if sample and (name in alternative.required or is_constant or (sample.has_example and not sample.is_guess)):
                fields[name] = sample
        value = {name: sample.value for name, sample in fields.items()}
        return _containing(value, list(fields.values()), own_size=sum(map(len, fields)))

    def _array(self, alternative: Alternative) -> _Sample | None:
        least = max([alternative.positions, *alternative.all("minItems", int)])
        items = []
        for index in range(min([max(least, 1), *alternative.all("maxItems", int)])):
            schemas = alternative.item(index)
            sample = self.sample(schemas)
            if index >= least and (sample is None or sample.is_guess or not schemas):
                break
            if sample is None:
                return None
            items.append(sample)
        return _containing([each.value for each in items], items, own_size=0)


def _containing(value: object, members: Sequence[_Sample], own_size: int) -> _Sample:
    size = own_size + sum(each.size + 4 for each in members)
    return _Sample(value, size, any(each.has_example for each in members), any(each.is_guess for each in members))


def _written(schema: dict[str, Any]) -> list[object]:
    examples = schema.get("examples")
    if examples and isinstance(examples, list):
        return examples[:1]
    return [schema["example"]] if "example" in schema else []


def _whole_examples(alternative: Alternative) -> list[object]:
    """Return the examples of the whole value. One in a base schema lacks the fields that other parts add."""
    with_fields = [index for index, part in enumerate(alternative.parts) if "properties" in part]
    parts = alternative.parts if len(with_fields) < 2 else alternative.parts[: max(with_fields[0], 1)]
    return [example for part in parts for example in _written(part)]


def _text(alternative: Alternative) -> _Sample:
    for name in alternative.all("format", str):
        if name in _BY_FORMAT:
            return _Sample(_BY_FORMAT[name], len(_BY_FORMAT[name]))
    shortest = min(max([0, *alternative.all("minLength", int)]), _MAX_BYTES + 1)
    text = "string".ljust(shortest, "x")[: min(alternative.all("maxLength", int), default=None)]
    return _Sample(text, len(text), is_guess=bool(alternative.all("pattern")))


def _number(alternative: Alternative) -> int | float:
    """Return the allowed number that is nearest to zero. Prefer a whole one."""
    step = next(filter(None, _numbers(alternative, "multipleOf")), Fraction(1))
    step = abs(Fraction(step.numerator) if alternative.type == "integer" else step)
    lows, highs = _numbers(alternative, "minimum"), _numbers(alternative, "maximum")
    open_lows, open_highs = _numbers(alternative, "exclusiveMinimum"), _numbers(alternative, "exclusiveMaximum")
    fewest = [math.ceil(low / step) for low in lows] + [math.floor(low / step) + 1 for low in open_lows]
    most = [math.floor(high / step) for high in highs] + [math.ceil(high / step) - 1 for high in open_highs]
    if fewest and most and max(fewest) > min(most):  # No multiple of the step is in the range.
        number = (max(lows + open_lows) + min(highs + open_highs)) / 2
    else:
        number = min([max([0, *fewest]), *most]) * step
    return int(number) if number.denominator == 1 else float(number)


def _numbers(alternative: Alternative, keyword: str) -> list[Fraction]:
    """Return a keyword's numbers, except those that are too extreme to calculate with."""
    numbers = [number for number in map(number_of, alternative.all(keyword)) if number is not None]
    return [Fraction(number) for number in numbers if abs(number.adjusted()) <= _MAX_EXPONENT]
