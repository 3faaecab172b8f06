"""Encode the words of a block of events.

An entry has five bytes: two of a word's hash, one for the organization and two for the tenant that used it. The rest of
the hash selects a bucket. A search looks for the prefix that its caller may read, so other tenants' words affect its
duration only through chance collisions. To save space, a word that many of the block's tenants use has one
entry for all of them.

The hashes have no key: they lie beside the payloads, and are deleted with them. A change to them or to the rules for
words needs a new table, because earlier releases keep using this one.
"""

from __future__ import annotations

import asyncio
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from hashlib import blake2b
from itertools import accumulate
from zlib import crc32

from relay.domain.events import search

COMMON_TENANTS = 8
"""A word is common once this many tenants use it in one block."""

EVERYONE = ("", "")
"""The owner of common words."""

_BUCKET_TOKENS = 48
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


def entries_of(words: Iterable[bytes], owner: Sequence[str]) -> list[tuple[int, bytes]]:
    """Return each word's bucket and entry. `owner` is an organization and a tenant; omit them to get a prefix."""
    organization, tenant = (blake2b(each.encode()).digest() for each in (*owner, *EVERYONE)[:2])
    tag, length = int.from_bytes(tenant[:2]), (2, 3, 5)[len(owner)]
    # The organization's byte varies with the word, so that no two organizations collide on every word.
    return [
        (each >> 16, ((each & 0xFFFF) << 24 | organization[each & 63] << 16 | tag).to_bytes(5)[:length])
        for each in map(crc32, words)
    ]


class BlockWords:
    """Collects a block's words by tenant."""

    def __init__(self) -> None:
        self._tokens: defaultdict[tuple[str, str], set[bytes]] = defaultdict(set)
        self._pacer = Pacer()

    async def add(self, organization: str, tenant: str, text: bytes) -> None:
        self._tokens[organization, tenant] |= search.tokens(text)
        await self._pacer.pause()

    async def encode(self) -> tuple[list[int], bytes]:
        """Return the buckets' offsets and their entries."""
        common = await self._common()
        shared = search.words(common)
        by_owner = {owner: list(tokens - common) for owner, tokens in self._tokens.items()} | {EVERYONE: list(common)}
        count = sum(map(len, by_owner.values())) // _BUCKET_TOKENS + 1
        buckets = [bytearray() for _ in range(count)]
        for owner, own in by_owner.items():
            for start in range(0, len(own), _SLICE_TOKENS):
                words = search.words(own[start : start + _SLICE_TOKENS])
                for bucket, entry in entries_of(words if owner == EVERYONE else words - shared, owner):
                    buckets[bucket % count] += entry
                await self._pacer.pause()
        return list(accumulate(map(len, buckets), initial=0)), b"".join(buckets)

    async def _common(self) -> set[bytes]:
        if len(self._tokens) < COMMON_TENANTS:
            return set()
        users: Counter[bytes] = Counter()
        for tokens in self._tokens.values():
            users.update(tokens)
            await self._pacer.pause()
        return {token for token, count in users.items() if count >= COMMON_TENANTS}
