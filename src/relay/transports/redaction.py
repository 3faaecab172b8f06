"""Redact credentials from a response that echoes them, and from a script's messages.

`find_credentials` is the only rule for recognizing them. It applies alike to an endpoint's headers and URL, to a
script's variables, and to the headers and URL that a script sets. A credential is redacted even if it is cut off at the
end of the stored text. Base64 and hexadecimal forms are detected only in a script's messages and previews.
"""

import json
import re
from base64 import b64decode, b64encode, urlsafe_b64encode
from collections.abc import Iterable
from itertools import islice, product
from urllib.parse import quote, quote_plus, unquote, unquote_plus

from relay.domain.delivery.request import SendResult
from relay.domain.egress.masking import MASK, url_credentials

MIN_PREFIX_LENGTH = 6
"""How many leading characters of a secret must appear at the end of a truncated response to be redacted.

A whole secret of this length or shorter is never redacted, because it would often match by accident.
"""

_MIN_WORD_LENGTH = 4
"""The length of the shortest word that is redacted from a script's message for being part of a credential."""

_MAX_PAIRS = 8
"""How many `name=value` pairs of one value, such as a cookie, are searched for credentials."""
_PAIR_VALUE = re.compile(r"""=["']?([^\s;,&"']+)""")
"""The value in `name=value`, which may be quoted."""
_WORD = re.compile(r"\w+")


class Redactor:
    """Removes an endpoint's credentials from its responses. Checking a response that contains none is cheap."""

    __slots__ = ("_prefixes", "_values")

    def __init__(self, *groups: Iterable[str]) -> None:
        # Replace the groups in order, and each group's longest value first, because one value may contain another.
        ordered: list[str] = []
        for values in groups:
            ordered += sorted(values, key=len, reverse=True)
        self._values = tuple(value for value in ordered if len(value) > MIN_PREFIX_LENGTH)
        # These are not compiled to a regex, because that would take longer than the rest of loading an endpoint.
        self._prefixes = tuple({value[:MIN_PREFIX_LENGTH].encode() for value in self._values})

    def _may_contain_value(self, text: bytes) -> bool:
        for prefix in self._prefixes:  # noqa: SIM110 - `any` is twice as slow, and this runs for every response
            if text.find(prefix) >= 0:
                return True
        return False

    def redact(self, result: SendResult) -> SendResult:
        """Replace the endpoint's credentials with asterisks in the result's snippet, header lines and detail."""
        if result.header_lines and self._may_contain_value(lines := result.header_lines):
            for value in self._values:
                lines = lines.replace(value.encode(), MASK.encode())
            result = result._replace(header_lines=lines)
        snippet, detail = result.snippet, result.detail
        # Remove NUL bytes before searching. Otherwise, a credential in a UTF-16 response would be missed but would
        # still be readable when displayed.
        if 0 in snippet:
            snippet = snippet.replace(b"\0", b"")
        if self._may_contain_value(snippet):
            for value in self._values:
                snippet = _redact_value(snippet, value.encode())
        detail = detail and self.redact_text(detail)
        if snippet is result.snippet and detail == result.detail:
            return result
        return result._replace(snippet=snippet, detail=detail)

    def redact_text(self, text: str) -> str:
        for value in self._values:
            text = text.replace(value, MASK)
        return text


class MessageRedactor:
    """Removes credentials, and also their fragments, from the text that a script throws or logs.

    Pass only values that the script can read. It could otherwise find a credential by guessing one piece at a time.
    The attribute `whole` is a redactor that removes only whole credentials.
    """

    def __init__(self, values: Iterable[str], url: str) -> None:
        values = list(values)
        self.whole = Redactor(find_credentials(with_encodings(values), url))
        values += [part for value in values for part in _basic_credentials(value)]
        values += [spelling for value in url_credentials(url) for spelling in (value, unquote(value))]
        # Every short substring of a credential, in lowercase.
        self._fragments: set[str] = set()
        for lowercase in {value.lower() for value in values}:
            for length in range(_MIN_WORD_LENGTH, MIN_PREFIX_LENGTH + 1):
                starts = range(len(lowercase) - length + 1)
                self._fragments.update(lowercase[start : start + length] for start in starts)

    def redact(self, text: str) -> str:
        text = self.whole.redact_text(text)
        # Look for a fragment in every run of `MIN_PREFIX_LENGTH` characters, and in every whole word.
        spans = [(start, start + MIN_PREFIX_LENGTH) for start in range(len(text) - MIN_PREFIX_LENGTH + 1)]
        spans += [word.span() for word in _WORD.finditer(text)]
        hidden: set[int] = set()
        for start, end in spans:
            if text[start:end].lower() in self._fragments:
                hidden.update(range(start, end))
        pieces = []
        for index, character in enumerate(text):
            if index not in hidden:
                pieces.append(character)
            elif index - 1 not in hidden:  # One mask replaces a whole run of hidden characters.
                pieces.append(MASK)
        return "".join(pieces)


def find_credentials(values: Iterable[str], url: str = "") -> set[str]:
    """Return the credentials in these values and in an HTTP URL, in every form that a receiver may echo."""
    candidates = {part for value in values for part in _parts(value)}
    if url:
        candidates.update(url_credentials(url), _path_tokens(url.partition("?")[0]))
    credentials: set[str] = set()
    for candidate in candidates:
        if len(candidate) > MIN_PREFIX_LENGTH:
            credentials |= _spellings(candidate)
    return credentials


def with_encodings(values: Iterable[str]) -> set[str]:
    """Return the values, and the credentials in them as a script might encode them: in Base64 or hexadecimal."""
    originals = set(values)
    encodings: set[str] = set()
    for value in originals:
        for part in _parts(value):
            if len(part) > MIN_PREFIX_LENGTH:
                data = part.encode(errors="replace")
                encodings |= {data.hex(), data.hex().upper(), *_base64_forms(data)}
    return originals | encodings


def _base64_forms(data: bytes) -> set[str]:
    """Return each form that `data` can take within the Base64 of a longer text.

    Base64 encodes groups of three bytes, so the form depends on whether 0, 1 or 2 bytes of a group precede `data`. The
    characters at both ends are cut off, because they also depend on the adjacent bytes.
    """
    forms = set()
    for bytes_before, encode in product(range(3), (b64encode, urlsafe_b64encode)):
        encoded = encode(bytes(bytes_before) + data).decode()
        start = bytes_before + 1 if bytes_before else 0
        end = (bytes_before + len(data)) * 4 // 3
        forms.add(encoded[start:end])
    return forms


def _parts(value: str) -> list[str]:
    """Return a value, and the secrets within forms such as `Bearer TOKEN`, `Basic BASE64` and `session=TOKEN`."""
    pairs = (match[1] for match in islice(_PAIR_VALUE.finditer(value), _MAX_PAIRS))
    return [value, value.partition(" ")[2], *_basic_credentials(value), *pairs]


def _basic_credentials(value: str) -> list[str]:
    """Return the user name and password in a Basic header value. Either can be the secret."""
    scheme, _, encoded = value.partition(" ")
    try:
        return b64decode(encoded).decode().split(":", 1) if scheme.lower() == "basic" else []
    except ValueError:  # A custom header can hold any text.
        return []


def _path_tokens(url: str) -> list[str]:
    """Return the tokens in a URL that has no query.

    If a token is too short to redact alone, return it together with the text before it.
    """
    tokens: list[str] = []
    for token in set(url_credentials(url)):
        missing = max(0, MIN_PREFIX_LENGTH + 1 - len(token))
        if missing:
            # Match the token at the end of a path segment, with the `missing` characters before it.
            tokens += re.findall(f".{{{missing}}}{re.escape(token)}(?=/|$)", url)
        else:
            tokens.append(token)
    return tokens


def _spellings(value: str) -> set[str]:
    """Return the forms in which a receiver may echo a value: as sent, decoded, percent-encoded or escaped for JSON."""
    spellings = {unquote_plus(value)}
    for text in {value, unquote(value)}:
        spellings |= {text, quote(text, safe=""), quote_plus(text), text.replace("/", "\\/"), json.dumps(text)[1:-1]}
    return spellings


def _redact_value(snippet: bytes, value: bytes) -> bytes:
    if value in snippet:
        snippet = snippet.replace(value, MASK.encode())
    # The snippet may end in the middle of the value.
    start = max(0, len(snippet) - len(value) + 1)
    while (start := snippet.find(value[:MIN_PREFIX_LENGTH], start)) >= 0:
        if value.startswith(snippet[start:]):
            return snippet[:start] + MASK.encode()
        start += 1
    return snippet
