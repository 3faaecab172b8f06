"""Name the charsets that Relay reads and writes."""

import re

CHARSET = re.compile(r';\s*charset\s*=\s*"?([^\s";]+)', re.IGNORECASE)
"""The parameter of a content type."""

KNOWN_CHARSET = re.compile(
    r"utf-?8|utf-(16|32)(le|be)?|(us-)?ascii|latin-?1|iso-8859-([1-9]|1[013-6])|(windows-|cp)125[0-8]"
    r"|shift[_-]jis|iso-2022-jp|euc-(jp|kr)|gbk|gb2312|gb18030|big5|koi8-[ru]"
)
"""Python has other codecs, but some of them are not charsets, and take quadratic time."""

_WINDOWS_CODECS = {
    "cp932": r"shift[_-]jis|(x-)?sjis|windows-31j|(cp|ms)932",
    "cp949": r"euc-kr|ks_c_5601-1987|(windows-|cp)949",
    "gb18030": r"gb2312|(x-)?gbk|cp936",
    "cp950": r"big5|cp950",
    "cp874": r"tis-620|(windows-|cp)874",
}
"""The labels of each codec. Senders use a standard's name for its Windows superset, which has more personal names."""


def reading_codec(label: str) -> str | None:
    """Return the codec that decodes text with this label, or None if Relay knows none."""
    label = label.lower()
    for codec, labels in _WINDOWS_CODECS.items():
        if re.fullmatch(labels, label):
            return codec
    return label if KNOWN_CHARSET.fullmatch(label) else None
