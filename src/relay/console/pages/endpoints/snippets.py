"""What a receiver needs to know that a request came from Relay: lines to copy, for the endpoint's signature profile.

Owns the choice. The lines themselves are those of README.md and docs/receivers.md, where the tests run them; the files
in `receivers` are made from these by `python -m scripts.generate_docs`. Invariant: a secret stands in them only where
it is handed in, which is where it was made.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from importlib.resources import files
from typing import Any

from relay.domain.endpoints.config import SignatureProfile

BLANK = "whsec_…"
"""Stands for the secret."""

FILES: Mapping[str, tuple[str, str]] = {
    "by-hand.py.txt": ("README.md", "def receive"),
    "by-hand.js.txt": ("docs/receivers.md", "function receive(headers"),
    "by-hand.go.txt": ("docs/receivers.md", "func receive"),
    "by-hand.php.txt": ("docs/receivers.md", "function receive(array"),
    "by-hand.rb.txt": ("docs/receivers.md", "def receive"),
    "by-hand.sh.txt": ("docs/receivers.md", "SECRET='whsec_…'"),
    "libraries.py.txt": ("docs/receivers.md", "standardwebhooks.Webhook"),
    "libraries.js.txt": ("docs/receivers.md", "new Webhook"),
}
"""The page that each file is made from, and how a line of its block there begins."""

_PLAIN = re.compile(r"[A-Za-z0-9_+/=.-]+", re.ASCII)
_LANGUAGES = {
    "py": "Python",
    "js": "Node",
    "go": "Go",
    "php": "PHP",
    "rb": "Ruby",
    "sh": "A delivery by hand, with curl",
}
_LIBRARIES: Mapping[str, tuple[str, ...]] = {
    SignatureProfile.STANDARD: ("standardwebhooks.", "svix.", "new Webhook("),
    SignatureProfile.STRIPE: ("stripe.", "new Stripe("),
    SignatureProfile.GITHUB: ("await verifyWithFallback(",),
}
"""How the lines of a profile's libraries begin."""


@dataclass(frozen=True, slots=True)
class Snippet:
    """Lines of one language."""

    language: str
    text: str


def snippets(endpoint: Mapping[str, Any], secret: str = BLANK) -> list[Snippet]:
    """What to copy for an endpoint; nothing where nothing is signed. A secret of somebody's own that could end the text
    which it stands in, in any of the languages, is left out."""
    profile = endpoint["signature"]
    secret = secret if _PLAIN.fullmatch(secret) else BLANK
    if profile == SignatureProfile.NONE:
        return []
    return list(_by_hand(secret) if profile == SignatureProfile.RELAY else _by_library(profile, secret))


def _by_hand(secret: str) -> Iterator[Snippet]:
    for name in FILES:
        if name.startswith("by-hand."):
            yield Snippet(_LANGUAGES[name.split(".")[1]], _read(name).replace(BLANK, secret))


def _by_library(profile: str, secret: str) -> Iterator[Snippet]:
    for name, given in (
        ("libraries.py.txt", f'secret = "{secret}"\n'),
        ("libraries.js.txt", f'const secret = "{secret}";\n'),
    ):
        lines = [line for line in _read(name).splitlines() if line.startswith(_LIBRARIES[profile])]
        if lines:
            yield Snippet(_LANGUAGES[name.split(".")[1]], given + "\n".join(lines))


@cache
def _read(name: str) -> str:
    return files("relay.console").joinpath("receivers", name).read_text(encoding="utf-8")
