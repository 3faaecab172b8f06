"""Patterns give JavaScript's results, those that 0.6.0 stored keep working, and a refusal gives its reason."""

import json
import string
import subprocess

import pytest

from relay.domain.schemas.pattern_errors import TOO_LARGE
from relay.sandbox.json_schema import SchemaCompileError, compile_schema, compile_with_complex_patterns
from tests.support.tools import node

DRAFT_07 = {"$schema": "http://json-schema.org/draft-07/schema#"}

ECMA_PATTERNS = [
    r"^[\p{L}\p{N} ]{1,255}$",
    r"^[\p{L}\p{N} \-\./]{1,200}$",
    "^.{0,10000}$",
    r"^[^\0]+$",
    "^[^]*$",
    "^.+$",
    r"^(a)?\1b$",
    r"\bfoo",
    r"\Bfoo|[\b]",
    r"^\s$",
    r"^\w+$",
    r"^\D$",
    r"^\cJ$",
    r"^([\x20-\ud7ff]|[\ud800-\udbff][\udc00-\udfff])*$",
]
TEXTS = ["", "b", "aab", "a\rb", "\n", "\u2028", "\0", "éfoo", "xfoo", "Zoë 1", "\u0663", "\x85", "\ufeff", "a" * 256]
MATCH_IN_NODE = """
const [patterns, texts] = JSON.parse(process.argv[1]);
console.log(JSON.stringify(patterns.map((pattern) => texts.map((text) => new RegExp(pattern, "u").test(text)))));
"""


def compiled(schema):
    """Compile as the sandbox process does."""
    try:
        return compile_schema(schema)
    except SchemaCompileError:
        return compile_with_complex_patterns(schema)


def matches(pattern, texts, dialect=None):
    """Return which texts match, and require `patternProperties` to agree."""
    values = compiled({"pattern": pattern, **(dialect or {})})
    names = compiled({"patternProperties": {pattern: True}, "additionalProperties": False, **(dialect or {})})
    results = [values.is_valid(text) for text in texts]
    assert [names.is_valid({text: 1}) for text in texts] == results, pattern
    return results


def test_patterns_give_the_results_of_node():
    patterns = ECMA_PATTERNS + [f"(?!~){pattern}" for pattern in ECMA_PATTERNS]
    output = subprocess.check_output([node(), "-e", MATCH_IN_NODE, json.dumps([patterns, TEXTS])])
    for pattern, expected in zip(patterns, json.loads(output), strict=True):
        assert matches(pattern, TEXTS) == expected, pattern
        beside_a_lookahead = compiled({"allOf": [{"pattern": "(?!~)"}, {"pattern": pattern}]})
        assert [beside_a_lookahead.is_valid(text) for text in TEXTS] == expected, pattern


def test_escaped_punctuation_is_literal_as_in_node():
    patterns = [r"^\<.+@.+\>$", r"^\\<$", r"^\\\<$", r"^[\<-\>]$", r"^\<?a\>*$", r"\ba\>", r"(?<=\<)a", r"^(\<)\1$"]
    for character in string.punctuation:
        patterns += [rf"^\{character}$", rf"^[^\{character}]$"]
    patterns += [f"(?!~~){pattern}" for pattern in patterns]
    texts = [*string.punctuation, "<1@example.org>", "1@example.org", "\\<", "a", "<a>", "<<"]
    without_unicode_flag = MATCH_IN_NODE.replace(', "u"', "")  # That flag rejects most of these escapes.
    output = subprocess.check_output([node(), "-e", without_unicode_flag, json.dumps([patterns, texts])])
    for pattern, expected in zip(patterns, json.loads(output), strict=True):
        assert matches(pattern, texts) == expected, pattern


@pytest.mark.parametrize("dialect", [None, DRAFT_07], ids=["2020-12", "draft-07"])
@pytest.mark.parametrize(
    ("pattern", "valid", "invalid"),
    [
        (r"^(?=.*\d)[\w-.]+$", "a-1.b", "a-\u0663"),
        (r"^(?!.*[\<\>])\w+$", "ab", "a<b"),
        (r"(?i)^(?!0)[a-f\d]+$", "A1", "A\u0663"),
        (r"(?s)^\d.+$", "1\r\nb", "\u0663\nb"),
        (r"^\[[^]]+\]$", "[ab]", "[a]b]"),
        (r"^(?!x)[]a]+$", "]a", "b"),
        (r"\A[a-z]\pL\x{41}\z", "aéA", "ééA"),
        (r"^(?=.*[\<[\]&&])\w+.\cJ$", "a[\n", "a!\n"),
        (r"(?x) ^ (?P<digits> \d+ ) $", "12", "1 2"),
        (r"(?i)^.{0,8000}$", "ab", "a\nb"),
        (r"(?i)^\d\s.{0,8000}$", "1\ufeff", "1\x85"),
        (r"(?s)^\s.$", "\ufeff\n", "\x85\n"),
        (r"(?is)^\W$", "-", "k"),
        (r"^[]-a]$", "-", "_"),
    ],
)
def test_pattern_that_the_image_of_0_6_0_accepted_keeps_its_meaning(pattern, valid, invalid, dialect):
    assert matches(pattern, [valid, invalid], dialect) == [True, False]


@pytest.mark.parametrize("sibling", ["(?s).*", "[^]]*", "(?s)(?!~).*", r"(?![\<])", "(?i)^.{0,8000}"])
def test_rust_syntax_does_not_change_other_patterns(sibling):
    for pattern in ["^.+$", r"\bfoo", r"^\s$", r"(?i)^\W$", r"^(a)?\1b$", "^[^]*[b]$"]:
        schema = compiled({"allOf": [{"pattern": sibling}, {"pattern": pattern}]})
        assert [schema.is_valid(text) for text in TEXTS] == matches(pattern, TEXTS), pattern


def test_patterns_of_both_syntaxes_keep_their_meaning_in_one_schema():
    patterns = ["(?s)^a.$", "^[^]*$", r"^(?![\<])", r"(?<![\>])$"]
    schema = compiled({"allOf": [{"pattern": pattern} for pattern in patterns]})
    assert [schema.is_valid(text) for text in ("a\n", "b\n", "a>")] == [True, False, False]


@pytest.mark.parametrize("pattern", [r"(?i)(?=.*\W)", r"(?i)(?=.*[\W_])"])
def test_letters_are_word_characters_when_case_is_ignored(pattern):
    assert matches(pattern, ["Ask", "a-b", "é"]) == [False, True, True]


def test_property_patterns_that_are_rewritten_alike_both_apply():
    schema = compiled({"patternProperties": {"[^]]": {"minimum": 1}, r"[^\]]": {"maximum": 1}}})
    assert [schema.is_valid({"a": number}) for number in (0, 1, 2)] == [False, True, False]


def test_many_property_patterns_that_are_rewritten_alike_stay_short():
    schema = compiled({"patternProperties": {f"(?x)a#{number}": {"maximum": number} for number in range(100, 0, -1)}})
    [error] = schema.iter_errors({"a": 2})
    _, pattern, _ = error.schema_path
    assert len(pattern) < 20


def test_broken_pattern_is_ignored_only_in_an_unused_condition():
    schema = {"type": "string", "if": {"pattern": "("}}
    assert (compiled(schema).is_valid("a"), compiled(schema).is_valid(1)) == (True, False)
    with pytest.raises(SchemaCompileError):
        compiled(schema | {"then": False})


@pytest.mark.parametrize("pattern", ["(?=a)", r"(a)\1", r"(?s)(?=a).", r"(?!x)[\<]", r"(?s)(a+)+\1"])
def test_backtracking_pattern_never_compiles_for_the_event_loop(pattern):
    with pytest.raises(SchemaCompileError):
        compile_schema({"pattern": pattern})


@pytest.mark.parametrize(
    ("pattern", "reason"),
    [
        (r"\d(?=a", "unterminated subpattern at position 2"),
        (r"\p{L}\h", r"bad escape \h at position 5"),
        (r"^[\w-.]{1,64}$", r"bad character range \w-. at position 2"),
        (r"(a)\2", "invalid group reference 2"),
        (r"a\p{Nope}", r"unknown escape \p{Nope} at position 1"),
        (r"^a\Z", r"unknown escape \Z at position 2"),
        (r"\p{L}{900}", TOO_LARGE),
    ],
)
def test_refusal_gives_the_reason(pattern, reason):
    for schema in ({"pattern": pattern}, {"patternProperties": {pattern: {}}}):
        with pytest.raises(SchemaCompileError) as refused:
            compiled(schema)
        assert reason in refused.value.error.detail
