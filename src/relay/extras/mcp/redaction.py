"""Mask, truncate or withhold text from outside Relay before an AI assistant sees it.

The tools never select a field that holds a secret, and the dispatcher redacts an endpoint's credentials from its
responses. This module masks the secrets that were copied elsewhere, such as into a name or a payload. It finds them by
their format, and learns others from the URLs and sources that a tool reads. It masks before it truncates, because half
of a secret is no longer recognizable.
"""

import json
import re
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.export_masking import mask_for_export, mask_path
from relay.domain.egress.masking import MASK, looks_random, mask_tokens, url_credentials
from relay.observability.logs.redaction import redact
from relay.transports.redaction import Redactor, find_credentials

if TYPE_CHECKING:
    from relay.api_responses import SourceShown

NAME_LENGTH = 120
QUOTE_LENGTH = 300
DIAGNOSIS_LENGTH = 900
TRUNCATED = "[truncated]"

_EXCERPT_MARGIN = 40
_MAX_SECRET_LENGTH = 4096
"""How far beyond the visible text to look, so that a secret that crosses its edge is still recognized."""

_MIN_HOST_TOKEN_LENGTH = 15

_URL = re.compile(r"""https?://[^\s"'<>\\]+""")
# In each pattern, the captured groups stay, and the rest of the match is masked.
_CREDENTIALS = (
    re.compile(r"(rl[kpc]_|/in/)[\w-]{16,}"),  # A key, a portal token or code, or a source's URL.
    re.compile(r"(PRIVATE KEY-----)[^-]{16,}"),
    # A credential's name and its value, quoted or not, as in `password=abc` or `"api_key": "abc"`.
    re.compile(
        r"""((?:secret|password|token|authorization|cookie|(?:api|access|private)[_-]?key)\\?["']?"""
        r"""\s?[:=]\s?(?:token )?)"""
        r"""(?:(")(?:[^"\\]|\\.)*|(\\?["'])?[^\s&,"'\\{\[}]+)""",
        re.IGNORECASE,
    ),
)
# A JSON string. It is an object's key if `colon` follows.
_JSON_STRING = re.compile(r'"(?:[^"\\]|\\.)*"(?P<colon>:)?')
# A receipt ID in parentheses.
_RECEIPT_ASIDE = re.compile(r"\(rcp_[0-9a-f]{32}\)")
# These match from the first quote or parenthesis to the last one, or to the end of the text if it is never closed.
_QUOTATIONS = (re.compile(r'"(?:.*"|.*)', re.DOTALL), re.compile(r"\((?:.*\)|.*)", re.DOTALL))


class OutputRedactor:
    """The masking for one tool call, with the secrets that it has learned so far.

    `payloads` is the flag `--payloads`. Without it, all text that can quote a payload or a response is withheld.
    """

    def __init__(self, api_key: str | None, *, payloads: bool) -> None:
        self.payloads = payloads
        self._secrets = find_credentials([api_key or ""])
        self._possible_secrets: set[str] = set()  # These may be ordinary words, so only `content` masks them.

    def learn_url(self, url: str | None) -> None:
        """Mask an HTTP URL's credentials wherever they appear later."""
        if url is None or not _URL.match(url):
            return
        parts, masked_url = urlsplit(url), mask_tokens(url)
        tokens = [token for token in url_credentials(url) if token not in masked_url]
        # Some services put a token in the hostname's first label.
        label = (parts.hostname or "").partition(".")[0]
        if len(label) >= _MIN_HOST_TOKEN_LENGTH and label.isalnum() and looks_random(label):
            tokens.append(label)
        self._secrets |= find_credentials(tokens)
        # An export masks the end of a URL that may hold a token. Each segment of that part is a possible secret.
        address = url.partition("?")[0]
        exported = mask_for_export(address)
        if exported != address:
            visible_part = exported.removesuffix(MASK)
            hidden_part = address.removeprefix(visible_part)
            self._possible_secrets |= find_credentials(hidden_part.split("/"))

    def learn_query(self, query: str) -> None:
        """Mask the values in a vendor's query, which the dispatcher does not redact from a handler's response."""
        url = f"https://host/?{query}"
        self.learn_url(url)
        self._possible_secrets |= find_credentials((), url)

    def learn_source(self, source: SourceShown) -> None:
        token = (source.get("ingest_url") or "").rpartition("/")[2]
        self._secrets |= find_credentials([token, source.get("verify_token") or ""])

    def text(self, text: str | None, limit: int = NAME_LENGTH) -> str | None:
        """Mask and truncate text that needs no `--payloads`, such as a name."""
        if text is None:
            return None
        examined = text[: limit + _MAX_SECRET_LENGTH]
        masked = self._mask(examined)
        visible = "".join(map(_printable, masked[:limit]))
        is_truncated = len(masked) > limit or examined != text
        return visible + TRUNCATED if is_truncated else visible

    def url(self, url: str) -> str | None:
        return self.text(mask_path(url) if _URL.match(url) else url)

    def filter(self, pattern: object) -> str | None:
        """Return an endpoint's filter as JSON. Mask its string values, because a filter may compare with a token."""
        if not pattern:
            return None
        masked = _JSON_STRING.sub(_mask_unless_key, json.dumps(pattern))
        return self.text(masked, QUOTE_LENGTH)

    def content(self, text: str | None, limit: int = QUOTE_LENGTH) -> str | None:
        """Return a payload, a response body, or an error that can quote either. Return None without `payloads`."""
        if not (self.payloads and text):
            return None
        return self.text(Redactor(self._secrets, self._possible_secrets).redact_text(text), limit)

    def excerpt(self, payload: str, match: str) -> str | None:
        """Return the text around a match, preferably a whole word. Return None if the match is part of a secret."""
        # The match, without a letter or digit on either side.
        word = re.compile(rf"(?<![^\W_]){re.escape(match)}(?![^\W_])")
        pattern = word if word.search(payload) else re.compile(re.escape(match))
        first = pattern.search(payload)
        start = max(0, first.start() - _MAX_SECRET_LENGTH) if first else 0
        # Mask a window around the match, then search again. If the match is gone, it was part of a secret.
        masked = self.content(payload[start:], 2 * _MAX_SECRET_LENGTH) or ""
        found = pattern.search(masked)
        if not found:
            return None
        return masked[max(0, found.start() - _EXCERPT_MARGIN) : found.end() + _EXCERPT_MARGIN]

    def diagnosis(self, text: str) -> str | None:
        """Return Relay's explanation of an event's state. Without `payloads`, withhold the errors that it quotes."""
        if self.payloads:
            return self.content(text, DIAGNOSIS_LENGTH)
        return self.text(_without_quotations(text), DIAGNOSIS_LENGTH)

    def command(self, line: str) -> str | None:
        """Return a shell command, or None if it contains a secret. A masked command would do something else."""
        return line if line.isprintable() and self._mask(line) == line else None

    def _mask(self, text: str) -> str:
        """Mask the learned secrets, then everything that has the format of a secret."""
        text = Redactor(self._secrets).redact_text(text)
        text = redact(text.replace("\\/", "/"))  # JSON may escape the slashes of a URL.
        text = _URL.sub(lambda url: _mask_quoted_url(url[0]), text)
        for pattern in _CREDENTIALS:
            text = pattern.sub(lambda found: "".join(found.groups("")) + MASK, text)
        return text


def _mask_unless_key(string: re.Match[str]) -> str:
    return string[0] if string["colon"] else f'"{MASK}"'


def _printable(character: str) -> str:
    return character if character.isprintable() or character == "\n" else " "


def _without_quotations(diagnosis: str) -> str:
    """Replace each error that a diagnosis puts in quotes or parentheses with its code, or with "details withheld".

    An error can itself contain quotes and parentheses. Everything from the first quote to the last is therefore
    replaced, and likewise for parentheses.
    """
    without_receipts = _blank(_RECEIPT_ASIDE, diagnosis)
    # Keep the parentheses around receipt IDs, unless an error could have supplied them.
    examined = diagnosis if re.search("[()]", without_receipts) else without_receipts
    matches = [pattern.search(examined) for pattern in _QUOTATIONS]
    spans = [match.span() for match in matches if match]
    result, position = "", 0
    for start, end in sorted(spans):
        if start >= position:  # Otherwise, this span overlaps the previous one and only extends it.
            replacement = error_code(diagnosis[start + 1 :]) or "details withheld"
            result += f"{diagnosis[position:start]}[{replacement}]"
        position = max(position, end)
    return result + diagnosis[position:]


def _blank(pattern: re.Pattern[str], text: str) -> str:
    """Replace each match with spaces, which keeps the positions of the other text."""
    return pattern.sub(lambda found: " " * len(found[0]), text)


def error_code(error: str | None) -> str | None:
    """Return the status or the error class that starts a stored error, such as `http_503` or `dns_failed`."""
    word = re.split(r"\W", error or "", maxsplit=1)[0]
    if re.fullmatch("[1-5][0-9]{2}", word):
        return f"http_{word}"
    return word if word in list(ErrorClass) else None


def _mask_quoted_url(url: str) -> str:
    try:
        return mask_for_export(url)
    except ValueError:  # The host is malformed.
        return MASK
