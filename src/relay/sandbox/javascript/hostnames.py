"""Convert international hostnames for a script's `URL`.

The URL Standard uses UTS 46, which allows more names than `idna.encode` does, such as those with emoji or underscores.
"""

import codecs
from unicodedata import bidirectional
from urllib.parse import unquote

import idna

# idna imports its mapping table on first use. Use it now, because a worker cannot import once it is confined.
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
    """Return one dot-separated part of a hostname in Punycode. Raise `ValueError` if it breaks a rule of UTS 46."""
    if label.isascii():
        return label
    idna.check_initial_combiner(label)
    is_right_to_left = any(bidirectional(character) in ("R", "AL", "AN") for character in label)
    if is_right_to_left:
        idna.check_bidi(label)
    # A zero-width joiner is allowed only next to certain letters, which the CONTEXTJ rule checks.
    joiners = (index for index, character in enumerate(label) if character in _JOINERS)
    if label.startswith("xn--") or not all(idna.valid_contextj(label, index) for index in joiners):
        raise ValueError("invalid label")
    return "xn--" + _PUNYCODE.encode(label)[0].decode()
