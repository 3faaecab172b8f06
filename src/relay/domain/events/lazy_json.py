"""Read parts of a JSON document without building the rest, which can take 40 times the memory of its text.

A container is opened one level at a time. Its children are `msgspec.Raw` views of the text, so numbers and escapes stay
as they were written. A container with many children is read in batches. Of two members with one name, the last counts.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import cache, lru_cache
from typing import Any

import msgspec
from msgspec import Raw

ABSENT = Raw(b"")

SMALL_BYTES = 64 * 1024
FEW_CHILDREN = 256
"""A container within either of these limits is opened at once."""

MAX_VALUES = 2**19
"""The most values and keys that are worth building. They take up to about 50 MiB."""

_BATCH_BYTES = 4 * 1024
_MATCHED_DEPTH = 32

_WHITESPACE = b" \t\r\n"
_OPENING = re.compile(rb"[ \t\r\n]*[\[{]")
_CLOSING = re.compile(rb"[ \t\r\n]*[\]}]")
_TRAILING = re.compile(r"trailing characters \(byte (\d+)\)")
_INVALID_IN_STRUCT = re.compile(r'["\\\x00-\x1f]')

_decode_raw = msgspec.json.Decoder(Raw).decode
_decode_children = msgspec.json.Decoder(dict[str, Raw] | list[Raw]).decode

Children = dict[str, Raw] | list[Raw]


class WideContainer:
    """A valid JSON object or array that is read in batches."""

    def __init__(self, text: Raw, batch_bytes: int = _BATCH_BYTES) -> None:
        self._text = memoryview(text)
        self._batch_bytes = batch_bytes
        # The offsets of the opening bracket and of the comma or bracket after each batch that has been read.
        self._cuts = [0]
        self.is_object = self._text[0] == ord("{")

    def batches(self) -> Iterator[Children]:
        """Yield the children in order. A name can appear in several batches."""
        text, cuts, index = self._text, self._cuts, 0
        while (start := cuts[index] + 1) < len(text) and not _CLOSING.match(text, start):
            index += 1
            if index == len(cuts):
                cuts.append(self._find_batch_end(start))
            yield self._decode_batch(start, cuts[index])

    def child(self, step: str) -> Raw:
        if not self.is_object:
            return self._element(int(step)) if step.isdecimal() else ABSENT
        found = ABSENT
        if _INVALID_IN_STRUCT.search(step):
            for batch in self.batches():
                found = child(batch, step) or found
        else:
            found = _member_decoder(step)(self._text).value
        return found

    def _element(self, index: int) -> Raw:
        for batch in self.batches():
            if index < len(batch):
                return child(batch, str(index))
            index -= len(batch)
        return ABSENT

    def _find_batch_end(self, start: int) -> int:
        """Return the end of the children that fit in one batch, or of the first child if it is larger."""
        text, end, limit = self._text, start - 1, start + self._batch_bytes
        while end < len(text) - 1:
            if run := _children_pattern().match(text, end + 1, limit):
                end = run.end() - 1
            following = self._skip_value(self._skip_name(end + 1))
            if following >= limit:
                return end if end > start else following
            end = following
        return end

    def _decode_batch(self, start: int, end: int) -> Children:
        text = self._text
        if end - start <= self._batch_bytes:
            batch: Children = _decode_children(b"".join([text[:1], text[start:end], text[-1:]]))
            return batch
        # One large child stays a view, because a copy at each level of nesting would add up.
        value_start = self._skip_name(start)
        view = text[value_start:end]
        value = _decode_raw(view) if view[0] in _WHITESPACE or view[-1] in _WHITESPACE else Raw(view)
        return {msgspec.json.decode(text[start : value_start - 1]): value} if self.is_object else [value]

    def _skip_name(self, start: int) -> int:
        return self._skip_value(start) + 1 if self.is_object else start

    def _skip_value(self, start: int) -> int:
        """Return the offset of the punctuation after a value. msgspec reports it only in an error message."""
        trailing = None
        try:
            _decode_raw(self._text[start:])
        except msgspec.DecodeError as error:
            trailing = _TRAILING.search(str(error))
        assert trailing, "a closing bracket follows every child"
        return start + int(trailing[1]) - 1


Container = Children | WideContainer


def open_container(text: bytes | Raw) -> Container:
    """Return the children of an object or array. Raise the errors of a msgspec decoder if the text is neither."""
    if len(text) <= SMALL_BYTES or not _OPENING.match(memoryview(text)):
        children: Children = _decode_children(text)
        return children
    wide, seen = WideContainer(text if isinstance(text, Raw) else _decode_raw(text)), 0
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
    """Return whether JSON text has over `limit` values and keys. An empty container counts twice."""
    if len(text) <= 2 * limit or _count_punctuation(text) <= limit:
        return False
    text, in_string = text.replace(rb"\\", b"").replace(rb"\"", b""), 0
    for start in range(0, len(text), SMALL_BYTES):
        parts = text[start : start + SMALL_BYTES].split(b'"')
        limit -= _count_punctuation(b"".join(parts[in_string::2]))
        if limit < 0:
            return True
        in_string = (in_string + len(parts) - 1) % 2
    return False


def _count_punctuation(text: bytes) -> int:
    return sum(map(text.count, b",:[{"))


@lru_cache(maxsize=256)
def _member_decoder(name: str) -> Callable[[memoryview], Any]:
    """Return a decoder that skips all other members. It is about ten times as fast as reading batches."""
    return msgspec.json.Decoder(msgspec.defstruct("Member", [("value", Raw, ABSENT)], rename={"value": name})).decode


@cache
def _children_pattern() -> re.Pattern[bytes]:
    """Return a pattern for whole children and their commas. It stops before a child that is nested too deeply."""
    plain = rb'[^"\[\]{}]*'
    value = string = rb'"[^"\\]*+(?:\\.[^"\\]*+)*"'
    for _ in range(_MATCHED_DEPTH):
        value = rb"(?>%b|[\[{]%b+(?:%b%b+)*[\]}])" % (string, plain, value, plain)
    return re.compile(rb"(?:%b+%b)*%b," % (plain, value, plain))
