"""Read parts of a JSON document without building the rest, which can take 40 times the memory of its text.

A container is an object or an array, and its children are its members or elements. `open_container` opens one level,
and `child` selects from it:

    order = open_container(b'{"items": [1.10, 2]}')
    items = open_container(child(order, "items"))
    child(items, "0")  # Raw(b"1.10")

- A child is a `msgspec.Raw`: undecoded text, so numbers and escapes stay as they were written.
- Most containers open as a dict or list. A large one with many children opens as a `WideContainer`.
- If two members have the same name, the last one counts.
"""

import re
from collections.abc import Callable, Iterator
from functools import cache, lru_cache
from itertools import accumulate
from typing import Any

import msgspec
from msgspec import Raw

ABSENT = Raw(b"")
"""The result for a child that does not exist. It is the only `Raw` that is false."""

SMALL_BYTES = 64 * 1024
FEW_CHILDREN = 256
"""A container within either of these limits opens as a dict or list."""

MAX_VALUES = 2**19
"""The default limit of `has_too_many_values`. Fully decoded, this many values and keys take up to about 50 MiB."""

_BATCH_BYTES = 4 * 1024
_MAX_PATTERN_DEPTH = 32

_STRING = rb'"[^"\\]*+(?:\\.[^"\\]*+)*"'  # With its quotes and escapes.
_TRAILING_CHARACTERS = re.compile(r"trailing characters \(byte (\d+)\)")
_WHITESPACE = b" \t\r\n"
_OPENING = re.compile(rb"[ \t\r\n]*[\[{]")
_CLOSING = re.compile(rb"[ \t\r\n]*[\]}]")
_INVALID_IN_FIELD_NAME = re.compile(r'["\\\x00-\x1f]')

_decode_raw = msgspec.json.Decoder(Raw).decode
_decode_children = msgspec.json.Decoder(dict[str, Raw] | list[Raw]).decode

Children = dict[str, Raw] | list[Raw]


class WideContainer:
    """A valid JSON object or array with too many children to hold at once.

    Its text is split at commas into batches, which are decoded one at a time. For example, `[1,2,3,4]` might be read as
    `[1,2]` and then `[3,4]`. A child that exceeds `batch_bytes` is a batch by itself.
    """

    def __init__(self, text: Raw, batch_bytes: int = _BATCH_BYTES) -> None:
        self._text = memoryview(text)
        self._batch_bytes = batch_bytes
        # The offset of the comma or closing bracket after each batch, saved for later passes.
        self._batch_ends: list[int] = []
        self.is_object = self._text[0] == ord("{")

    def batches(self) -> Iterator[Children]:
        """Yield the children in order. A name can appear in several batches."""
        start, index = 1, 0  # Start after the opening bracket.
        while start < len(self._text) and not _CLOSING.match(self._text, start):
            if index == len(self._batch_ends):
                self._batch_ends.append(self._find_batch_end(start))
            end = self._batch_ends[index]
            yield self._decode_batch(start, end)
            start, index = end + 1, index + 1

    def child(self, step: str) -> Raw:
        if self.is_object:
            return self._member(step)
        return self._element(int(step)) if step.isdecimal() else ABSENT

    def _member(self, name: str) -> Raw:
        found = ABSENT
        if _INVALID_IN_FIELD_NAME.search(name):  # msgspec cannot build a decoder for this name.
            for batch in self.batches():
                found = child(batch, name) or found
        else:
            found = _member_decoder(name)(self._text).value
        return found

    def _element(self, index: int) -> Raw:
        for batch in self.batches():
            if index < len(batch):
                return child(batch, str(index))
            index -= len(batch)
        return ABSENT

    def _find_batch_end(self, start: int) -> int:
        """Return the offset of the comma or closing bracket that ends the batch at `start`.

        The batch has as many children as fit in `batch_bytes`, and always at least one.
        """
        limit, closing_bracket = start + self._batch_bytes, len(self._text) - 1
        end = start - 1  # The batch is empty so far.
        while end < closing_bracket:
            # The pattern skips many children at once. It stops before the last child, or a long or deep one.
            if skipped := _children_pattern().match(self._text, end + 1, limit):
                end = skipped.end() - 1
            next_child_end = self._value_end(self._value_start(end + 1))
            if next_child_end >= limit:
                has_children = end > start
                return end if has_children else next_child_end
            end = next_child_end
        return end

    def _decode_batch(self, start: int, end: int) -> Children:
        text = self._text
        if end - start <= self._batch_bytes:
            opening, closing = text[:1], text[-1:]
            batch: Children = _decode_children(b"".join([opening, text[start:end], closing]))
            return batch
        # The batch is one large child. Avoid copying it, because a copy at each level of nesting would add up.
        value_start = self._value_start(start)
        view = text[value_start:end]
        # Decoding reads the whole value again, so do it only if there is whitespace around the value to strip.
        value = _decode_raw(view) if view[0] in _WHITESPACE or view[-1] in _WHITESPACE else Raw(view)
        return {msgspec.json.decode(text[start : value_start - 1]): value} if self.is_object else [value]

    def _value_start(self, child_start: int) -> int:
        """Skip a member's name and colon. An array's element has neither."""
        return self._value_end(child_start) + 1 if self.is_object else child_start

    def _value_end(self, start: int) -> int:
        return start + find_value_end(self._text[start:])


Container = Children | WideContainer


def open_container(text: bytes | Raw) -> Container:
    """Return the children of an object or array. Raise the errors of a msgspec decoder if the text is neither."""
    if len(text) <= SMALL_BYTES or not _OPENING.match(memoryview(text)):
        children: Children = _decode_children(text)
        return children
    validated = text if isinstance(text, Raw) else _decode_raw(text)
    # Collect the children, and give up as soon as there are too many.
    wide, seen = WideContainer(validated), 0
    members: dict[str, Raw] = {}
    elements: list[Raw] = []
    for batch in wide.batches():
        if (seen := seen + len(batch)) > FEW_CHILDREN:
            return wide
        if isinstance(batch, dict):
            members |= batch
        else:
            elements += batch
    return members if wide.is_object else elements


def child(container: Container, step: str) -> Raw:
    """Return the child with this name or decimal index, or `ABSENT`."""
    if isinstance(container, dict):
        return container.get(step, ABSENT)
    if isinstance(container, list):
        return container[int(step)] if step.isdecimal() and int(step) < len(container) else ABSENT
    return container.child(step)


def batches(container: Container) -> Iterator[Children]:
    return container.batches() if isinstance(container, WideContainer) else iter([container])


def has_too_many_values(text: bytes, limit: int = MAX_VALUES) -> bool:
    """Return whether JSON text has over `limit` values and keys.

    A nested value or key follows a comma, colon or opening bracket, so this counts those characters. An empty container
    therefore counts twice.
    """
    # Two quick upper bounds: each value takes at least two bytes, and punctuation in strings only adds to the count.
    if len(text) <= 2 * limit or _count_punctuation(text) <= limit:
        return False
    counts = map(_count_punctuation, outside_strings(text))
    return any(total > limit for total in accumulate(counts))


def outside_strings(text: bytes) -> Iterator[bytes]:
    """Yield JSON text in parts, with its strings removed."""
    # Without these two escapes, every quote opens or closes a string.
    text = text.replace(rb"\\", b"").replace(rb"\"", b"")
    quotes_seen = 0
    for start in range(0, len(text), SMALL_BYTES):
        pieces = text[start : start + SMALL_BYTES].split(b'"')
        first_outside = quotes_seen % 2  # After an odd number of quotes, the first piece is inside a string.
        yield b"".join(pieces[first_outside::2])
        quotes_seen += len(pieces) - 1


def _count_punctuation(text: bytes) -> int:
    return sum(map(text.count, b",:[{"))


@lru_cache(maxsize=256)
def _member_decoder(name: str) -> Callable[[memoryview], Any]:
    """Return a decoder that skips all other members. It is about ten times as fast as reading batches."""
    return msgspec.json.Decoder(msgspec.defstruct("Member", [("value", Raw, ABSENT)], rename={"value": name})).decode


@cache
def _children_pattern() -> re.Pattern[bytes]:
    """Return a pattern for whole children and their commas. It stops before a child that is nested too deeply."""
    plain = rb'[^"\[\]{}]*'  # Numbers, literals, commas, colons and whitespace
    # Python's patterns cannot recurse, so each round allows one more level of nesting.
    string_or_container = _STRING
    for _ in range(_MAX_PATTERN_DEPTH):
        container = rb"[\[{]%b+(?:%b%b+)*[\]}]" % (plain, string_or_container, plain)
        string_or_container = rb"(?>%b|%b)" % (_STRING, container)
    return re.compile(rb"(?:%b+%b)*%b," % (plain, string_or_container, plain))


def find_value_end(text: memoryview) -> int:
    """Return the offset of the comma, colon or bracket that follows the first value. For `[1,2] ,3]`, that is 6.

    msgspec is the fastest at this, but reports the offset only in an error message.
    """
    try:
        msgspec.json.decode(text, type=msgspec.Raw)
    except msgspec.DecodeError as error:
        if found := _TRAILING_CHARACTERS.search(str(error)):
            return int(found[1]) - 1  # The message counts bytes from 1.
        raise
    raise ValueError("The value is not inside a container.")
