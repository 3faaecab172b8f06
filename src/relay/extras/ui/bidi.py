"""Keep bidirectional control characters from reordering the text of a page.

A character such as U+202E (right-to-left override) makes `gpj.exe` read as `exe.jpg`. Pages show these characters as
code points instead. Form controls and URLs keep them, so that submitting a form does not change the user's data.
"""

import re

_CONTROL = re.compile("[\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]")
# Templates escape `<`, `>` and `"` in every value, so these patterns match only the templates' own markup.
_TAG_OR_CONTROL = re.compile(rf"<textarea\b.*?</textarea>|<[^>]*>|{_CONTROL.pattern}", re.DOTALL)
_VISIBLE_ATTRIBUTE = re.compile(r'\s(?:title|alt|label|aria-label|placeholder)="[^"]*"')


def reveal_bidi_controls(html: str) -> str:
    """Replace the bidirectional control characters in the visible text of rendered HTML with, for example, [U+202E]."""
    return _TAG_OR_CONTROL.sub(_replace, html) if _CONTROL.search(html) else html


def _replace(found: re.Match[str]) -> str:
    """Show a bare control as a code point. In a tag, do so only in visible attributes, and escape the others."""
    if not found[0].startswith("<"):
        return _as_code_points(found)
    tag = _VISIBLE_ATTRIBUTE.sub(_as_code_points, found[0])
    return _CONTROL.sub(lambda control: f"&#{ord(control[0])};", tag)


def _as_code_points(found: re.Match[str]) -> str:
    return _CONTROL.sub(lambda control: f"[U+{ord(control[0]):04X}]", found[0])
