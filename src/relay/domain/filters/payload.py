"""Parse a payload for filters.

Most payloads are "built": parsed whole into Python objects. One with too many values for that is read lazily instead,
so its objects and arrays decode a child only when a filter asks for it. Lazy reading has a budget of bytes. If filters
use it up, the caller builds the payload after all, provided that it fits in memory.
"""

import json
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import chain
from typing import NoReturn, cast

import msgspec
from msgspec import Raw

from relay.domain.events import lazy_json
from relay.domain.events.exact_json import decode_rounded
from relay.domain.events.lazy_json import FEW_CHILDREN, MAX_VALUES, SMALL_BYTES, Container, WideContainer
from relay.domain.events.unicode import find_invalid_utf8, mask_lone_surrogates, unmask_lone_surrogates

MISSING = object()
"""The value of a field that does not exist, and of a payload that is not JSON."""

MAX_PASSES = 64
"""The budget for lazy reading, as a multiple of the payload's size."""

_BYTES_PER_CHILD = 32
"""Decoding a child takes about as long as skipping this much text."""

_decode_raw = msgspec.json.Decoder(Raw).decode


class ReadLimitExceeded(Exception):
    """Reading the payload lazily takes too long."""


class TooComplex(Exception):
    """The payload is nested too deeply, or takes too long to read lazily and too much memory to build."""


@dataclass(slots=True)
class _Reader:
    """Reads the values of one payload, and holds the limits that all of its containers share."""

    max_elements: int
    bytes_left: int

    def spend(self, size: int) -> None:
        if size > self.bytes_left:
            raise ReadLimitExceeded
        self.bytes_left -= size

    def read(self, text: Raw) -> object:
        """Return a lazy container for an object or array, and the parsed value for anything else."""
        lazy_class = _CONTAINERS.get(memoryview(text)[0])
        return lazy_class(text, self) if lazy_class else _parse_whole(unmask_lone_surrogates(bytes(text)))


class _LazyContainer:
    """The text of an object or array. `_container` caches its undecoded children, and `_values` the decoded ones."""

    __slots__ = ("_container", "_reader", "_text", "_values")

    def __init__(self, text: Raw, reader: _Reader) -> None:
        self._text = text
        self._reader = reader
        self._container: Container | None = None
        self._values: dict[str | int, object] | None = None

    def _open(self) -> Container:
        """Split the text into children, and charge the budget. Cache the result if it holds few children in memory."""
        if self._container is not None:
            return self._container
        self._reader.spend(len(self._text))
        container = lazy_json.open_container(self._text)
        # A `WideContainer` holds no children in memory. It reads them from the text on each pass.
        children = 0 if isinstance(container, WideContainer) else len(container)
        self._reader.spend(children * _BYTES_PER_CHILD)
        if children <= FEW_CHILDREN:
            self._container = container
        return container

    def _scan(self) -> Container:
        """Open the container for one pass. A `WideContainer` rereads its text, so charge the budget for that."""
        if isinstance(container := self._open(), WideContainer):
            self._reader.spend(len(self._text))
        return container

    def _cache(self) -> dict[str | int, object]:
        if self._values is None:
            self._values = {}
        return self._values


class LazyObject(_LazyContainer):
    """A JSON object that has not been built."""

    __slots__ = ()

    def get(self, name: str, default: object) -> object:
        if name not in (values := self._cache()):
            text = lazy_json.child(self._scan(), name)
            values[name] = self._reader.read(text) if text else MISSING
        return default if values[name] is MISSING else values[name]

    def has_only(self, names: set[str]) -> bool:
        """Return whether every key of the object is in `names`."""
        return all(map(names.issuperset, lazy_json.batches(self._scan())))


class LazyArray(_LazyContainer):
    """A JSON array that has not been built."""

    __slots__ = ("_length",)

    def __init__(self, text: Raw, reader: _Reader) -> None:
        super().__init__(text, reader)
        self._length: int | None = None

    def __len__(self) -> int:
        """Count the elements, but stop when there are more than a filter may examine."""
        if self._length is None:
            length = 0
            for batch in lazy_json.batches(self._scan()):
                if (length := length + len(batch)) > self._reader.max_elements:
                    break
            self._length = length
        return self._length

    def __iter__(self) -> Iterator[object]:
        """Yield the elements. Cache only the large ones, because a small one is cheap to read again."""
        elements = cast("Iterator[Raw]", chain.from_iterable(lazy_json.batches(self._scan())))
        for index, text in enumerate(elements):
            if len(text) <= SMALL_BYTES:
                yield self._reader.read(text)
                continue
            if index not in (values := self._cache()):
                values[index] = self._reader.read(text)
            yield values[index]


_CONTAINERS = {ord("{"): LazyObject, ord("["): LazyArray}
OBJECTS = frozenset({dict, LazyObject})
ARRAYS = frozenset({list, LazyArray})


def parse_payload(payload: bytes, max_elements: int) -> object:
    """Return the payload's value, or `MISSING` if it is not JSON. Raise `TooComplex` if it is nested too deeply.

    `max_elements` is the number of array elements that a filter may examine.
    """
    # Each value takes at least two bytes, so a payload this short cannot have too many.
    if len(payload) <= 2 * MAX_VALUES:
        return _parse_whole(payload)
    if not lazy_json.has_too_many_values(payload):
        # If this fails, read lazily. `_parse_leniently` would copy a large text at up to four bytes per character.
        with suppress(ValueError, msgspec.DecodeError, RecursionError):
            return decode_rounded(payload)
    return parse_lazily(payload, max_elements)


def parse_lazily(payload: bytes, max_elements: int) -> object:
    """Validate the payload, and return its value without building its objects and arrays, or return `MISSING`."""
    try:
        # msgspec rejects unpaired surrogates, so they are masked here. `_Reader.read` restores them.
        text = _decode_raw(mask_lone_surrogates(payload))
    except msgspec.DecodeError:
        return MISSING
    except RecursionError:
        raise TooComplex from None
    reader = _Reader(max_elements, MAX_PASSES * max(len(text), 2 * MAX_VALUES))
    return reader.read(text) if find_invalid_utf8(payload) is None else MISSING


def build_payload(payload: bytes, max_values: int) -> object:
    """Parse all of a payload. Raise `TooComplex` if it has more than `max_values` values and keys."""
    if lazy_json.has_too_many_values(payload, max_values):
        raise TooComplex
    return _parse_whole(payload)


def _parse_whole(payload: bytes) -> object:
    try:
        return decode_rounded(payload)
    except ValueError, msgspec.DecodeError, RecursionError:
        return _parse_leniently(payload)


def _parse_leniently(payload: bytes) -> object:
    """Parse the valid JSON that msgspec rejects: huge numbers and unpaired surrogates."""
    try:
        return json.loads(payload.decode(), parse_int=_parse_integer, parse_constant=_reject_constant)
    except ValueError:
        return MISSING
    except RecursionError:
        raise TooComplex from None


def _parse_integer(digits: str) -> int | float:
    try:
        return int(digits)
    except ValueError:  # Python limits the length of integers.
        return float(digits)


def _reject_constant(name: str) -> NoReturn:
    raise ValueError(f"JSON does not allow {name}")
