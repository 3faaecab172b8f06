"""Tests for the weight and the rewriting of patterns."""

import pytest

from relay.domain.schemas.limits import analyze_schema
from relay.domain.schemas.patterns import MAX_PATTERN_WEIGHT, with_ascii_classes


@pytest.mark.parametrize("pattern", ["((a{99}){99}){99}", "a{ 9000 }", "(?x)a{9000#\n}", "a{0000009000}", r"\p{L}"])
def test_expensive_patterns_add_weight_but_are_accepted(pattern):
    assert analyze_schema({"allOf": [{"pattern": pattern} for _ in range(3)]}).weight > 3 * MAX_PATTERN_WEIGHT


def test_only_the_classes_of_a_backtracking_pattern_are_rewritten():
    assert with_ascii_classes(r"(?!0)\d\\d") == r"(?!0)[0-9]\\d"
    assert with_ascii_classes(r"(?!0)[+-\d]") == r"(?!0)[+\-0-9]"
    assert with_ascii_classes(r"\d") == r"\d"
