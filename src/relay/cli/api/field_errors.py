"""Replace JSON Pointers in API errors with the command-line options that the user typed.

A pointer that has no matching option is left unchanged.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from types import MappingProxyType

from relay.cli.api.client import Refused

OF_SENDERS: Mapping[str, str] = MappingProxyType(
    {
        "name": "NAME",
        "scopes": "--scope",
        "source": "--source",
        "tenant": "--tenant",
        "auth": "--auth",
        "certificate_subject": "--subject",
        "id": "--id",
    }
)
"""The option for each request field of keys, sources and tenants."""


@contextmanager
def in_words_of(options: Mapping[str, str]) -> Iterator[None]:
    """Rewrite API errors raised in the block so that they name options instead of request fields."""
    pointer = re.compile(rf"(?<![\w/])/({'|'.join(options)})\b(?:/([\w-]+))?")

    def option(found: re.Match[str]) -> str:
        return f"{options[found[1]]} {found[2]}" if found[2] else options[found[1]]

    try:
        yield
    except Refused as refusal:
        raise refusal.reworded(pointer.sub(option, str(refusal))) from refusal
