"""Distinguish the mentions, such as `@here`, that a script wrote from those that it copied from an event.

A script's output does not say where its text came from. A mention therefore counts as the script's only if the code or
a variable contains it. The event may contain the same mention. In that case, the script runs a second time, on a copy
of the event without that mention. The mention is the script's only if the second output has it too.

Each platform supplies a pattern for its mentions. The pattern's group `stem` is the part that a script must contain,
such as `<@`. A match without a stem is not a mention.

A mention's "sign" is its `@` or `!`, and its "name" says whom it notifies, such as `here` or a user's ID.
"""

import json
import re
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import replace
from functools import cache, cached_property

from relay.domain.transformations.event import describe_event
from relay.domain.transformations.script import Script, ScriptInput, ScriptResult, Transformed

WORD_JOINER = "\N{WORD JOINER}"
"""An invisible character. After an `@`, it stops a platform from finding a mention."""

RunScript = Callable[[ScriptInput], Awaitable[ScriptResult]]

# The names that notify a whole group, as in `@here`.
_EVERYONE = ("channel", "everyone", "group", "here")
# The JSON escape of an ASCII character, such as \u0040 for `@`.
_ASCII_ESCAPE = re.compile(rb"\\u00[0-7][0-9A-Fa-f]")
_MAX_NAMES = 32
"""If an output mentions more names than this, all mentions are removed from the copy of the event."""

# A mention's sign in JSON text, also in the encodings that scripts commonly decode.
_SIGN = (
    r"(?:[!@](?:"
    r"(?<![a-z0-9].)"  # A plain sign must not follow a letter or digit, as in an email address,
    r"|(?<=\\[a-z].)|(?<=\\u.....)|(?<=%...))"  # unless that character ends an escape, such as \n, \u00a0 or %20.
    r"|%21|%40"  # URL encoding.
    r"|\\\\u00(?:21|40)"  # An escape in JSON that is nested in a JSON string.
    r"|&#(?:33|64);)"  # An HTML entity.
)


class Authorship:
    """Decides which parts of one output came from the script, and which may have come from the event (`given`).

    The event is searched only if the script contains a mention.
    """

    def __init__(self, script: Script, given: ScriptInput) -> None:
        self._source = "\n".join([script.code, *script.variables.values()]).lower()
        self._source_contains = cache(self._source.__contains__)
        self._given = given
        # The mentions that the script wrote in its second run, or None if it needed no second run.
        self._confirmed: set[str] | None = None

    async def confirm_mentions(self, message: object, pattern: re.Pattern[str], run: RunScript) -> None:
        """Run the script again if its output, `message`, has a mention that is in both the script and the event."""
        names = set()
        for mention in _find_mentions(message, pattern):
            if self._source_contains(mention["stem"].lower()):
                names.add(_name(mention))
        if names and (stripped_event := _without_mentions(self._given, names)):
            outcome = (await run(stripped_event)).outcome
            output = json.loads(outcome.body, parse_int=float) if isinstance(outcome, Transformed) else None
            self._confirmed = set(map(_key, _find_mentions(output, pattern)))

    def names(self, word: str) -> bool:
        """Return whether the script's code or variables contain a word, such as a field's name."""
        return word in self._words

    def wrote(self, word: str) -> bool:
        """Return whether a word is in the script, and is not a whole key or string value in the event."""
        return self.names(word) and not any(json.dumps(word).encode() in text for text in self._event_texts)

    def copied_mentions(self, text: str, pattern: re.Pattern[str]) -> list[re.Match[str]]:
        """Return the mentions that may come from the event, in order."""
        return [match for match in _find_mentions(text, pattern) if not self._is_own(match)]

    def disarm(self, text: str, pattern: re.Pattern[str]) -> str:
        """Rewrite the copied mentions, so that they look the same but send no notification."""
        pieces, end = [], 0
        for match in self.copied_mentions(text, pattern):
            first = text[match.start()]
            replacement = "&lt;" if first == "<" else first + WORD_JOINER
            pieces += [text[end : match.start()], replacement]
            end = match.start() + 1
        return "".join([*pieces, text[end:]])

    def _is_own(self, mention: re.Match[str]) -> bool:
        is_in_script = self._source_contains(mention["stem"].lower())
        return is_in_script and (self._confirmed is None or _key(mention) in self._confirmed)

    @cached_property
    def _words(self) -> frozenset[str]:
        return frozenset(re.findall(r"\w+", self._source))

    @cached_property
    def _event_texts(self) -> list[bytes]:
        """The event's payload, parameters and metadata as JSON texts, prepared for a search."""
        given = self._given
        context = json.dumps([given.event_type, describe_event(given)]).encode()
        # Replace escaped quotes, so that a search for `"word"` finds only a whole string.
        return [_unescape(text).replace(rb"\"", b"'") for text in (given.payload, given.params or b"", context)]


def _without_mentions(given: ScriptInput, names: set[str]) -> ScriptInput | None:
    """Return the event without its mentions of these names, or None if it has none."""
    # `endings` are patterns for the text after a mention's sign. Markdown may put backslashes before an underscore.
    endings = [re.escape(name).replace("_", r"\\*_") for name in sorted(names)]
    if len(names) > _MAX_NAMES:
        endings = [""]  # This matches after every sign.
    # A script can assemble `@here` from two fields, or by removing the markup between its parts. Each prefix of a name
    # in `_EVERYONE` is therefore removed too, such as `@he` or a lone `@`.
    prefixes: set[str] = set()
    for word in names.intersection(_EVERYONE):
        prefixes.update(word[:end] for end in range(len(word)))
    # The prefix must end its word. The lookarounds keep repeated exclamation marks (`!!`) from counting as a sign.
    endings += [f"(?<!!!){prefix}(?![a-z0-9!])" for prefix in sorted(prefixes)]
    # A match is a mention's sign, or the start of Telegram's `tg://user` link. It is replaced with `~`.
    pattern = re.compile(rf"{_SIGN}(?={'|'.join(endings)})|tg(?=://user)".encode(), re.IGNORECASE)
    context = json.dumps([given.event_type, given.event_id, given.forwarded]).encode()
    texts = [_unescape(given.payload), _unescape(given.params or b""), context]
    if not any(map(pattern.search, texts)):
        return None
    payload, params, context = (_substitute(pattern, lambda _: b"~", text) for text in texts)
    event_type, event_id, forwarded = json.loads(context)
    return replace(
        given,
        payload=payload,
        params=given.params and params,
        event_type=event_type,
        event_id=event_id,
        forwarded=tuple(map(tuple, forwarded)),
    )


def _unescape(text: bytes) -> bytes:
    """Undo the needless escapes of ASCII characters in JSON text, so that a search needs no parsing."""
    # NUL, which JSON never contains, stands in for an escaped backslash.
    text = text.replace(rb"\\", b"\0").replace(rb"\/", b"/")
    return _substitute(_ASCII_ESCAPE, _usual_spelling, text).replace(b"\0", rb"\\")


@cache
def _usual_spelling(escape: bytes) -> bytes:
    """Return the escaped character as `json.dumps` writes it. An escaped `@`, for example, becomes a plain one."""
    return json.dumps(json.loads(b'"%b"' % escape))[1:-1].encode()


def _substitute(pattern: re.Pattern[bytes], replacement: Callable[[bytes], bytes], text: bytes) -> bytes:
    """Replace each match. `re.sub` does the same, but needs about 100 bytes of memory per match."""
    result, end = bytearray(), 0
    for match in pattern.finditer(text):
        result += text[end : match.start()] + replacement(match[0])
        end = match.end()
    return b"".join([result, text[end:]]) if end else text


def _find_mentions(value: object, pattern: re.Pattern[str]) -> Iterator[re.Match[str]]:
    for text in _strings([value]):
        for match in pattern.finditer(text):
            if match["stem"]:
                yield match


def _name(mention: re.Match[str]) -> str:
    """Return a mention's name, in lowercase and without its sign or Markdown escapes, to search for in the event."""
    stem = mention["stem"].lower().lstrip("<!@")
    return stem if stem in _EVERYONE else mention[0].lower().lstrip("<!@").replace("\\", "").rstrip("_")


def _key(mention: re.Match[str]) -> str:
    """Return a key for comparing mentions, which ignores case, backslashes and underscores."""
    return mention[0].lower().replace("\\", "").replace("_", "")


def _strings(pending: list[object]) -> Iterator[str]:
    """Yield every string in these JSON values, including keys. This empties `pending`."""
    while pending:
        value = pending.pop()
        if isinstance(value, str):
            yield value
        elif isinstance(value, dict):
            pending += [*value, *value.values()]
        elif isinstance(value, list):
            pending += value
