"""Color the keys and values of JSON. The text itself is never parsed or changed, so it may be incomplete."""

from __future__ import annotations

import re
from itertools import islice

from markupsafe import Markup, escape

MAX_TOKENS = 4000
"""The text after this many tokens stays plain, which bounds the number of elements on a page."""

# The start of a JSON object or array, such as `{"` or `[1`.
_START = re.compile(r'\s*(?:\{\s*["}]|\[\s*[\[\]{"\d-])')
# A string, a number, `true`, `false` or `null`. The empty group `colon` matches after a string that is a key.
# A string's closing quote is optional, so that an unterminated one is scanned only once.
_TOKEN = re.compile(
    r'(?P<string>"(?:[^"\\\n]|\\.)*+"?)(?P<colon>(?=\s*:))?|(?P<literal>-?\d[\d.eE+-]*|\b(?:true|false|null)\b)'
)


def highlight_json(text: str) -> Markup:
    """Escape the text and, if it starts like a JSON object or array, wrap its tokens in `span` elements."""
    if isinstance(text, Markup) or not _START.match(text):
        return escape(text)
    pieces, end = [], 0
    for token in islice(_TOKEN.finditer(text), MAX_TOKENS):
        kind = "key" if token.lastgroup == "colon" else token.lastgroup
        pieces += [text[end : token.start()], Markup('<span class="json-{}">{}</span>').format(kind, token[0])]
        end = token.end()
    return Markup().join([*pieces, text[end:]])
