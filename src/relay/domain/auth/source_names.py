"""Validate the names of sources, keys and tenants.

A source name is always a valid header value. It cannot contain a colon, so it never collides with the `key:<name>` form
under which API keys are recorded.
"""

import hashlib
import re

MAX_NAME_LENGTH = 100

SOURCE_NAME = r"[A-Za-z0-9](?:[A-Za-z0-9._/-]{0,98}[A-Za-z0-9])?"
TENANT_ID = r"acct_[A-Za-z0-9_-]{1,64}"

_SOURCE_NAME = re.compile(SOURCE_NAME)
_TENANT_ID = re.compile(TENANT_ID)


class InvalidName(ValueError):
    """The name is invalid. The message describes the expected format."""


def check_source_name(text: str) -> str:
    """Return the source name unchanged, or raise `InvalidName`."""
    if not _SOURCE_NAME.fullmatch(text):
        raise InvalidName(
            "a source name must be 1 to 100 characters from A-Z a-z 0-9 . _ / - and start and end with a "
            "letter or digit"
        )
    return text


def check_name(text: str) -> str:
    """Return the name of a key or tenant unchanged, or raise `InvalidName`."""
    if not 1 <= len(text) <= MAX_NAME_LENGTH or not text.isprintable() or text != text.strip():
        raise InvalidName(
            f"the name must be 1 to {MAX_NAME_LENGTH} printable characters without leading or trailing spaces"
        )
    return text


def check_tenant_id(text: str) -> str:
    """Return the tenant ID unchanged, or raise `InvalidName`."""
    if not _TENANT_ID.fullmatch(text):
        raise InvalidName("a tenant ID must be acct_ followed by 1 to 64 characters from A-Z a-z 0-9 _ -")
    return text


def tenant_partition(tenant: str) -> int:
    """Return the tenant's journal partition: the first byte of the SHA-256 of its ID, modulo 16."""
    return hashlib.sha256(tenant.encode()).digest()[0] % 16
