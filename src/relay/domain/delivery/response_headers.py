"""Convert a response's header lines to the text that is stored with an attempt, and back.

The text has one `name: value` line per header. Its size is bounded, and values that may be credentials are masked.
"""

import re
from functools import lru_cache

from relay.domain.delivery.attempt import snippet_text
from relay.domain.delivery.headers import CREDENTIAL_NAME
from relay.domain.egress.masking import MASK, mask_url

MAX_CHARACTERS = 2048
MAX_VALUE_CHARACTERS = 256

# These names suggest a credential, but their values only ask for one.
_CHALLENGES = ("www-authenticate", "proxy-authenticate")
_URL_HEADERS = ("location", "content-location", "link", "refresh")
_SCHEME = re.compile(r"(?:basic|bearer) ", re.IGNORECASE)


def to_text(lines: bytes) -> str | None:
    """Return the text to store for raw header lines, or None if there is none. Headers past the limit are omitted."""
    kept, size = [], 0
    for line in lines.split(b"\n"):
        header = _line_to_text(line)
        if header is None:
            continue
        # Add one for the line break.
        size += len(header) + 1
        if size > MAX_CHARACTERS:
            break
        kept.append(header)
    return "\n".join(kept) or None


def from_text(text: str | None) -> dict[str, str]:
    """Parse stored text. The values of a repeated header are joined with commas."""
    if not text:
        return {}
    headers: dict[str, str] = {}
    for line in text.split("\n"):
        name, _, value = line.partition(": ")
        headers[name] = f"{headers[name]}, {value}" if name in headers else value
    return headers


@lru_cache(256)  # Most lines, such as `Server`, are the same in every response of a receiver.
def _line_to_text(line: bytes) -> str | None:
    name, colon, value = snippet_text(line).partition(":")
    if not colon:
        return None
    name = name.lower()
    value = _mask(name, value.strip())
    if len(value) > MAX_VALUE_CHARACTERS:
        value = f"{value[: MAX_VALUE_CHARACTERS - 1]}…"
    return f"{name}: {value}"


def _mask(name: str, value: str) -> str:
    # Values that only look random stay visible, because receivers find requests in their logs by such ids.
    if name in _CHALLENGES:
        return value
    if CREDENTIAL_NAME.search(name) or _SCHEME.match(value):
        return MASK
    return _mask_link(value) if name in _URL_HEADERS else value


def _mask_link(value: str) -> str:
    """Mask a URL's user and password, its fragment, and the tokens in its path and query."""
    url, hash_sign, _ = re.sub(r"//[^/?#]*@", f"//{MASK}@", value).partition("#")
    masked_fragment = hash_sign and hash_sign + MASK  # Empty if the URL has no fragment.
    return mask_url(url) + masked_fragment
