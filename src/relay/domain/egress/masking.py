"""Find and mask the credentials in a URL.

Every query value counts as a credential. A path segment counts as one if it looks randomly generated, or if it is where
a well-known service puts its token. Words, versions, dates and short ids stay readable, so a token that is made of
words, or is shorter than 16 characters, may not be recognized.
"""

import re
from collections.abc import Callable
from urllib.parse import unquote

MASK = "***"
"""Placeholder for a credential. Sending it back in an update keeps the stored value."""

_URL = re.compile(r"(?P<origin>[^/?]*//[^/?]*)?(?P<path>[^?]*)(?P<question_mark>\??)(?P<query>.*)", re.DOTALL)

# A URL that is not HTTP, such as a queue's.
_OTHER_SCHEME = re.compile(r"(?!https?:)[a-z][a-z0-9+]*://")

# Telegram, Discord, Slack and Zapier put a token after a fixed prefix. Zapier's is too short to look random.
_SEGMENT = re.compile(
    r"(?P<prefix>/(?:bot[0-9]+:|webhooks/[0-9]+/|services/T[^/]*/B[^/]*/|hooks/catch/[0-9]+/"
    r"|triggers/[TE][A-Z0-9]+/[0-9]+/|workflows/[TE][A-Z0-9]+/A[A-Z0-9]+/[0-9]+/))?(?P<segment>[^/]+)"
)
# Anyone who knows a URL on one of these hosts can post to a chat.
_CHAT_ORIGIN = re.compile(
    r"https?://(?:hooks\.slack(?:-gov)?\.com|(?:[\w-]+\.)*webhook\.office\.com|chat\.googleapis\.com)\.?(?::[0-9]+)?",
    re.IGNORECASE,
)
_SLACK_ORIGIN = re.compile(r"https?://hooks\.slack", re.IGNORECASE)
# The parts of a Slack webhook's path that can precede its token: the kind of webhook, or an ID.
_SLACK_PATH_PART = re.compile(r"services|triggers|workflows|[0-9]+|[ABET][A-Z0-9]{1,12}")
# A query parameter such as "token=abc" or "api_key=abc".
_NAMED_CREDENTIAL = re.compile(r"(?P<name>(?:password|secret|token|key|sig)[^&=]{0,32}=)[^&]+", re.IGNORECASE)
_PATH_IN_TEXT = re.compile(r"/[\w.~%+=:;@/\\-]*[\w~=/-]")
_UUID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)
_ALPHANUMERIC = re.compile(r"[A-Za-z0-9]{6,}")
_HEXADECIMAL = re.compile(r"(?=.*[0-9])[0-9a-f]{8,}|[a-f]{12,}", re.IGNORECASE)
# Four or five letters and digits with both kinds present, as in the groups of a license key.
_MIXED_GROUP = re.compile(r"\b(?![a-z]+\b|[0-9]+\b)[a-z0-9]{4,5}\b", re.IGNORECASE)
_VERSION = re.compile(r"v[0-9]+(?:alpha|beta)[0-9]*")
# Splits "getHTTPStatus2" into "get", "HTTP", "Status" and "2".
_WORD_OR_NUMBER = re.compile(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])|[0-9]+")
_VOWEL = re.compile(r"[aeiouy]", re.IGNORECASE)
# Six consonants in a row, or two rare letters in one word.
_UNPRONOUNCEABLE = re.compile(r"[^aeiouy0-9]{6}|[jqxz].*[jqxz]", re.IGNORECASE)

_MIN_GROUPS = 3
_MAX_ID_DIGITS = 11
_MAX_WORD_LENGTH = 23
_MAX_FRAGMENTS = 2
"""How many numbers and one- or two-letter pieces an ordinary name can have. `ordersV2` has two."""
_LONG = 16
"""From this length on, text counts as random unless it is clearly made of words."""
_MAX_MINORITY_CASE_SHARE = 0.22
"""The share of letters that camelCase can have in its rarer case."""
_MIN_WORD_SHARE = 0.75
"""The share of a long ordinary name that consists of words."""
_MIN_VOWEL_SHARE = 0.25
"""The share of vowels in those words."""


def mask_url(url: str) -> str:
    """Replace a URL's credentials with asterisks. The user and password are left alone, because Relay rejects them."""
    return _replace_credentials(url, lambda _: MASK)


def is_chat_webhook(url: str) -> bool:
    """Return whether an HTTP URL is on a chat platform's host for webhooks, whatever its path."""
    return _CHAT_ORIGIN.fullmatch(_split(url)["origin"] or "") is not None


def mask_endpoint_url(url: str) -> str:
    """Like `mask_url`, for a URL that its transport has validated. Only an HTTP one can contain a credential."""
    return url if _OTHER_SCHEME.match(url) else mask_url(url)


def mask_tokens(url: str) -> str:
    """Like `mask_endpoint_url`, but keep query values that neither look random nor have a name such as `token`."""
    if _OTHER_SCHEME.match(url):
        return url
    path, question_mark, query = url.partition("?")
    query = _NAMED_CREDENTIAL.sub(rf"\g<name>{MASK}", query)
    values = re.sub(r"[^&=]+", lambda part: MASK if looks_random(part[0]) else part[0], query)
    return mask_url(path) + question_mark + values


def url_credentials(url: str) -> list[str]:
    """Return the values that `mask_url` hides, as they are written in the URL."""
    values: list[str] = []

    def collect(value: str) -> str:
        values.append(value)
        return value

    _replace_credentials(url, collect)
    return [value for value in values if value not in ("", MASK)]


def mask_echoes(text: str, url: str) -> str:
    """Replace the tokens in a URL's path wherever they appear in the text."""
    if _OTHER_SCHEME.match(url):
        return text
    for value in url_credentials(url.partition("?")[0]):
        text = text.replace(value, MASK)
    return text


def mask_error(text: str | None, url: str | None = None) -> str | None:
    """Mask the tokens in a stored error, which can quote a response that an earlier version did not redact.

    The tokens are those in the path of `url`, if it is known, and those in anything that looks like a path.
    """
    if not text:
        return text
    return _PATH_IN_TEXT.sub(lambda path: mask_url(path[0]), mask_echoes(text, url or ""))


def looks_random(text: str) -> bool:
    """Return whether percent-encoded text contains something that looks like a generated token."""
    decoded = unquote(text)
    return (
        bool(_UUID.search(decoded))
        or len(_MIXED_GROUP.findall(decoded)) >= _MIN_GROUPS
        or _has_random_case(decoded)
        or any(map(_is_random, _ALPHANUMERIC.findall(decoded)))
    )


def _has_random_case(text: str) -> bool:
    """Return whether long text mixes cases more than camelCase does. This also finds tokens that contain hyphens."""
    upper, lower = sum(map(str.isupper, text)), sum(map(str.islower, text))
    return len(text) >= _LONG and min(upper, lower) > _MAX_MINORITY_CASE_SHARE * (upper + lower)


def _is_random(text: str) -> bool:
    """Return whether a run of letters and digits looks generated, as opposed to being made of words."""
    if _VERSION.fullmatch(text):
        return False
    if text.isdigit():
        return len(text) > _MAX_ID_DIGITS
    pieces = _WORD_OR_NUMBER.findall(text)
    words = [piece for piece in pieces if piece.isalpha() and len(piece) > 2]
    fragment_count = len(pieces) - len(words)
    if _HEXADECIMAL.fullmatch(text) or fragment_count > _MAX_FRAGMENTS:
        return True
    if len(text) < _LONG:
        if len(pieces) <= 2:
            return False
        return any(not _VOWEL.search(word) or _UNPRONOUNCEABLE.search(word) for word in words)
    numbers = [piece for piece in pieces if piece.isdigit()]
    letters_in_words = sum(map(len, words))
    has_few_words = letters_in_words < _MIN_WORD_SHARE * len(text)
    has_few_vowels = len(_VOWEL.findall(text)) < _MIN_VOWEL_SHARE * letters_in_words
    if len(numbers) > 1 or has_few_words or has_few_vowels:
        return True
    return any(len(word) > _MAX_WORD_LENGTH or _UNPRONOUNCEABLE.search(word) for word in words)


def _replace_credentials(url: str, replace: Callable[[str], str]) -> str:
    """Return the URL with `replace` applied to each credential in its path and query."""

    is_slack = is_chat_webhook(url) and _SLACK_ORIGIN.match(url)

    def replace_in_segment(match: re.Match[str]) -> str:
        if match["prefix"] or looks_random(match["segment"]) or (is_slack and _may_be_slack_token(match)):
            return (match["prefix"] or "") + replace(match["segment"])
        return match[0]

    def replace_in_parameter(parameter: str) -> str:
        name, equals, value = parameter.partition("=")
        # A bare token can end in base64 padding, which looks like a name with an empty value.
        if not equals or (not value.strip("=") and looks_random(name)):
            return replace(parameter)
        return f"{name}={replace(value)}"

    parts = _split(url)
    query = "&".join(map(replace_in_parameter, parts["query"].split("&"))) if parts["query"] else ""
    path = _SEGMENT.sub(replace_in_segment, parts["path"])
    return (parts["origin"] or "") + path + parts["question_mark"] + query


def _may_be_slack_token(segment: re.Match[str]) -> bool:
    is_last = not segment.string[segment.end() :].strip("/")
    return is_last or not _SLACK_PATH_PART.fullmatch(segment["segment"])


def _split(url: str) -> re.Match[str]:
    parts = _URL.fullmatch(url)
    assert parts is not None, "every part of the pattern is optional"
    return parts
