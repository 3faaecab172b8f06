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


def test_every_letter_passes_for_its_folded_form():
    letters = [each for each in map(chr, range(sys.maxunicode + 1)) if each != each.casefold()]
    assert [each for each in letters if not passes(fold_case(each), each)] == []
