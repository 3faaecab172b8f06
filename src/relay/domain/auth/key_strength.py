"""Decide whether a secret that an operator chose can be an API key."""

import re
from itertools import pairwise

from relay.domain.auth.credentials import KEY_PREFIX
from relay.domain.auth.portal import CODE_PREFIX, TOKEN_PREFIX

MIN_LENGTH = 32
MAX_LENGTH = 256

_HEX_OR_BASE64 = re.compile(rf"[A-Za-z0-9+/_-]{{{MIN_LENGTH},{MAX_LENGTH}}}={{0,2}}")
_HEX_OR_UUID = re.compile(r"[0-9a-f-]+", re.IGNORECASE)
# A word in ordinary case, optionally with a number: "relay", "Relay", "PROD2".
_WORD = re.compile(r"(?:[A-Z]?[a-z]*|[A-Z]+)[0-9]*")
_PLACEHOLDER = re.compile(r"[Cc]hange[Mm]e|[Rr]eplace|[Ee]xample|[Pp]assword|[Ss]ecret|CHANGEME|REPLACE|EXAMPLE")

_MIN_PATTERNS = 20
"""The fewest distinct patterns that a key must have. The shortest random secret has about 29.

A step is the difference between the codes of two adjacent characters, and a pattern is three steps in a row. For
example, "abcd" and "1234" both have the pattern (1, 1, 1).
"""


def is_strong_key(secret: str) -> bool:
    """Return whether the secret looks random, and works as a bearer token in every client."""
    body = secret.removeprefix(KEY_PREFIX)
    if secret.startswith((TOKEN_PREFIX, CODE_PREFIX)) or not _HEX_OR_BASE64.fullmatch(body):
        return False
    # Comparing the steps between characters finds both repetitions and runs such as "abcdef".
    steps = [ord(second) - ord(first) for first, second in pairwise(body)]
    patterns = set(zip(steps, steps[1:], steps[2:], strict=False))
    return len(patterns) >= _MIN_PATTERNS and not _is_prose(body)


def _is_prose(body: str) -> bool:
    """Return whether the text looks like a phrase or a placeholder. Random hex can pass for words, so it is exempt."""
    if _HEX_OR_UUID.fullmatch(body):
        return False
    return bool(_PLACEHOLDER.search(body)) or all(map(_WORD.fullmatch, re.split("[_-]", body)))
