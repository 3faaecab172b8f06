"""Tests for the weight and the rewriting of patterns."""

import re

import pytest

from relay.domain.schemas.limits import analyze_schema
from relay.domain.schemas.patterns import (
    MAX_PATTERN_WEIGHT,
    backtracks,
    for_backtracking_engine,
    for_native_syntax,
    needs_native_syntax,
)


@pytest.mark.parametrize("pattern", ["((a{99}){99}){99}", "a{ 9000 }", "(?x)a{9000#\n}", "a{0000009000}", r"\p{L}"])
def test_expensive_patterns_add_weight_but_are_accepted(pattern):
    assert analyze_schema({"allOf": [{"pattern": pattern} for _ in range(3)]}).weight > 3 * MAX_PATTERN_WEIGHT


def test_only_boundaries_and_the_classes_of_a_backtracking_pattern_are_rewritten():
    assert for_backtracking_engine(r"(?!0)\d\\d") == r"(?!0)[0-9]\\d"
    assert for_backtracking_engine(r"(?!0)[+-\d][.\d]") == r"(?!0)[+\-0-9][.0-9]"
    assert for_backtracking_engine(r"\d[\b]\\b\b{end}") == r"\d[\b]\\b\b{end}"
    assert re.findall(for_backtracking_engine(r"\b[a-z]"), "éab c") == ["a", "c"]


def test_native_syntax_gets_no_set_operators_or_control_escapes():
    assert for_native_syntax(r"\[\cJ[^]a[&&\]+--]\d") == r"\[\x0a[^\]a\[\&\&\]+-\-][0-9]"


def test_lookarounds_and_backreferences_backtrack():
    assert all(map(backtracks, ["(?=a)", "(?<!a)", r"(a)\1", r"(?<n>a)\k<n>"]))
    assert not backtracks("(?<n>a)(?:b)")


@pytest.mark.parametrize("pattern", ["(?s).", "(?is:.)", "(?s-i).", r"^\[[^]]+\]$", r"[]\[a]"])
def test_dot_all_flag_and_leading_bracket_need_the_native_syntax(pattern):
    assert needs_native_syntax(pattern)


@pytest.mark.parametrize("pattern", ["^[^]*$", r"[^]*\]", "[^]+[a-z]", r"\[]a]", "[(?s)]", r"\(?s:", "(?-s:.)"])
def test_other_patterns_do_not_need_the_native_syntax(pattern):
    assert not needs_native_syntax(pattern)
