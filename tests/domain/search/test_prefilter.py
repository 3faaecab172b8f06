"""The prefilter is selective. tests/store/search/test_completeness.py shows on PostgreSQL that it loses no match."""

import re
import sys

import pytest

from relay.domain.search.folding import fold_case, needles
from relay.domain.search.prefilter import prefilter


def passes(text, payload):
    escaped = "".join(f"\\{b:03o}" if b > 127 else chr(b) for b in payload.replace("\\", "\\\\").encode().lower())
    return all(re.search(each, escaped) for each in prefilter(needles(text)).regexes)


@pytest.mark.parametrize(
    ("text", "matching", "other"),
    [("пётр", "ПЁТР", "ПАВЕЛ"), ('"id": 7', '{"id":7}', '{"id":17}'), ("strasse", r"Stra\u00dfe", "Strafe")],
)
def test_other_text_is_ruled_out(text, matching, other):
    assert passes(text, matching)
    assert not passes(text, other)


def test_start_of_a_text_is_required_as_a_whole_piece():
    assert passes("x12345678", "x12345678")
    assert not passes("x12345678", "x 12345678")


def test_every_letter_passes_for_its_folded_form():
    letters = [each for each in map(chr, range(sys.maxunicode + 1)) if each != each.casefold()]
    assert [each for each in letters if not passes(fold_case(each), each)] == []


def test_only_escapes_of_the_texts_own_characters_count():
    assert prefilter(needles('"a": é1')).ascii_codes == ["31", "3a", "41", "61"]


@pytest.mark.parametrize(
    ("text", "patterns"),
    [
        ("ord_1042", []),
        ("é山", [rb"%\\345\\261\\261%", rb"%\\u5c71%"]),
        ("🎉", [rb"%\\360\\237\\216\\211%", rb"%\\udf89%"]),
        ("Zoé", [rb"%\\303\\251%", rb"%\\u00e9%", rb"%\\351%", rb"%\\303\\211%", rb"%\\u00c9%", rb"%\\311%"]),
    ],
)
def test_letter_with_the_fewest_spellings_is_required(text, patterns):
    assert prefilter(needles(text)).letter_patterns == patterns


@pytest.mark.parametrize(("text", "count"), [("петров", 2), ("пёс", 1), ("müller", 1), (" ", 0)])
def test_only_a_long_piece_beyond_ascii_gets_a_lead(text, count):
    assert len(prefilter(needles(text)).regexes) == count
