"""Tests for exact JSON parsing and schema validation in the sandbox."""

import re
from decimal import Decimal

import pytest

from relay.sandbox.json_schema import (
    InvalidJson,
    compile_schema,
    compile_with_complex_patterns,
    parse_json,
    validation_errors,
)


@pytest.mark.parametrize(
    ("text", "value"),
    [
        (b'{"a":1,"a":2}', {"a": 2}),
        (b"0.1000000000000000055511151231257827", Decimal("0.1000000000000000055511151231257827")),
        (b"123456789012345678901234567890", 123456789012345678901234567890),
        (b'"\\ud83d"', "\uffff"),
        (b'"\\ud83d\\ude00"', "\U0001f600"),
        (b'["\\ud83d",%b]' % (b"9" * 5000), ["\uffff", Decimal("9" * 5000)]),
        (b"1e-9999999999999999999", Decimal(0)),
    ],
)
def test_json_is_parsed_exactly(text: bytes, value: object) -> None:
    assert parse_json(text) == value


@pytest.mark.parametrize(
    "text",
    [b"", b"{", b"NaN", b"[-Infinity]", b"\xff", b"\xef\xbb\xbf1", b"[" * 100_000, b"[NaN,%b]" % (b"9" * 5000)],
)
def test_invalid_json_raises(text: bytes) -> None:
    with pytest.raises(InvalidJson):
        parse_json(text)


def test_errors_are_short_and_omit_the_value() -> None:
    compiled = compile_schema({"enum": ["x" * 1000], "maxLength": 1})
    errors = validation_errors(compiled, "secret")
    assert len(errors) == 2
    assert all("secret" not in error.detail and len(error.detail) < 400 for error in errors)


@pytest.mark.parametrize("schema", [{"format": kind} for kind in ("email", "uri", "date")] + [{"pattern": "^(a+)+$"}])
def test_validation_of_a_megabyte_of_text_finishes(schema: dict[str, str]) -> None:
    """Formats are not checked, and patterns do not backtrack. A backtracking engine would never finish this input."""
    compiled, text = compile_schema({"properties": {"s": schema}}), "a" * 1_048_000 + "!"
    errors = validation_errors(compiled, {"s": text})
    assert bool(errors) == ("pattern" in schema)


@pytest.mark.parametrize(
    "characters", [r"\d", r"\D", r"\w", r"\W", r"[^\W_]", r"[\w\W]", r"[-\w.]", r"[\d-]", r"[\]\D]"]
)
def test_classes_are_ascii_beside_a_lookahead(characters: str) -> None:
    compiled = compile_with_complex_patterns({"pattern": f"(?!x){characters}"})
    for each in map(chr, [*range(256), 0x663, 0x1F389]):
        assert compiled.is_valid(each) == bool(re.match(f"(?!x){characters}", each, re.ASCII)), each
