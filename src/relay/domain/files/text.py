"""Decode text files in UTF-8, UTF-16 or UTF-32. Error messages never quote a file, because it may hold a secret."""

from __future__ import annotations

import codecs
import re

_BYTE_ORDER_MARK = "\ufeff"

# The UTF-32LE mark starts with the UTF-16LE mark, so it must come first.
_MARKS = {
    codecs.BOM_UTF32_LE: "UTF-32LE",
    codecs.BOM_UTF32_BE: "UTF-32BE",
    codecs.BOM_UTF16_LE: "UTF-16LE",
    codecs.BOM_UTF16_BE: "UTF-16BE",
    codecs.BOM_UTF8: "UTF-8",
}
# Without a mark, the zero bytes around an initial ASCII character identify the encoding (RFC 4627, section 3).
_UNMARKED = {
    re.compile(rb"[\t\n\r -~]\0\0\0"): "UTF-32LE",
    re.compile(rb"\0\0\0[\t\n\r -~]"): "UTF-32BE",
    re.compile(rb"[\t\n\r -~]\0"): "UTF-16LE",
    re.compile(rb"\0[\t\n\r -~]"): "UTF-16BE",
}
_DOS_END_OF_FILE = "\x1a"
_ZERO_WIDTH = "\ufeff\u200b\u2060"

_LINE_END = re.compile(r"\r\n?|\n")
_PEM_BEGIN = re.compile(r"-----BEGIN ([A-Z0-9 ]+)-----")
# The headers of an encrypted private key, such as `Proc-Type: 4,ENCRYPTED`. `DEK-Info` is the last one.
_PEM_HEADER = re.compile(r"(Proc-Type|DEK-Info): [ -~]+")
_BASE64 = re.compile(r"[A-Za-z0-9+/=]*")


class InvalidFile(ValueError):
    """A file cannot be decoded. `line` and `column` start at 1, and are None if they do not apply."""

    def __init__(self, detail: str, line: int | None = None, column: int | None = None) -> None:
        super().__init__(detail)
        self.detail = detail
        self.line = line
        self.column = column

    def describe(self, name: str) -> str:
        """Return a message such as `order.json, line 3, column 9: ...` for the file with this name."""
        line = f", line {self.line}" if self.line else ""
        column = f", column {self.column}" if self.column else ""
        return f"{name}{line}{column}: {self.detail}"


def position(text: str, offset: int) -> tuple[int, int]:
    """Return the line and column of the character at `offset`."""
    lines = _LINE_END.split(text[:offset])
    return len(lines), len(lines[-1]) + 1


def has_byte_order_mark(data: bytes) -> bool:
    return data.startswith(tuple(_MARKS))


def _detect_encoding(data: bytes) -> str:
    for mark, encoding in _MARKS.items():
        if data.startswith(mark):
            return encoding
    return next((encoding for start, encoding in _UNMARKED.items() if start.match(data)), "UTF-8")


def decode_text(data: bytes) -> str:
    """Return the text without a byte order mark or a DOS end-of-file mark. Line endings are not changed."""
    encoding = _detect_encoding(data)
    try:
        return _without_marks(data.decode(encoding))
    except UnicodeDecodeError as error:
        before = _without_marks(data[: error.start].decode(encoding))
        cause = "It may be in Windows-1252 (ANSI) or Latin-1" if encoding == "UTF-8" else "It may be truncated"
        raise InvalidFile(
            f"the text is not valid {encoding}. {cause}. Save it as UTF-8.", *position(before, len(before))
        ) from None


def decode_script(data: bytes) -> str:
    """Decode a script with line feeds as line endings, so that a checkout on Windows does not make a new revision."""
    return decode_text(data).replace("\r\n", "\n").replace("\r", "\n")


def decode_lossy(data: bytes) -> str:
    """Decode like `decode_text`, but replace invalid bytes with U+FFFD."""
    return _without_marks(data.decode(_detect_encoding(data), errors="replace"))


def decode_lines(data: bytes) -> str:
    """Return the non-blank lines without surrounding whitespace, joined by line feeds."""
    return "\n".join(line for _, line in _non_blank_lines(decode_text(data)))


def decode_secret(data: bytes) -> str:
    """Return the file's only non-blank line without surrounding whitespace, or an empty string if there is none."""
    lines = _non_blank_lines(decode_text(data))
    if len(lines) > 1:
        raise InvalidFile("the file has more than one line of text. Keep only the value, on one line.", lines[1][0])
    return lines[0][1] if lines else ""


def decode_pem(data: bytes) -> str:
    """Return the file's PEM blocks in ASCII with line feeds. Text outside the blocks is ignored (RFC 7468)."""
    kept: list[str] = []
    # Inside a block: the END line that will close it, and the number of its BEGIN line.
    end_line, started_at = None, 0
    for number, line in _pem_lines(data):
        if end_line is None:
            if begin := _PEM_BEGIN.fullmatch(line):
                end_line, started_at = f"-----END {begin[1]}-----", number
                kept.append(line)
            elif "-----BEGIN" in line and not line.startswith("#"):
                raise InvalidFile("the BEGIN marker of a PEM block must be on a line of its own.", number)
        elif line == end_line:
            end_line = None
            kept.append(line)
        elif _PEM_HEADER.fullmatch(line):
            kept.append(line + "\n" if line.startswith("DEK-Info") else line)  # A blank line ends the headers.
        elif _BASE64.fullmatch(content := "".join(line.split())):
            kept.append(content)
        else:
            raise InvalidFile(f"expected base64 text or {end_line} on a line of its own.", number)
    if end_line is not None:
        raise InvalidFile(f"this PEM block is truncated: {end_line} is missing.", started_at)
    if not kept:
        raise InvalidFile(
            "the file is not in PEM format: it has no -----BEGIN line. Convert a DER or PKCS #12 file with openssl."
        )
    return "\n".join(kept) + "\n"


def _pem_lines(data: bytes) -> list[tuple[int, str]]:
    lines = _non_blank_lines(decode_lossy(data))
    if not lines:
        raise InvalidFile("the file is empty. Save the PEM key or certificate in it.")
    return lines


def _without_marks(text: str) -> str:
    return text.lstrip(_BYTE_ORDER_MARK).removesuffix(_DOS_END_OF_FILE)


def _non_blank_lines(text: str) -> list[tuple[int, str]]:
    lines = (line.strip().strip(_ZERO_WIDTH).strip() for line in _LINE_END.split(text))
    return [(number, line) for number, line in enumerate(lines, start=1) if line]
