"""A wrapper that keeps signing secrets, tokens and passwords from being printed by accident.

No string form of a `Secret` reveals its value, even inside another object's `repr`. Only `expose` returns it.
"""

from __future__ import annotations

import hmac
from typing import NoReturn


class Secret:
    """A string that is masked when formatted or logged, and that cannot be pickled."""

    __slots__ = ("_text",)

    def __init__(self, text: str) -> None:
        self._text = text

    def expose(self) -> str:
        """Return the plaintext. Call this only to use the secret, never to display it."""
        return self._text

    def __repr__(self) -> str:
        return "Secret(***)"

    def __str__(self) -> str:
        return "***"

    def __format__(self, spec: str) -> str:
        return "***"

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Secret):
            return NotImplemented
        return hmac.compare_digest(self._text.encode(), other._text.encode())

    def __hash__(self) -> int:
        return hash((Secret, self._text))

    def __reduce__(self) -> NoReturn:
        raise TypeError("a Secret cannot be pickled")
