"""Tests for splitting events into words."""

import pytest

from relay.domain.search.words import readable, tokens, words

FORM = "application/x-www-form-urlencoded; charset=utf-8"


@pytest.mark.parametrize(
    ("content_type", "payload", "expected"),
    [
        ("text/plain", b"To Ada@Example.com: ord_1042.", {"ada@example.com", "ord_1042", "1042"}),
        ("application/json", rb'"M\u00fcller\nline \u003cada\u003e \ud83c\udf89"', {"müller", "line", "ada", "🎉"}),
        ("application/json", '"東京 C:\\\\new é\\u00e9"'.encode(), {"東京", "new", "éé"}),
        ("text/plain", b"\\ud83c \\u \xff word\\", {"\ufffd", "word"}),
        (FORM, b"to=ada%40example.com&m=two+words", {"ada@example.com", "two", "words"}),
        ("application/octet-stream", b"\0binary", set()),
    ],
)
def test_words_are_decoded(content_type, payload, expected):
    found = words(tokens(readable("evt_a", content_type, payload)))
    assert {each.decode() for each in found} == {"evt_a", *expected}


def test_an_assigned_event_id_adds_no_word():
    assert readable("evt_" + "0a" * 16, "text/plain", b"paid") == b"paid"
