"""Encode the words of a block of events.

An entry has three hashes: of a word, of the organization and of the tenant that used it. A search looks for the prefix
that its caller may read, so other tenants' words change neither its cursors nor its duration. To save space, a word
that many of the block's tenants use has one entry for all of them.

The hashes have no key: they lie beside the payloads, and are deleted with them. A change to them or to the rules for
words needs a new table, because earlier releases keep using this one.
"""

from __future__ import annotations

import asyncio
from collections import Counter, defaultdict
from collections.abc import Iterable
from itertools import accumulate
from zlib import crc32

from relay.domain.events import search

BUCKETS = 64
COMMON_TENANTS = 8
"""A word is common once this many tenants use it in one block."""

EVERYONE = bytes(4)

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


def owner_tag(*names: str) -> bytes:
    """Hash an organization, or an organization and one of its tenants."""
    return b"".join(crc32(each.encode()).to_bytes(4)[:2] for each in names)


def hash_words(words: Iterable[bytes]) -> list[tuple[int, bytes]]:
    """Return each word's bucket and hash."""
    return [(each % BUCKETS, (each >> 8).to_bytes(3)) for each in map(crc32, words)]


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
        buckets = [bytearray() for _ in range(BUCKETS)]
        shared = search.words(common)
        for bucket, word in hash_words(shared):
            buckets[bucket] += word + EVERYONE
        for owner, tokens in self._tokens.items():
            tag, own = owner_tag(*owner), list(tokens - common)
            for start in range(0, len(own), _SLICE_TOKENS):
                for bucket, word in hash_words(search.words(set(own[start : start + _SLICE_TOKENS])) - shared):
                    buckets[bucket] += word + tag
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
