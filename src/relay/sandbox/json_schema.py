"""Compile JSON Schemas and validate payloads in the calling process.

Schemas use draft 2020-12. Remote references are never fetched, regular expressions run in linear time, and `format` is
only an annotation (JSON Schema Validation 2020-12, section 7.2.1). Numbers are compared exactly. A parsed payload is
discarded after validation and never serialized again.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from decimal import Decimal, InvalidOperation
from itertools import islice
from typing import NoReturn, Protocol

import msgspec
from jsonschema_rs import Draft202012Validator, RegexOptions, ValidationError

from relay.web.json_bodies import check_utf8, lenient, without_halves
from relay.web.problems import MOST_FAULTS, FieldFault, Refused, pointer

MOST_PATTERN_BYTES = 1024 * 1024
"""Maximum size of one compiled regular expression."""

_LONGEST_DETAIL = 300

_FAR = Decimal("1E+999999999999999999")
"""A substitute for numbers too large for `Decimal`. No schema can distinguish them from it."""

_LONGEST_INTEGER = 1_000
"""Longer integers are parsed as `Decimal`, because `int` takes quadratic time."""

_NO_PATTERN = "must be a regular expression that runs in linear time, without lookarounds or backreferences"


class NoJson(ValueError):
    """The input is not valid JSON or is nested too deeply."""


class Unusable(Exception):
    """The schema is invalid. `error` has the location and the reason."""

    def __init__(self, fault: FieldFault) -> None:
        super().__init__(f"{fault.pointer}: {fault.detail}")
        self.fault = fault


class Compiled(Protocol):
    """A compiled schema."""

    def is_valid(self, instance: object) -> bool: ...

    def iter_errors(self, instance: object) -> Iterable[ValidationError]: ...


def read_json(text: bytes) -> object:
    """Parse JSON with exact numbers. Raises `InvalidJson`.

    The last of any duplicate keys wins, and a lone surrogate becomes U+FFFF.
    """
    try:
        check_utf8(text)
        try:
            return _decode(text)
        except msgspec.ValidationError:
            return _read_large(text)
    except (Refused, ValueError, RecursionError) as fault:
        raise NoJson from fault


def compile_schema(schema: object) -> Compiled:
    """Compile a schema that has passed the domain's limits. Raises `SchemaCompileError`."""
    try:
        return _validator(schema, mask="the value")
    except ValidationError:
        pass
    try:
        # Compile again without masking. Errors may quote a schema, but never a payload.
        return _validator(schema, mask=None)
    except ValidationError as error:
        place = pointer(*error.instance_path)
        is_pattern = error.message.endswith('is not a "regex"')
        raise Unusable(FieldFault(place, _NO_PATTERN if is_pattern else _shortened(error.message))) from None


def faults_of(compiled: Compiled, value: object) -> list[FieldFault]:
    """Return the value's validation errors. The messages may contain property names but never values."""
    errors = islice(compiled.iter_errors(value), MOST_FAULTS)
    return [FieldFault(pointer(*error.instance_path), _shortened(error.message)) for error in errors]


def _validator(schema: object, *, mask: str | None) -> Draft202012Validator:
    return Draft202012Validator(
        schema,  # type: ignore[arg-type] # the library checks that it is a schema
        retriever=_refuse_to_fetch,
        pattern_options=RegexOptions(size_limit=MOST_PATTERN_BYTES, dfa_size_limit=MOST_PATTERN_BYTES),
        validate_formats=False,
        mask=mask,
    )


def _refuse_to_fetch(uri: str) -> NoReturn:
    raise ValueError(f"remote references are not supported: {uri[:80]}")


def _read_number(text: str) -> Decimal:
    try:
        return Decimal(text)
    except InvalidOperation:
        if "e-" in text.lower():
            return Decimal(0)
        return _FAR.copy_sign(Decimal(-1 if text.startswith("-") else 1))


def _read_integer(text: str) -> int | Decimal:
    return int(text) if len(text) <= _LONGEST_INTEGER else Decimal(text)


def _refuse_constant(name: str) -> NoReturn:
    raise ValueError(f"{name} is not valid JSON")


_decode = lenient(msgspec.json.Decoder(float_hook=_read_number).decode)


def _read_large(text: bytes) -> object:
    """Parse with the slower standard library, for integers that are too long for msgspec."""
    return json.loads(
        without_halves(text),
        parse_int=_read_integer,
        parse_float=_read_number,
        parse_constant=_refuse_constant,
        strict=True,
    )


def _shortened(text: str) -> str:
    return text if len(text) <= _LONGEST_DETAIL else f"{text[:_LONGEST_DETAIL]}…"
