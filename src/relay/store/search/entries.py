"""Encode the words of a block of events.

A block numbers its tenants, with each organization's next to each other, and records exactly which of them used each
hash. A lookup examines only its caller's numbers. Other tenants' words therefore never select a block, even if they are
common or their hashes collide, and the hashes need no key. They lie beside the payloads, and are deleted with them.

One byte of a word's hash selects a bucket of sorted entries. An entry has four bytes: two more of the hash, one for a
group of eight tenants, and one with a bit for each of them.

After a release, a change to the hashes or to the rules for words needs a new table, because that release uses this one.
"""

from __future__ import annotations

import asyncio
import struct
from bisect import bisect_left
from collections import defaultdict
from hashlib import blake2b
from itertools import accumulate
from typing import NamedTuple
from zlib import crc32

from relay.domain.search.words import tokens, words

_BUCKETS = 256
_MAX_TENANTS = 256 * 8
"""Twice a block's usual number of events. Any further tenants share the last number."""

_SPAN = struct.Struct(">HH")
"""An owner's first and last tenant number."""

_EVERYONE = _SPAN.pack(0, _MAX_TENANTS - 1)
_SLICE_SECONDS = 0.002
_SLICE_TOKENS = 2_000


class Pacer:
    """Lets other tasks run during long work. A thread would slow them more, by competing for the interpreter."""

    def __init__(self) -> None:
        self._since = asyncio.get_running_loop().time()

    async def pause(self) -> None:
        if asyncio.get_running_loop().time() - self._since > _SLICE_SECONDS:
            await asyncio.sleep(0)  # noqa: TID251 - this only yields
            self._since = asyncio.get_running_loop().time()


class EncodedBlock(NamedTuple):
    """A block's columns. `organizations` and `tenants` list each owner's key, followed by its span of numbers."""

    organizations: bytes
    tenants: bytes
    offsets: list[int]
    entries: bytes


def owner_key(owner: str) -> bytes:
    return blake2b(owner.encode(), digest_size=8).digest()


def hash_word(word: bytes) -> tuple[int, int]:
    """Return a word's bucket, and the upper half of its entries."""
    hashed = crc32(word)
    return hashed % _BUCKETS, hashed & 0xFFFF0000


def has_word(span: bytes | None, bucket: bytes, hashed: int) -> bool:
    """Return whether a tenant in the span used the hash. A span of None has every tenant."""
    first, last = _SPAN.unpack(span or _EVERYONE)
    entries = struct.unpack(f">{len(bucket) // 4}I", bucket)
    start, end = (bisect_left(entries, hashed + (group << 8)) for group in (first // 8, last // 8 + 1))
    own = (2 << last) - (1 << first)
    return any((each & 0xFF) << 8 * (each >> 8 & 0xFF) & own for each in entries[start:end])


class BlockWords:
    """Collects a block's words by tenant."""

    def __init__(self) -> None:
        self._tokens: defaultdict[tuple[str, str], set[bytes]] = defaultdict(set)
        self._pacer = Pacer()

    async def add(self, organization: str, tenant: str, text: bytes) -> None:
        self._tokens[organization, tenant] |= tokens(text)
        await self._pacer.pause()

    async def encode(self) -> EncodedBlock:
        organizations: defaultdict[str, list[int]] = defaultdict(list)
        tenants: dict[str, list[int]] = {}
        buckets: list[defaultdict[int, int]] = [defaultdict(int) for _ in range(_BUCKETS)]
        # Tenants with many words have the most in common, so putting them in the same groups saves entries.
        owners = sorted(self._tokens, key=lambda owner: (owner[0], len(self._tokens[owner])))
        for position, (organization, tenant) in enumerate(owners):
            number = min(position, _MAX_TENANTS - 1)
            organizations[organization].append(number)
            tenants[tenant] = [number]
            runs, group, bit = list(self._tokens[organization, tenant]), number // 8 << 8, 1 << number % 8
            for start in range(0, len(runs), _SLICE_TOKENS):
                for bucket, hashed in map(hash_word, words(runs[start : start + _SLICE_TOKENS])):
                    buckets[bucket][hashed | group] |= bit
                await self._pacer.pause()
        encoded = []
        for each in buckets:
            encoded.append(struct.pack(f">{len(each)}I", *sorted(map(sum, each.items()))))
            await self._pacer.pause()
        offsets = list(accumulate(map(len, encoded), initial=0))
        return EncodedBlock(_spans(organizations), _spans(tenants), offsets, b"".join(encoded))


def _spans(numbers: dict[str, list[int]]) -> bytes:
    return b"".join(owner_key(owner) + _SPAN.pack(own[0], own[-1]) for owner, own in numbers.items())
