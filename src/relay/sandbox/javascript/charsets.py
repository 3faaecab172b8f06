"""Decode text for a script's `TextDecoder`. Codecs load on import, because a confined worker cannot open files."""

import codecs
import json
from base64 import b64decode

# Python knows these charsets by their names on the web.
_SAME_NAMES = (
    *(f"iso-8859-{part}" for part in (2, 3, 4, 5, 6, 7, 8, 13, 15)),
    *(f"windows-{page}" for page in range(1250, 1259)),
    *("utf-16le", "utf-16be", "koi8-r", "koi8-u", "euc-jp", "iso-2022-jp", "gb18030"),
)
# On the web, these names mean a larger charset than in Python.
_SUPERSETS = {"shift_jis": "cp932", "euc-kr": "cp949", "gbk": "gb18030", "big5": "cp950", "windows-874": "cp874"}
_CODECS = {name: codecs.lookup(_SUPERSETS.get(name, name)) for name in (*_SAME_NAMES, *_SUPERSETS)}
_ALIASES = {
    **dict.fromkeys(("ascii", "us-ascii", "latin1", "iso-8859-1"), "windows-1252"),
    **dict.fromkeys(("sjis", "shift-jis", "windows-31j"), "shift_jis"),
    **{f"cp{page}": f"windows-{page}" for page in range(1250, 1259)},
    "latin2": "iso-8859-2",
    "iso-8859-9": "windows-1254",
    "tis-620": "windows-874",
    "utf-16": "utf-16le",
    "gb2312": "gbk",
    "ks_c_5601-1987": "euc-kr",
}


def find_charset(label: str) -> str | None:
    return label if label in _CODECS else _ALIASES.get(label)


def decode(base64: str, charset: str, is_fatal: bool) -> str:
    """Return the text, or null for invalid bytes, as JSON. The engine would end a plain string at a NUL."""
    try:
        return json.dumps(_CODECS[charset].decode(b64decode(base64), "strict" if is_fatal else "replace")[0])
    except UnicodeError:
        return "null"
