"""Validate email addresses. Only plain ASCII addresses are allowed, which need no quoting in SMTP or in a header."""

import re

MAX_ADDRESSES = 10
MAX_ADDRESS_LENGTH = 254

_ATOM = r"[A-Za-z0-9#$&'*+/=^_~-]+"
_LABEL = r"[A-Za-z0-9-]+"
ADDRESS = rf"{_ATOM}(\.{_ATOM})*@{_LABEL}(\.{_LABEL})*"


def check_address(text: str) -> str:
    """Return the address with its domain in lowercase, or raise `ValueError`."""
    if len(text) > MAX_ADDRESS_LENGTH or not re.fullmatch(ADDRESS, text):
        raise ValueError("Use an ASCII email address without a name, such as ops@example.com")
    mailbox, _, domain = text.partition("@")
    return f"{mailbox}@{domain.lower()}"
