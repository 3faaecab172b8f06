"""Tests for the reasons of refused patterns. `tests/sandbox/test_patterns.py` uses the real compiler."""

import pytest

from relay.domain.schemas.pattern_errors import TOO_LARGE, explain_refusal


@pytest.mark.parametrize(
    ("pattern", "accepted", "reason"),
    [
        (r"\p{L}\.\p{Nope}", {r"\p{L}"}, r"\p{Nope} at position 7"),
        (r"\p{L}{900}\u{41}{2,}", {r"\p{L}", r"\u{41}", r"\d{1}\u{41}{1}"}, TOO_LARGE),
        ("a{2,1}", {"a{1}"}, "min repeat greater than max repeat"),
        (r"(?<n>[^])(?<=a+)\k<n>\y", set(), r"\y at position 21"),
        ("[[a](", set(), "position 4"),
        ("(" * 5000, set(), "nested too deeply"),
        ("a{", set(), "unsupported syntax"),
    ],
    ids=lambda value: str(value)[:20] if isinstance(value, str) else "",
)
def test_reason_names_the_construct(pattern, accepted, reason):
    assert reason in explain_refusal(pattern, accepted.__contains__)
