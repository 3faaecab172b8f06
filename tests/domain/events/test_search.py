"""Tests for matching text and splitting events into words."""

import pytest

from relay.domain.events import search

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
    words = search.words(search.tokens(search.readable("evt_a", content_type, payload)))
    assert {each.decode() for each in words} == {"evt_a", *expected}


def test_percent_encoding_matches_only_in_a_form():
    payload = b"\xff\0to=Ada%40b&" + b"x" * 50
    assert search.find("payload", payload, search.spellings("ada@b", in_form=False)) is None
    found = search.find("payload", payload, search.spellings("ada@b", in_form=True))
    assert found == ("payload", " to=", "Ada%40b", "&" + "x" * 39, True)


def test_an_assigned_event_id_adds_no_word():
    assert search.readable("evt_" + "0a" * 16, "text/plain", b"paid") == b"paid"


@pytest.mark.parametrize(("payload", "after", "whole"), [(b"421 42!", "!", True), (b"421 x42", "1 x42", False)])
def test_an_occurrence_that_stands_alone_is_preferred(payload, after, whole):
    found = search.find("payload", payload, [b"42"])
    assert (found.after, found.whole) == (after, whole)
