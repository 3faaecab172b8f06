"""Mistakes that show without running a script."""

import json

import pytest

from relay.domain.files.json_text import is_encoded_twice
from relay.domain.transformations.mistakes import code_warnings, only_writes_body, property_warnings


@pytest.mark.parametrize(
    ("code", "names"),
    [
        ("function handler(w) { w.body = 1; w.body = 2; w.path += '/a' }", ["body", "path"]),
        ("const handler = w => { delete w.data.email; w.event.headers['a'] = 'b' }", ["data", "event"]),
        ("handler = function (w) { w.url = 'http://a'; w.eventType ??= 'a' }", ["eventType"]),
        ("function handler(w) { w.payload.body = w.eventType == 'a'; a.w.b = v.c = w.env.A = 1 }", []),
        ("function handler(w) { /* w.a = 1 */ 'w.b = 1'; `w.c = 1` } // w.d = 1", []),
        ("function handler({ payload }) { payload.a = 1 }", []),
    ],
)
def test_ignored_properties(code, names):
    warnings = code_warnings(code)
    assert (warnings, len(warnings)) == (property_warnings(names), len(names))


def test_script_that_reads_body_may_use_it_as_a_variable():
    assert all(map(only_writes_body, (b"w.body = w.payload.body", b"w['body'] = 1", b"({...w, body})")))
    assert not any(map(only_writes_body, (b"", b"w.body.a", b"w['body'] == 1", b"const {body, url} = w")))


@pytest.mark.parametrize(
    ("value", "result"), [("{}", True), ("\n[1]", True), ("[a]", False), ("1", False), ({}, False)]
)
def test_json_that_is_encoded_twice(value, result):
    assert is_encoded_twice(json.dumps(value).encode()) is result
