"""The ways in which editors and shells save the same text."""

import codecs

ENCODINGS = {
    "utf-8": lambda text: text.encode(),
    "utf-8 with BOM": lambda text: text.encode("utf-8-sig"),
    "utf-16le with BOM": lambda text: codecs.BOM_UTF16_LE + text.encode("utf-16-le"),
    "utf-16be with BOM": lambda text: codecs.BOM_UTF16_BE + text.encode("utf-16-be"),
    "utf-16le": lambda text: text.encode("utf-16-le"),
    "utf-16be": lambda text: text.encode("utf-16-be"),
    "utf-32 with BOM": lambda text: text.encode("utf-32"),
    "utf-32le": lambda text: text.encode("utf-32-le"),
    "utf-32be": lambda text: text.encode("utf-32-be"),
}


def as_saved_by_powershell(text):
    return ENCODINGS["utf-16le with BOM"](text.replace("\n", "\r\n"))
