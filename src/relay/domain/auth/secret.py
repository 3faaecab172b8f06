"""A wrapper that keeps signing secrets, tokens and passwords from being printed by accident.

No string form of a `Secret` reveals its value, even inside another object's `repr`. Only `expose` returns it.
"""

import hmac
import re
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


_ENV_SYNTAX = re.compile(r"""(?:export\s+)?[A-Z][A-Z0-9_]*\s*=[^=].*|(["']).*\1""")


def warn_of_env_syntax(secret: Secret | None) -> list[str]:
    """Warn of a secret that looks like a line of a `.env` file. It could be the real secret, so nothing is stripped."""
    if secret is None or not _ENV_SYNTAX.fullmatch(secret.expose()):
        return []
    return ["The secret has a NAME= or quotes, as in a .env file. If they are not part of it, set only the value."]
