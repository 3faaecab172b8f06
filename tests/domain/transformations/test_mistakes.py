"""Mistakes that show without running a script."""

import json

import pytest

from relay.domain.files.json_text import is_encoded_twice
from relay.domain.transformations.mistakes import code_warnings, property_warnings


@pytest.mark.parametrize(
    ("code", "names"),
    [
        ("function handler(w) { w.body = 1; w.body = 2; w.path += '/a' }", ["body", "path"]),
        ("const handler = w => { delete w.data.email; w.event.headers['a'] = 'b' }", ["data", "event"]),
        ("handler = function (w) { w.url = 'http://a'; w.eventType ??= 'a' }", ["eventType"]),
        ("function handler(w) { w.payload.body = w.eventType == 'a'; a.w.b = v.c = w.env.A = 1 }", []),
        ("function handler(w) { /* w.a = 1 */ 'w.b = 1'; `w.c = 1` } // w.d = 1", []),
        ("function handler(w) { w['body'] = w.headers['a'] = 1 }", ["body"]),
        ("function handler(w) { return {...w, 'body': {id: f(a, b, c)}, url, path}; a, b, c }", ["body", "path"]),
        ("handler = (w) => Object.assign(w, { body: 1", ["body"]),
        ("function handler(w) { w.payload = {...w, a: [].map((v) => ({...v, b: 1}))} }", []),
        ("function handler({ payload }) { payload.a = 1 }", []),
    ],
)
def test_ignored_properties(code, names):
    warnings = code_warnings(code)
    assert (warnings, len(warnings)) == (property_warnings(names), len(names))


@pytest.mark.parametrize(
    ("value", "result"), [("{}", True), ("\n[1]", True), ("[a]", False), ("1", False), ({}, False)]
)
def test_json_that_is_encoded_twice(value, result):
    assert is_encoded_twice(json.dumps(value).encode()) is result


@pytest.mark.parametrize(
    ("body", "cancels"),
    [
        ("w.cancel = w.payload.draft; return w", True),
        ("const out = w; out['cancel'] ||= true; return out", True),
        ("return {cancel: true}", True),
        ("const cancel = true; return {...w, cancel}", True),
        ("w.cancel = false; return w", False),
        ("if (w.cancel === true) w.url += 'w.cancel = 1'; return w /* w.cancel = true */", False),
    ],
)
def test_canceling_is_a_mistake_only_with_latest_only(body, cancels):
    code = f"function handler(w) {{ {body} }}"
    assert (code_warnings(code), len(code_warnings(code, latest_only=True))) == ([], cancels)
