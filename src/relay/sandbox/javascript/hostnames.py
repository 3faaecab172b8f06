"""Convert international hostnames for a script's `URL`.

The URL Standard uses UTS 46, which allows more names than `idna.encode` does, such as those with emoji or underscores.
"""

from __future__ import annotations

import codecs
from unicodedata import bidirectional
from urllib.parse import unquote

import idna

# idna imports its mapping table on first use, which a confined worker cannot do.
idna.uts46_remap("É")

_PUNYCODE = codecs.lookup("punycode")
_MAX_LENGTH = 1024
_JOINERS = "\N{ZERO WIDTH NON-JOINER}\N{ZERO WIDTH JOINER}"


def ascii_hostname(escaped: str) -> str | None:
    """Return the ASCII form of a percent-encoded hostname, or None if it is invalid."""
    try:
        name = idna.uts46_remap(unquote(escaped), std3_rules=False)
        return ".".join(map(_ascii_label, name.split("."))) if 0 < len(name) <= _MAX_LENGTH else None
    except ValueError:
        return None


def _ascii_label(label: str) -> str:
    if label.isascii():
        return label
    idna.check_initial_combiner(label)
    if any(bidirectional(character) in ("R", "AL", "AN") for character in label):
        idna.check_bidi(label)
    joiners = (index for index, character in enumerate(label) if character in _JOINERS)
    if label.startswith("xn--") or not all(idna.valid_contextj(label, index) for index in joiners):
        raise ValueError("invalid label")
    return "xn--" + _PUNYCODE.encode(label)[0].decode()
