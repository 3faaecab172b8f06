"""Compare the output that a page shows with a real run's, apart from IDs, times and spacing.

On the page, `…` stands for any omitted text.
"""

import re

_VARYING = {
    r"\x1b\[[0-9;?]*[A-Za-z]": "",
    r"\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b": "ID",
    r"(?<=_)[0-9a-f]{32}\b": "ID",
    r"\b\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|\+00:00| UTC)?)?": "TIME",
    r"\b\d\d:\d\d(?::\d\d)?\b": "TIME",
    r"\b[12]\d{9}\b": "TIME",
    r"\b\d[\d,]*(?:\.\d+)? ?(?:ms|s)\b": "DURATION",
    r"\s+": " ",
}


def shows(output, shown):
    """Return whether the output has every part of the shown text, in order."""
    rest = _comparable(output)
    for part in _comparable(shown).split("…"):
        start = rest.find(part.strip())
        if start < 0:
            return False
        rest = rest[start + len(part.strip()) :]
    return True


def _comparable(text):
    for pattern, replacement in _VARYING.items():
        text = re.sub(pattern, replacement, text)
    return text
