"""Encode the words of a block of the search index. A block covers a range of consecutive events of all tenants.

A block gives each of its tenants a number. The tenants of one organization get consecutive numbers. Each owner (a
tenant or an organization) thus has a span of numbers. For each word's hash, the block records exactly which tenants
used it.

A lookup examines only its caller's span. Other tenants' words therefore never select a block, even if they are common
or their hashes collide. The hashes need no secret key: they lie beside the payloads, and are deleted with them.

The lowest byte of a word's hash selects a bucket of sorted entries. An entry has four bytes, from high to low:

- two bytes: the upper half of the hash
- one byte: a group of eight tenants, which is a tenant's number divided by 8
- one byte: a bit for each tenant of that group that used the hash

Changing the hashes or the rules for words needs a new table, because released versions keep using the current one.
"""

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
"""256 groups of eight, which is twice a block's usual number of events. Any further tenants share the last number."""

_SPAN = struct.Struct(">HH")
"""An owner's first and last tenant number."""

_EVERYONE = _SPAN.pack(0, _MAX_TENANTS - 1)

_SLICE_SECONDS = 0.002
"""How long encoding runs before it lets other tasks run."""
_SLICE_TOKENS = 2_000
"""The number of tokens to encode between two checks of that time."""


class Pacer:
    """Lets other tasks run during long work. A thread would slow them more, by competing for the interpreter."""

    def __init__(self) -> None:
        self._since = asyncio.get_running_loop().time()

    async def pause(self) -> None:
        if asyncio.get_running_loop().time() - self._since > _SLICE_SECONDS:
            await asyncio.sleep(0)  # noqa: TID251 - this only yields
            self._since = asyncio.get_running_loop().time()


class EncodedBlock(NamedTuple):
    """A block's columns. `organizations` and `tenants` list each owner's key, followed by its span of numbers.

    `entries` holds all buckets, one after another. `offsets` has the start of each bucket, and the end of the last.
    """

    organizations: bytes
    tenants: bytes
    offsets: list[int]
    entries: bytes


def owner_key(owner: str) -> bytes:
    return blake2b(owner.encode(), digest_size=8).digest()


def hash_word(word: bytes) -> tuple[int, int]:
    """Return a word's bucket number, and its hash with the lower two bytes cleared."""
    hashed = crc32(word)
    return hashed % _BUCKETS, hashed & 0xFFFF0000


def has_word(span: bytes | None, bucket: bytes, hashed: int) -> bool:
    """Return whether a tenant in the span used the hash. A span of None means all tenants."""
    first, last = _SPAN.unpack(span or _EVERYONE)
    entries = struct.unpack(f">{len(bucket) // 4}I", bucket)
    # Find the hash's entries for the groups that overlap the span.
    first_group, end_group = first // 8, last // 8 + 1
    start = bisect_left(entries, hashed + (first_group << 8))
    end = bisect_left(entries, hashed + (end_group << 8))
    span_bits = (2 << last) - (1 << first)  # A bit for each tenant number from `first` to `last`.
    for entry in entries[start:end]:
        group, tenant_bits = (entry >> 8) & 0xFF, entry & 0xFF
        if (tenant_bits << (8 * group)) & span_bits:
            return True
    return False


class BlockWords:
    """Collects a block's words by tenant. A token is a run of word characters, which `words` later turns into words."""

    def __init__(self) -> None:
        self._tokens: defaultdict[tuple[str, str], set[bytes]] = defaultdict(set)
        self._pacer = Pacer()

    async def add(self, organization: str, tenant: str, text: bytes) -> None:
        self._tokens[organization, tenant] |= tokens(text)
        await self._pacer.pause()

    async def encode(self) -> EncodedBlock:
        organizations: defaultdict[str, list[int]] = defaultdict(list)
        tenants: dict[str, list[int]] = {}
        # Each bucket maps the upper three bytes of an entry to its last byte.
        buckets: list[defaultdict[int, int]] = [defaultdict(int) for _ in range(_BUCKETS)]
        # Sort by organization, then by number of tokens. Tenants with many words have the most in common, so putting
        # them in the same groups saves entries.
        owners = sorted(self._tokens, key=lambda owner: (owner[0], len(self._tokens[owner])))
        for position, (organization, tenant) in enumerate(owners):
            number = min(position, _MAX_TENANTS - 1)
            organizations[organization].append(number)
            tenants[tenant] = [number]
            tenant_tokens = list(self._tokens[organization, tenant])
            group = (number // 8) << 8
            bit = 1 << (number % 8)
            for start in range(0, len(tenant_tokens), _SLICE_TOKENS):
                slice_words = words(tenant_tokens[start : start + _SLICE_TOKENS])
                for bucket, hashed in map(hash_word, slice_words):
                    buckets[bucket][hashed | group] |= bit
                await self._pacer.pause()
        encoded = []
        for bits_by_prefix in buckets:
            entries = sorted(map(sum, bits_by_prefix.items()))  # Adding the two parts gives the whole entry.
            encoded.append(struct.pack(f">{len(entries)}I", *entries))
            await self._pacer.pause()
        offsets = list(accumulate(map(len, encoded), initial=0))
        return EncodedBlock(_spans(organizations), _spans(tenants), offsets, b"".join(encoded))


def _spans(by_owner: dict[str, list[int]]) -> bytes:
    return b"".join(owner_key(owner) + _SPAN.pack(numbers[0], numbers[-1]) for owner, numbers in by_owner.items())
