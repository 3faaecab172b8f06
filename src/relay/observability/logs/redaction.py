"""Remove credentials from third-party text, such as exceptions, warnings and server messages.

This is a safety net: Relay's own code uses `Secret` and `display_url`. Redaction is idempotent.
"""

import re

from relay.transports.registry import CHAT_TRANSPORTS

MASK = "***"

_PATTERNS: tuple[tuple[str, re.Pattern[str]], ...] = (
    ("://", re.compile(r"""(?P<kept>://)[^\s/?#"'<>\\]*(?=@)""")),  # URL user and password.
    *(chat.log_redaction for chat in CHAT_TRANSPORTS.values()),
    ("whsec_", re.compile(r"(?P<kept>whsec_)[A-Za-z0-9+/=_-]+")),  # Signing secret.
    ("whsk_", re.compile(r"(?P<kept>whsk_)[A-Za-z0-9+/=_-]+")),  # Ed25519 private key.
    ("rlk_", re.compile(r"(?P<kept>\brlk_)[A-Za-z0-9_-]{8,}")),  # Relay API key.
    ("bearer", re.compile(r"(?P<kept>\bbearer\s+)[A-Za-z0-9._~+/=-]{8,}", re.IGNORECASE)),
    ("basic", re.compile(r"(?P<kept>\bbasic\s+)[A-Za-z0-9._~+/=-]{8,}", re.IGNORECASE)),
    (
        "=",  # A query parameter whose name suggests a credential.
        re.compile(
            r"""(?P<kept>[?&][^\s=&"']*(?:password|secret|token|key|sig)[^\s=&"']*=)[^\s&"'<>\\]+""", re.IGNORECASE
        ),
    ),
)
"""Pairs of a lowercase marker and a regex that matches a credential. The regex's group `kept` is not masked.

To save time, a regex runs only on text that contains its marker.
"""


def redact(text: str) -> str:
    """Mask anything that looks like a credential, keeping the prefix that identifies its type."""
    lower = text.lower()
    for marker, pattern in _PATTERNS:
        if marker in lower:
            text = pattern.sub(rf"\g<kept>{MASK}", text)
    return text
